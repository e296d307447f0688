"""The Jobs of `kubectl gluster import`: `measure` reads the source's names, and `copy` changes the PVC."""
