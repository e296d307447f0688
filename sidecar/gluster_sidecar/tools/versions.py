"""The entry point of `python3 -m gluster_sidecar.tools.versions`."""

import json
import os
import sys

from gluster_sidecar.codec import encode
from gluster_sidecar.storage_node.tools.versions import main

if __name__ == "__main__":
    os.umask(0o077)  # a copy keeps its owner and mode, but only root may enter the folders above it
    print(json.dumps(encode(main(sys.argv[1:]))))
