"""What `kubectl gluster recover` runs on a storage node: `survivors` reads a brick that is left,
`claim_folders` gives each PVC its folder and its record again, and `fence` turns stale commands away."""
