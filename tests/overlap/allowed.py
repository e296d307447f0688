"""Where overlapping calls may differ from a local disk. Each difference quotes its line of docs/sharing.md.

The model in lab/tools/linearizable/overlap names a key where it makes room for that difference.
"""

ALLOWED = {
    "old stat": "`stat` can find a file that is gone",
    "same folder rename twice": "Two equal renames of a folder within one parent can both succeed",
    "moved folder": "a call on the new path can fail with `ESTALE`",
    "file with both names": "During a rename across replica sets, the file briefly has both names",
    "folder rename under way": "Once the rename of a folder has returned, no call on any node",
    "chdir to a removed folder": "`chdir` a folder that was removed",
    "stale entry": "A call can be refused because of a stale directory entry",
    "removed folder": "any call on or in a folder that was removed",
    "downgrade that grows": "downgrades some bytes and also locks new ones",
    "flock upgrade": "two holders that upgrade at once may both give theirs up",
    "refused flock": "a refused `flock` with `LOCK_NB` keeps the lock",
}
IN_ONE_SET = [key for key in ALLOWED if key != "file with both names"]
