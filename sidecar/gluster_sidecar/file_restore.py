"""The entry point of `python3 -m gluster_sidecar.file_restore`."""

import sys

from gluster_sidecar.operations.file_restore.main import main

if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
