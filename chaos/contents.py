"""File contents: each block holds the number of its write, so a file shows which writes it contains.

Pure, and needs only plain Python, because the writers' pods run it too.
"""

from __future__ import annotations

BLOCK = 8
"""The block size in bytes: the digits of a write's number. It divides the page and sector sizes."""
HOLE = "0"
"""Zeros that nobody wrote."""

Run = tuple[str, int]
"""A write's number, or other content, and the count of consecutive blocks that hold it."""


def blocks(write: int, count: int) -> bytes:
    """
    >>> blocks(17, 2)
    b'0000001700000017'
    """
    return f"{write:0{BLOCK}d}".encode() * count


def runs(content: bytes) -> tuple[Run, ...]:
    """Run-length encodes the content without loss: different contents have different runs.

    >>> runs(blocks(17, 3) + bytes(16) + blocks(4, 1) + b"0000")
    (('17', 3), ('0', 2), ('4', 1), ('?30303030', 1))
    """
    found: list[Run] = []
    for place in range(0, len(content), BLOCK):
        word = _word(content[place : place + BLOCK])
        if found and found[-1][0] == word:
            found[-1] = word, found[-1][1] + 1
        else:
            found.append((word, 1))
    return tuple(found)


def _word(block: bytes) -> str:
    if block == bytes(BLOCK):
        return HOLE
    if len(block) == BLOCK and block.isdigit() and int(block):
        return str(int(block))
    return f"?{block.hex()}"


def text(found: tuple[Run, ...]) -> str:
    """
    >>> text((("17", 3), ("4", 1)))
    '17x3 4x1'
    """
    return " ".join(f"{word}x{count}" for word, count in found)


def parse(said: str) -> tuple[Run, ...]:
    """
    >>> parse("17x3 4x1")
    (('17', 3), ('4', 1))
    """
    pairs = (item.partition("x") for item in said.split())
    return tuple((word, int(count)) for word, _, count in pairs)
