"""Copies a folder tree while pods write in it, for snapshots, clones, backups and restores.

`instant` repeats the passes of a `tree_copy` until the copy shows one point in time. A pass reads the bricks'
`journal` into a `backlog`. Its `steps` work that off, and note in the `manifest` what the `target` has.
The `writer` creates the files, small ones in `bulk`. `files` and `ranges` copy one file, or parts of it, if
possible `on_bricks`. A snapshot links unchanged files to the `former` one instead.

The engine knows nothing of a claim's record or of Kubernetes.
"""
