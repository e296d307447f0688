"""The entry point of `python3 -m gluster_sidecar.daemon.blame`."""

import json
import sys

from gluster_sidecar.codec import encode
from gluster_sidecar.storage_node.daemon.chosen_copy import main

if __name__ == "__main__":
    print(json.dumps(encode(main(sys.argv[1:]))))
