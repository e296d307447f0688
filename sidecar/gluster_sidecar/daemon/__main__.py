"""The entry point of `python3 -m gluster_sidecar.daemon`."""

import sys

from gluster_sidecar.storage_node.daemon.main import main

if __name__ == "__main__":
    sys.exit(main())
