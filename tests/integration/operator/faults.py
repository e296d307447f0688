"""What a history can show to be wrong."""


class Fault(BaseException):
    """No Exception, so that Hypothesis lets it pass. Its shrinking would take hundreds of histories."""

    def __init__(self, kind, text, site):
        super().__init__(f"{kind}: {text}")
        self.kind, self.site = kind, site
