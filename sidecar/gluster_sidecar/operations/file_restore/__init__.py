"""The Job of `kubectl gluster file restore`. It runs in the team's namespace without a token, and mounts
only the PVC and one snapshot. So no path or link leads it to another team's files, and the quota holds."""
