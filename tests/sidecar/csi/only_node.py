"""Stands in for the plugin's `Attacher`. As a program, it is the plugin without an API server."""

import sys
from contextlib import nullcontext

from gluster_sidecar.csi.plugin import __main__ as plugin


class OnlyNode:
    """No other node has any PVC, and every owner consents."""

    def attached(self, target, use):
        return nullcontext()

    def require_consent(self, *_):
        pass

    def run(self, stop):
        stop.wait()

    def sweep(self):
        pass

    request_sweep = sweep


if __name__ == "__main__":
    plugin.Api.in_cluster = lambda _: None
    plugin.Attacher = lambda *_: OnlyNode()
    sys.exit(plugin.main())
