"""The programs that run in the image, and `kubectl gluster`."""

__version__ = "0.2.0"
"""The version of the whole project. A test keeps the Dockerfile's default equal to it."""
