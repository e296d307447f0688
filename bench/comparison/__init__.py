"""Compares the product with stock GlusterFS and with other shared file systems.

The parts of `make bench` are `peers`, `applications`, `requests`, `round_trips` and `sets`.
They start `systems`, let them take `turns` at the `workloads`, on a network with or without `delay`, and
print `tables` and a `chart`.
"""
