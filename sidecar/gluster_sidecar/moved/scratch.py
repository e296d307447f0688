"""How long releases before 0.4.0 kept the scratch files of a failed restore."""

from __future__ import annotations

from datetime import timedelta
from typing import Final

ABANDONED: Final = timedelta(days=7)
