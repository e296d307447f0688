"""The Pulumi program: one storage cluster, as the stack's configuration describes it."""

import atexit
import gc
import signal

# As `deploy` does, so that Ctrl-C prints no traceback during the import either, which takes a second.
signal.signal(signal.SIGINT, signal.SIG_DFL)
# The providers' SDKs define tens of thousands of classes, and each collection would visit them all.
gc.set_threshold(200_000)
atexit.register(gc.freeze)  # Pulumi would wait for the last ones, which Python runs as it exits

from gluster_stack import deploy  # noqa: E402

deploy()
