"""The entry point of `python3 -m gluster_sidecar.backup`."""

import sys

from gluster_sidecar.operations.backup.main import main

if __name__ == "__main__":
    sys.exit(main())
