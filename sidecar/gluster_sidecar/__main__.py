"""`python3 -m gluster_sidecar`: the controller."""

import sys

from .storage_node.controller.main import main

if __name__ == "__main__":
    sys.exit(main())
