"""Checksums of resting files, and the repair of damaged copies."""
