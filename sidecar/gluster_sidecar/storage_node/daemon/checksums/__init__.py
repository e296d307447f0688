"""Keeps checksums of a brick's resting files, and repairs the copies that fail them.

The `keeper` seals files and verifies them. A file that fails is only a suspect: `repair` decides by the other
copies, and `mend` rewrites single blocks.
`store` has the format on the disk, `files` reads the contents, and `findings` lists the suspects.
"""
