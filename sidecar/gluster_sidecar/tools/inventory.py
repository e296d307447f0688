"""The entry point of `python3 -m gluster_sidecar.tools.inventory`."""

import json
import sys

from gluster_sidecar.codec import encode
from gluster_sidecar.storage_node.tools.inventory import main

if __name__ == "__main__":
    print(json.dumps(encode(main(sys.argv[1:]))))
