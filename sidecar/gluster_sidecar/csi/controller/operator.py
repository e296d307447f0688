"""`python3 -m gluster_sidecar.csi.controller.operator METHOD JSON`: what `kubectl gluster claims` runs in the
controller's pod. It prints one line of JSON with a `result` or an `error`."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.claims import SOCKETS
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.csi import rpc

SOCKET: Final = Path(SOCKETS, "operator.sock")

if __name__ == "__main__":
    try:
        print(
            json.dumps({"result": rpc.call(SOCKET, sys.argv[1], "the controller", **json.loads(sys.argv[2]))})
        )
    except Refusal as refusal:
        print(json.dumps({"error": str(refusal)}))
