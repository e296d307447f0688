"""Snapshots on a schedule (docs/how-to/snapshots.md).

The `scheduler` takes and expires ordinary VolumeSnapshots, which `snapshots` recognizes by their label and
name. They are its only state, so a new leader goes on from them. `room` says when a schedule must give way,
and `giving_way` which snapshots go then.
"""
