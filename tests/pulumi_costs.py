"""Spares Pulumi the work that no test looks at."""

ONE_CHECKPOINT = {"PULUMI_SKIP_CHECKPOINTS": "true"}
"""Saves the state once, at the end. Saving it at every step takes over two thirds of the engine's CPU time.
A run that a test kills must not have this variable."""


def disable_logs(home):
    """A file in place of this folder disables Pulumi's per-run logs, which cost a third of its CPU time."""
    (home / "logs").touch()
