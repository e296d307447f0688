"""A mount on a machine of a pool that is held as the CSI driver holds it, so its client can be replaced."""

from contextlib import contextmanager

from tests.integration.bare import power_on
from tests.integration.commands import run, wait_for
from tests.releases import unpack_image
from tests.sharing.remote import PROGRAMS, Remote
from tests.simulation.pool import host

PLACE = "/held"
HOLDER = f"""
import signal
import struct
import types
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.csi import session
from gluster_sidecar.csi.holder import fuse_client
from gluster_sidecar.csi.holder.fuse_client import Client

losses, reached = [], []

def mount(options, place):
    global client
    client = Client(place[1:], "data", options, Path("/"), Path("/var/log/glusterfs"))
    client.on_loss = lambda loss: losses.append([loss.is_lock, loss.name])
    client.on_limit = reached.append
    return replace()

def replace():
    global serving
    try:
        serving = client.start([{host(1)!r}])
    except Refusal as refusal:
        return str(refusal)
    threading.Thread(target=client.watch, args=[serving], daemon=True).start()

def crash():
    serving.kill()
    return replace()

def kill():
    serving.kill()

def is_given_up_in_the_end():
    session.ORPHAN_SECONDS = -1
    return client.is_given_up()

def pid():
    return serving.pid

def reported():
    return losses

def limits():
    return [[limit.option, limit.value, limit.claim] for limit in reached if hasattr(limit, "option")]

def in_use():
    return [[use.host, use.name] for use in reached if hasattr(use, "host")]

def has_waiting_write():
    def writes():
        requests = struct.iter_unpack("=4xIQ112x", os.pread(client.mount.record, 8192, 4096))
        return {{unique for opcode, unique in requests if opcode == 16 and unique}}
    before = writes()
    time.sleep(2)  # longer than the wait for a meter
    return bool(before & writes())

def has_lookup():
    requests = struct.iter_unpack("=4xIQ112x", os.pread(client.mount.record, 8192, 4096))
    return any(opcode == 1 and unique for opcode, unique in requests)

def set_version(version):
    os.pwrite(client.mount.record, version.to_bytes(4, sys.byteorder), 0)

def flip_node_count():
    os.pwrite(client.mount.record, bytes([os.pread(client.mount.record, 1, 15)[0] ^ 0x40]), 15)

def replace_and_kill_in_the_offer():
    def kill():
        while os.pread(client.mount.record, 1, 20) != b"\\2":  # the phase
            pass
        client.process.kill()
    threading.Thread(target=kill, daemon=True).start()
    return replace()

def prepare_successor():
    # Returns when a new client has opened the files. That one then stands still, and the old one serves.
    global replacement, outcome
    old, outcome = serving, []
    old.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, old.pid, os.WSTOPPED | os.WNOWAIT)
    (replacement := threading.Thread(target=lambda: outcome.append(replace()))).start()
    while os.pread(client.mount.record, 1, 20) != b"\\1":
        assert replacement.is_alive(), outcome
        time.sleep(0.01)
    client.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, client.process.pid, os.WSTOPPED | os.WNOWAIT)
    os.pwrite(client.mount.record, b"\\0", 20)
    old.send_signal(signal.SIGCONT)

def finish_replacement(is_late=False):
    os.pwrite(client.mount.record, b"\\1", 20)
    if is_late:  # the time for the start ends during the offer
        while not session.hand_over_steps(client.mount.record):
            time.sleep(0.01)
        looks, late = [], fuse_client.START_SECONDS
        fuse_client.time = types.SimpleNamespace(monotonic=lambda: looks.append(1) or time.monotonic() + late)
        while len(looks) < 2 and replacement.is_alive():
            time.sleep(0.01)
    client.process.send_signal(signal.SIGCONT)
    replacement.join()
    return outcome[0]

def unmount():
    client.stop()
"""
"""`replace` and `crash` return None, or why the new client has not taken over."""


@contextmanager
def held_mount(pool, machine, options=(), place=PLACE):
    """Yields a `Remote` with the functions of `HOLDER`."""
    holder = Remote(pool.enter(machine), "/", HOLDER + PROGRAMS)
    try:
        assert holder.mount(options, place) is None
        yield holder
        holder.unmount()
    finally:
        holder.stop()


def await_successor(holder):
    """Tries again, because on a busy machine the old client stays rather than pause the pods for too long.
    Returns why the earlier tries have failed."""
    refusals = []
    wait_for("a new client serves", lambda: refusals.append(holder.replace()) or refusals[-1] is None)
    return refusals[:-1]


def power_on_release(pool, machine, release, folder):
    """Starts a machine with that release's image, which it unpacks into the folder."""
    unpack_image(release, folder)
    today, pool.rootfs = pool.rootfs, folder
    try:
        power_on(pool, machine)
    finally:
        pool.rootfs = today


def upgrade_glusterfs(pool, machine):
    """The machine's next client is today's."""
    programs = "usr/sbin/glusterfs* usr/lib/*/glusterfs usr/lib/*/libg[fl]*"
    if any(pool.rootfs.glob(sanitizer := "usr/lib/*/libasan*")):
        programs += f" {sanitizer}"
    run("sh", "-c", f"cd {pool.rootfs} && tar -c {programs} | tar -C {pool.files(machine)}/ -x")
