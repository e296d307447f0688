"""Makes a checkout work without being installed: importing this puts its `sidecar/` on Python's path.

requirements.txt cannot install that folder, because pip reads its paths relative to the current folder.
"""

import sys
from pathlib import Path

_SIDECAR = Path(__file__).resolve().parents[1] / "sidecar"

if (_SIDECAR / "gluster_sidecar").is_dir() and str(_SIDECAR) not in sys.path:
    sys.path.insert(0, str(_SIDECAR))
