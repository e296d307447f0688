"""The entry point of `python3 -m gluster_sidecar.tools.certificate NAME DAYS`."""

import json
import sys

from gluster_sidecar.codec import encode
from gluster_sidecar.storage_node.tools.certificate import main

if __name__ == "__main__":
    print(json.dumps(encode(main(sys.argv[1], int(sys.argv[2])))))
