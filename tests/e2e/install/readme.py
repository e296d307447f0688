"""The README's "Install it" as a script."""

import re

from tests.e2e.harness import ROOT

FILES = {"yaml": "Pulumi.yaml", "python": "__main__.py"}


def script(placeholders):
    """Returns the section's commands, and between them those that write its files."""
    section = (ROOT / "README.md").read_text().partition("## Install it\n")[2].partition("\n## ")[0]
    for word in (*placeholders, *FILES.values()):
        assert word in section
    section = re.sub("|".join(map(re.escape, placeholders)), lambda match: placeholders[match[0]], section)
    steps = re.findall(r"^```(\w+)\n(.*?)^```|^    ([^\n]+)", section, re.MULTILINE | re.DOTALL)
    return "\n".join(
        command or f"cat > {FILES[language]} <<'END'\n{text}END" for language, text, command in steps
    )
