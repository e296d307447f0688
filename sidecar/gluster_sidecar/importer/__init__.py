"""The Job of `kubectl gluster import`: `measure` reads the source's names, and `rsync` copies it."""
