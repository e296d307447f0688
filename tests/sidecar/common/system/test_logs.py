"""Log rotation. Logs grow for years, and nothing else limits their size."""

from __future__ import annotations

from pathlib import Path

from gluster_sidecar.common.system import logs


def test_an_oversized_log_is_rotated_and_its_tail_is_kept(tmp_path: Path) -> None:
    long, short = tmp_path / "bricks/data-brick.log", tmp_path / "cli.log"
    long.parent.mkdir()
    long.write_bytes(b"a" * 50 + b"b" * 100)
    short.write_bytes(b"x" * 100)
    with long.open("ab") as writer:  # as glusterfs has it open
        assert logs.rotate(tmp_path, 100) == ["data-brick.log"]
        writer.write(b"goes on")
    assert long.read_bytes() == b"goes on"
    assert long.with_name("data-brick.log.1").read_bytes() == b"b" * 100
    assert short.read_bytes() == b"x" * 100
    assert sorted(p.name for p in tmp_path.rglob("*.*")) == ["cli.log", "data-brick.log", "data-brick.log.1"]


def test_a_log_keeps_at_most_twice_its_limit(tmp_path: Path) -> None:
    file = tmp_path / "glustershd.log"
    for _ in range(20):
        with file.open("ab") as writer:
            writer.write(b"y" * 150)
        logs.rotate(tmp_path, 100)
        assert sum(p.stat().st_size for p in tmp_path.iterdir()) <= 200


def test_a_failed_rotation_does_not_block_other_logs(tmp_path: Path) -> None:
    (tmp_path / "a.log.1").mkdir()
    for name in ("a.log", "b.log"):
        (tmp_path / name).write_bytes(b"z" * 101)
    assert logs.rotate(tmp_path, 100) == ["b.log"]
    assert logs.rotate(tmp_path / "none", 100) == []
