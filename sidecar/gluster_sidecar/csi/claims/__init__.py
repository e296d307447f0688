"""The folders of provisioned claims and their snapshots. All state is in the volume (design/programs.md).

`provisioner` has the operations. `store` keeps the `records`, and `housekeeping` hands what has expired to
`removal`. `recount` reads each `meter`, and the `auditor` counts the files when there are `doubts`.
`space` keeps room for what is promised: its `purger` frees what the `trash` can spare. A Job has one of
the `workplaces` in the `volume`, and asks for `room`.
`copies` runs the jobs in which the `copy_engine` fills the `drafts` of snapshots and clones.

Everything here works through a mount, and raises OSError if that fails. Pods write in the folders that it
reads, so it never follows a symbolic link there.
"""
