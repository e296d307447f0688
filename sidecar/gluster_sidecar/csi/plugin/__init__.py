"""The CSI endpoint for the kubelet. It mounts nothing, so it may restart at any time."""
