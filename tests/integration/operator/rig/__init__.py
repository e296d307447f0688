"""Runs the commands, their Jobs and the controller of 0.3.0 or later, without Kubernetes and GlusterFS."""
