"""The scheduled scrub, and the only command that its account may run on a node. Pure.

The stack builds its admission policy from the same words that the scrub sends.
"""

from __future__ import annotations

from typing import Final

SCRUB: Final = "gluster-scrub"
"""The CronJob, its ServiceAccount and its Role."""
RATE: Final = 50
"""The default limit for what each node reads, in MB per second."""
BRICK_FOLDER: Final = "brick(?:-([0-9]+))?"
"""Matches the name of a brick's folder, in Python and in an admission policy."""
IDLE: Final = ("nice", "--adjustment=19", "ionice", "--class=idle")
"""Gives priority to the volume's clients."""
