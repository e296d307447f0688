"""Parses Kubernetes quantities. Pure."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import Final

_FORM: Final = re.compile(
    r"([+-]?(?:\d{1,30}(?:\.\d{0,30})?|\.\d{1,30}))(?:[eE]([+-]?\d{1,2})|([numkMGTPE]|[KMGTPE]i))?", re.ASCII
)
_UNITS: Final[dict[str | None, Decimal]] = {
    None: Decimal(1),
    **{unit: Decimal(1000) ** -power for power, unit in enumerate(("m", "u", "n"), 1)},
    **{unit: Decimal(1000) ** power for power, unit in enumerate(("k", "M", "G", "T", "P", "E"), 1)},
    **{f"{unit}i": Decimal(1024) ** power for power, unit in enumerate(("K", "M", "G", "T", "P", "E"), 1)},
}


def quantity(text: str) -> Decimal | None:
    """Returns the value, or None if the text is not a quantity.

    >>> quantity("500m") < quantity("1") < quantity("1Ki")
    True
    """
    found = _FORM.fullmatch(text)
    return Decimal(found[1]).scaleb(int(found[2] or 0)) * _UNITS[found[3]] if found else None
