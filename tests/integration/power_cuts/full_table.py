"""A program for the image that overfills the table of `unsynced.c`. A mount would need hours for that."""

import ctypes
import errno
import mmap
import random
import time

FILES, BRICK, CONTENTS, UNRANKED = 100_000, 7, 0, 2
OLD, NEW = ctypes.c_int64(1), ctypes.c_int64(2**62)


class Answers(ctypes.Structure):
    _fields_ = (("bricks", ctypes.c_uint32 * 3), ("done", ctypes.c_uint), ("began", ctypes.c_uint64))


def connect(lives, uptime):
    reply = ctypes.c_void_p(library.dict_new())
    assert not library.dict_set_dynstr_with_alloc(reply, b"glusterfs.lives", lives.encode())
    assert not library.dict_set_int64(reply, b"glusterfs.uptime", ctypes.c_int64(uptime * 10**9))
    library.gf_lives_read_handshake(BRICK, b"", reply)
    library.gf_unsynced_review()


def connect_to_old_brick(process):
    """As to one of 0.5.0, which tells no lives."""
    library.gf_lives_read_handshake(BRICK, process, ctypes.c_void_p(library.dict_new()))
    library.gf_unsynced_review()


def new_files():
    """Also begins a new table."""
    tables.append(mmap.mmap(-1, 16 << 20))
    library.gf_unsynced_attach(ctypes.byref(ctypes.c_char.from_buffer(tables[-1])), False)
    return [random.randbytes(16) for _ in range(FILES)]


def write(gfids):
    for gfid in gfids:
        library.gf_unsynced_add(gfid, CONTENTS, ctypes.byref(Answers((BRICK, 0, 0), 1, time.monotonic_ns())))


def fsync(gfid, ctime=OLD):
    began = ctypes.c_uint64(time.monotonic_ns())
    library.gf_unsynced_meet(gfid, ctime)
    return library.gf_unsynced_take_error(gfid, False, began)


def check_write_errors():
    for gfid in (gfids := new_files()):
        library.gf_unsynced_fail(gfid, errno.ENOSPC)
    assert not any(fsync(random.randbytes(16), NEW) for _ in range(100))
    for gfid in gfids:
        assert fsync(gfid) in (errno.ENOSPC, errno.EIO)
        assert fsync(gfid) == 0


def check_power_cut(life, synced, error):
    connect(f"{life}", uptime=1000)
    write(gfids := new_files())
    connect(f"{life + 1} {life} {synced} {UNRANKED}", uptime=0)
    assert {fsync(gfid) for gfid in gfids} == {error}


def check_overtaken_answer():
    """The second of two changes after the cut is answered first, with the ctime of the other."""
    connect("11", uptime=1000)
    write(gfids := new_files())
    connect(f"12 11 900 {UNRANKED}", uptime=0)
    for ctime in (NEW, OLD):
        library.gf_unsynced_meet(gfids[0], ctime)
    assert fsync(gfids[0], NEW) == errno.EIO


def check_rollback():
    connect("5", uptime=1000)
    write([gfid := new_files()[0]])
    connect_to_old_brick(b"first")
    assert fsync(gfid) == 0
    write([gfid])
    connect_to_old_brick(b"second")
    assert fsync(gfid) == errno.EIO


if __name__ == "__main__":
    random.seed(1)
    ctypes.CDLL("libgfapi.so.0").glfs_new(b"none")  # sets the library's memory pools up
    library, tables = ctypes.CDLL("libglusterfs.so.0"), []
    library.dict_new.restype = ctypes.c_void_p
    check_write_errors()
    check_power_cut(1, synced=900, error=errno.EIO)
    check_power_cut(3, synced=9000, error=0)
    check_overtaken_answer()
    check_rollback()
