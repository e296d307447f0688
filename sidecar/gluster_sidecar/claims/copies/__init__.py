"""Makes snapshots and clones: the `runner` lets the `engine` fill their `drafts` in the background.

`sharing` says what a snapshot has in common with earlier ones.
"""
