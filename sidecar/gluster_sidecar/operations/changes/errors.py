"""Each text is one line for people."""

import errno
from typing import Final

from gluster_sidecar.errors import SidecarError

FULL: Final = {
    errno.EDQUOT: "the PVC is full: enlarge it, and repeat the command",
    errno.ENOSPC: "the volume is full: enlarge the disks or delete files, and repeat the command",
}


class ChangeFailed(SidecarError):
    """The command can be repeated."""


class Refused(ChangeFailed):
    """The PVC has not been touched."""


class NeedsConsent(Refused):
    """The text says why the operator must be asked."""


def describe(error: BaseException) -> str:
    return FULL.get(getattr(error, "errno", 0)) or str(error) or repr(error)
