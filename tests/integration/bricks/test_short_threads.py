"""A process of GlusterFS survives a thread that ends before it has its name (detached-threads.patch)."""

import pytest

from tests.integration.bare import bare

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
SHORT_THREADS = """
import ctypes
from concurrent.futures import ThreadPoolExecutor

libc, gluster = ctypes.CDLL(None), ctypes.CDLL("libglusterfs.so.0")
ctypes.CDLL("libgfapi.so.0").glfs_new(b"none")  # the log needs a context

def start(_):
    return gluster.gf_thread_create_detached(ctypes.byref(ctypes.c_ulong()), libc.getpid, None, b"short")
with ThreadPoolExecutor(16) as threads:
    print(set(threads.map(start, range(20_000))))
"""


def test_many_threads_end_at_once(tmp_path):
    with bare(tmp_path, 1) as pool:
        # The C library keeps no stack of this size for the next thread.
        limited = 'ulimit -c 0 -s 65536 && exec python3 -c "$0" 2>/dev/null'
        assert pool.inside(1, "bash", "-c", limited, SHORT_THREADS).strip() == "{0}"
