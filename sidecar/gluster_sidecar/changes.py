"""The entry point of `python3 -m gluster_sidecar.changes`."""

import sys

from gluster_sidecar.operations.revert import main

if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
