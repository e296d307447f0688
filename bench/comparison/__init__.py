"""Compares the product with stock GlusterFS and with other shared file systems.

The parts of `make bench` are `peers`, `last_release`, `requests`, `round_trips`, `large_tree` and `sets`.
They start `systems`, let them take `turns` at the `workloads`, on a network with or without `delay`, and
print `tables` and a `chart`.
"""
