"""Runs Kubernetes and a stand-in for Google Cloud on one host, from real components in network namespaces.

`python -m lab up` starts the lab, and `python -m lab down` removes everything except caches. Product code
never imports this package. The lab is a test bed, not a security boundary: its pods can write to the host's
files through hostPath volumes.
"""
