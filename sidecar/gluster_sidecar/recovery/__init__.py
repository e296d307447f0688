"""What `kubectl gluster recover` runs on a node: `survivors` reads a brick that is left, and `claim_folders`
gives each claim its folder and its record again."""
