"""An import is refused only for a brick that is really away."""

from pathlib import Path

import pytest
from gluster_sidecar.common.system.volume_mount import unreachable_bricks

HEAD = "[xlator.protocol.client.data-client-0.priv]\n"


@pytest.mark.parametrize(("line", "unreachable"), [("connected = 1\n", 0), ("connected = 0\n", 1), ("", 1)])
def test_a_state_that_was_busy_is_read_again(tmp_path, monkeypatch, line, unreachable):
    (tmp_path / ".meta/graphs/active/data-client-0/private").mkdir(parents=True)
    busy = iter([HEAD, HEAD])
    monkeypatch.setattr(Path, "read_text", lambda _: next(busy, HEAD + line))
    assert unreachable_bricks(tmp_path) == unreachable
