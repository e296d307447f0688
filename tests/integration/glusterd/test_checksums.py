"""A glusterd rejects a peer that has another checksum for the same volume."""

import pytest

from tests.integration.bare import bare, host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
VOLUME = "/var/lib/glusterd/vols/data"
BLOCK = 1024
STACK = b"\x7f\0\0"
"""What release 0.3.0 reads before a short block, on amd64 with Linux's default address randomization."""


def released_checksum(definition):
    text = "".join(sorted(definition.splitlines(keepends=True))).encode()
    checksum = bytearray(b"\xba\xbe\xb0\x0b")
    for offset in range(0, len(text), BLOCK):
        block = text[offset : offset + BLOCK]
        words = [block[start : start + 4] for start in range(0, len(block) - 4, 4)]
        for word in (*words, (STACK + block)[-4:][: len(block) % 4 + 1]):
            for place, byte in enumerate(word):
                checksum[place] ^= (byte << place) & 0xFF
    return int.from_bytes(checksum, "little")


def test_a_definition_that_ends_just_after_a_block_keeps_its_checksum(tmp_path):
    with bare(tmp_path, 1) as pool:
        pool.gluster(1, "volume", "create", "data", f"{host(1)}:/data/brick", "force")

        def padded(length):
            pool.gluster(1, "volume", "set", "data", "user.padding", "x" * length)
            return pool.shell(1, f"cat {VOLUME}/info")

        unpadded = len(padded(1)) - 1
        for size in range(BLOCK, BLOCK + 5):
            definition = padded(size - unpadded)
            assert len(definition) == size
            assert pool.shell(1, f"cat {VOLUME}/cksum") == f"info={released_checksum(definition)}\n"
