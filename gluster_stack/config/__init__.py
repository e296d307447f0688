"""Reads and validates the settings of a stack."""

from gluster_sidecar.codec import camel_case

from gluster_stack.config.load import StackConfig, line

__all__ = ["StackConfig", "camel_case", "line"]
