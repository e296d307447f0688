"""The Pulumi program: one storage cluster, as the stack's configuration describes it."""

import signal

# As `deploy` does, so that Ctrl-C prints no traceback during the import either, which takes a second.
signal.signal(signal.SIGINT, signal.SIG_DFL)

from gluster_stack import deploy  # noqa: E402

deploy()
