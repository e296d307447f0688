"""Backups of claims with restic (docs/backup.md). `main` is the program of a job.

`restic` runs that program, `repository` has its commands, and `catalog` says what the snapshots mean.
`run` backs all claims up, each by `save`. `restore` loads files into the scratch folder of the `volume`, and
`merge` moves them into their claim. `rehearsal` restores a sample. `cluster`, `snapshots` and `turn` talk to
Kubernetes.
"""
