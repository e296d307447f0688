"""The pool's names in a hosts file that others read while it is written."""

from __future__ import annotations

from gluster_sidecar.common.system import hosts

from tests.sidecar.world import host

OTHERS = "127.0.0.1 localhost\n# kept\n"


def entries(text: str) -> set[tuple[str, ...]]:
    return {tuple(line.split()) for line in text.splitlines() if not line.startswith("#")}


def test_the_hosts_file_is_changed_in_our_block_only() -> None:
    once = hosts.merged(OTHERS, {host(2): "10.0.0.2", host(1): "10.0.0.20"})
    assert once.endswith(OTHERS)
    assert ("10.0.0.20", host(1)) in entries(once)
    assert hosts.merged(once, {host(2): "10.0.0.2", host(1): "10.0.0.20"}) == once
    moved = hosts.merged(once, {host(1): "10.0.0.3"})
    assert entries(moved) == {("10.0.0.3", host(1)), ("127.0.0.1", "localhost")}


def test_a_missing_end_mark_costs_no_other_line() -> None:
    known = {host(1): "10.0.0.1"}
    whole = hosts.merged(OTHERS, known)
    cut = "".join(line for line in whole.splitlines(keepends=True) if "gluster-sidecar: end" not in line)
    assert hosts.merged(cut, known) == whole


def test_a_concurrent_reader_misses_no_name() -> None:
    old = hosts.merged(OTHERS, {host(n): f"10.0.{n // 256}.{n % 256}" for n in range(1, 901)})
    new = hosts.merged(old, {host(n): f"10.0.{n // 256}.{n % 256}" for n in range(50, 1001)})
    for read in range(0, len(old), hosts.PAGE):
        assert entries(old) & entries(new) <= entries(old[:read] + new[read:]) <= entries(old) | entries(new)


def test_node_turnover_does_not_grow_the_hosts_file() -> None:
    text = OTHERS
    for node in range(1, 100):
        text = hosts.merged(text, {host(node): "10.0.0.1"})
    assert len(text) == hosts.PAGE + len(OTHERS)
