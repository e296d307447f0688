"""What a history can show to be wrong."""

from .ledger import scratch_files

LATE_IMPORT, PURGED_ROLL_BACK, SECOND_ROLL_BACK = "late-import", "purged-roll-back", "second-roll-back"
"""Three ways in which 0.3.0 loses files. They only name a loss that the rule has found."""


class Fault(BaseException):
    """No Exception, so that Hypothesis lets it pass. Its shrinking would take hundreds of histories."""

    def __init__(self, kind, text, site):
        super().__init__(f"{kind}: {text}")
        self.kind, self.site = kind, site


def kind_of_loss(site, written, command):
    if command:
        was_silent = "--final" in command.words and not ("--yes" in command.words or command.questions)
        return LATE_IMPORT if was_silent and written.pvc == command.words[2].partition("/")[2] else "loss"
    if all(place.startswith("pvc-remains-") for place in written.places):
        if written.losses_before == site.losses:
            return SECOND_ROLL_BACK
        if scratch_files():
            return PURGED_ROLL_BACK
    return "loss"
