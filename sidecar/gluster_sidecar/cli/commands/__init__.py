"""The subcommands of `kubectl gluster` that do more than show the status."""
