"""The lab's exceptions. Each carries a one-line message for the user.

LabError
├── Busy      another command is working on the same lab
└── TimedOut  a program was killed because it took too long
"""

from __future__ import annotations


class LabError(Exception):
    """States what failed, with which value, and how to fix it. Printed as one line, without a traceback."""


class Busy(LabError):
    """Another command works on this lab."""


class TimedOut(LabError):
    """A program was killed because it took too long."""
