"""The recovery of lost replica sets. The command shows the `plan` from a `survey`, and the `job` runs it.

That calls `main` on storage nodes: `survivors` reads a brick that is left, `claim_folders` gives each PVC its
folder and its record again, and `fence` turns the late requests of an earlier Job away.
"""
