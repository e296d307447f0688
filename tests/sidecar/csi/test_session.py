"""The requests of a mount that no client will serve."""

import errno
import socket
import struct

import pytest
from gluster_sidecar.csi.session import Session


@pytest.mark.slow
def test_a_damaged_count_does_not_lead_beyond_the_table_of_requests(tmp_path):
    state = tmp_path / "state"
    state.write_bytes(struct.pack("=II", 1, 2**32 - 1).ljust(4096, b"\0") + struct.pack("=8xQ112x", 7))
    kernel, device = socket.socketpair()
    with kernel, device, state.open("r+b", buffering=0) as record:
        record.seek(4096 + (128 << 20))
        record.write(b"\1" * 128)
        Session(device.fileno(), record.fileno(), -1).fail_requests()
        assert kernel.recv(100, socket.MSG_DONTWAIT) == struct.pack("=IiQ", 16, -errno.ENOTCONN, 7)
