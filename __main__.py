"""The Pulumi program: one storage cluster, as the stack's configuration describes it."""

import gc
import signal

# As `deploy` does, so that Ctrl-C prints no traceback during the import either, which takes a second.
signal.signal(signal.SIGINT, signal.SIG_DFL)
# The providers' SDKs define tens of thousands of classes, and each collection would visit them all.
gc.set_threshold(200_000)

from gluster_stack import deploy  # noqa: E402

deploy()
