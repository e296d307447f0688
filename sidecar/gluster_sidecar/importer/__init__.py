"""The Jobs of `kubectl gluster import`: `measure` reads the names of the source, and `copy` changes the PVC."""
