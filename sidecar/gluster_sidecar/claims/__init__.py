"""Keeps the folders of provisioned claims and their snapshots, for the CSI controller and the Jobs.

All state is in the volume (design/programs.md). `provisioner` has the operations, `placement` chooses the
homes, and `housekeeping` hands what has expired to `removal`. The `store` has the stored formats, `usage`
knows what each claim takes, `space` knows what is left, and `copies` makes snapshots and clones.

Everything here works through a mount, and raises OSError if that fails. Pods write in the folders that it
reads, so it never follows a symbolic link there.
"""
