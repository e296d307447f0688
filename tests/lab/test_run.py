"""What a program that fails leaves for the user, and for a test's report."""

import traceback

import pytest

from lab.errors import LabError
from lab.run import run


def test_a_failure_is_one_line_and_its_traceback_has_the_lines_before():
    with pytest.raises(LabError) as caught:
        run(["sh"], stdin="echo the cause >&2; echo the end >&2; exit 1")
    assert str(caught.value) == "sh: the end"
    assert "the cause" in "".join(traceback.format_exception_only(caught.value))
