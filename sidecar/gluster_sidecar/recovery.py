"""The entry point of `python3 -m gluster_sidecar.recovery`."""

import json

from gluster_sidecar.codec import encode
from gluster_sidecar.operations.recovery.main import main

if __name__ == "__main__":
    print(json.dumps(encode(main())))
