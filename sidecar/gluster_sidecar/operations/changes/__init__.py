"""The one way in which commands change the files of a PVC (docs/changes.md).

A `change` makes a `comparison` of a source with the PVC, and shows the `plan`. It then loads what is needed
into the scratch folder of its `site`, from where `merge` renames it into place. Nothing is written in place,
and what is in the way goes `aside`, so a plan that has become wrong loses nothing either.

`folder_source` serves imports and reverts, and `backup.source` serves restores. `undo` reverses a change.
"""
