"""The parent of the FUSE processes, which makes every mount. `csi.hold` starts it."""
