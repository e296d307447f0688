"""The entry point of `python3 -m gluster_sidecar.daemon.stranded`."""

import sys

from gluster_sidecar.storage_node.daemon.stranded import main

if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
