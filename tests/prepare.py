"""Builds what the tests on real parts need, so that none of them waits for a compiler that takes both
cores. `--lab-only` stops after what `make up` needs."""

import sys
from functools import partial

from lab import releases, rootfs, supply
from lab.errors import LabError
from lab.tools import programs, rest_server, seaweedfs


def main(lab_only: bool) -> int:
    say = partial(print, file=sys.stderr, flush=True)
    try:
        supply.ensure(say)
        if lab_only:
            return 0
        rootfs.image()
        programs.sanity(say)
        programs.linearizable(say)
        programs.local_path_provisioner(say)
        seaweedfs.weed()
        rest_server.ensure(say)
        releases.image_archive(releases.NEWEST, say)
    except releases.NotInHistory as error:
        say(str(error))  # only the upgrade needs it
    except LabError as error:
        say(str(error))
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main("--lab-only" in sys.argv))
