"""The clients of a `default_stack`, which the driver's own code starts and holds."""

import os
import re
import signal
import threading
import time
from collections import Counter, defaultdict
from contextlib import contextmanager

from tests.integration.commands import run
from tests.integration.machines import address
from tests.integration.sent_requests import BRICKS_OF_A_SET, Tally, answered
from tests.sharing.remote import PROGRAMS, Remote

PLACE = "/run/clients/client"
MACHINE = """
mount --bind {checkout}/sidecar/gluster_sidecar usr/lib/python3/dist-packages/gluster_sidecar
mount -t sysfs sysfs sys; mkdir run/gluster run/clients
"""
HOLDER = """
import atexit
from gluster_sidecar.contract import claims as contract
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.holder import bind_mount, fuse_client, targets

deaths, killed = [], set()

def mount(directory, hosts, chosen):
    global client, servers
    options, servers = targets.client_options(Use("", "data", directory, options=(*chosen,))), hosts
    client = fuse_client.Client("client", "data", options, Path("/run/clients"), Path("/var/log/glusterfs"))
    replace()
    atexit.register(lambda: (kill(), client.stop()))

def replace():
    threading.Thread(target=watch, args=[client.start(servers)], daemon=True).start()

def begin_to_replace():
    threading.Thread(target=replace, daemon=True).start()

def watch(process):
    has_handed_over = client.watch(process)
    if process.wait() and not has_handed_over and process.pid not in killed:
        deaths.append(f"a client has ended with {process.returncode}: {log()[-1500:]}")
        replace()

def kill():
    killed.add(pid())
    client.process.kill()

def pid():
    return client.process.pid

def log():
    return Path("/var/log/glusterfs/client.log").read_text(errors="replace")

def take_deaths():
    return [deaths.pop(0) for _ in range(len(deaths))]

def meta(pattern):
    try:
        return "".join(file.read_text() for file in client.place.glob(f".meta/graphs/active/{pattern}"))
    except OSError:
        return ""

def show(identity):
    point, use = f"/mnt/{identity}", Use("", "data", contract.directory(identity))
    if refusal := bind_mount.ask(client.place, {point: use}, [point], 120, client.turn)[point].refusal:
        raise refusal
    return point
"""


class Client:
    """A machine with one client, which is restarted if it dies by itself. `place` is the whole volume.

    As under the driver, the client sees the host's processes, so it can read the state of its callers.
    """

    def __init__(self, machines, number):
        self.number, self._lock = number, threading.Lock()
        machines.add(number, address(number))
        preparation = MACHINE.format(checkout=machines.checkout)
        machines.boot(number, hosts=machines.hosts, preparation=preparation, command="sleep infinity")
        self.root = machines.files(number)
        self.place = self.root / PLACE[1:]
        self._enter = [word for word in machines.enter(number) if word != "--pid"]
        run(*self._enter, "mount", "-t", "proc", "proc", "/proc")
        self._holder = Remote(self._enter, "/", HOLDER + PROGRAMS)

    def _ask(self, name, *arguments):
        with self._lock:
            return self._holder.begin(name, *arguments).end()

    def mount(self, directory, servers, options=()):
        """Starts the client that the driver would start for this folder of the volume."""
        self._ask("mount", directory, servers, options)

    def show(self, identity):
        """Mounts a PVC as for a pod, and returns that path on the machine."""
        return self._ask("show", identity)

    def replace(self):
        """Starts a new client. One that still runs hands its mount over, as in an upgrade."""
        self._ask("replace")

    def begin_to_replace(self):
        """The same, but it does not wait, and the new client may give up."""
        self._ask("begin_to_replace")

    def kill(self):
        """The mount's calls wait until `replace`. So does the start of a program while a file is open."""
        self._ask("kill")

    def crash(self):
        self.kill()
        self.replace()

    def pid(self):
        return self._ask("pid")

    def log(self):
        return self._ask("log")

    def take_deaths(self):
        """Returns the last words of the clients that have died by themselves since the last call."""
        return self._ask("take_deaths")

    def stop(self):
        self._holder.stop()

    def volfile(self):
        """Returns that of its graph, or nothing while it switches."""
        os.statvfs(self.place)  # a client switches at its next call
        return self._ask("meta", "volfile")

    def _states(self):
        return self._ask("meta", "*-client-*/private")

    def connected(self):
        """Counts the bricks that it reaches. Without a quorum it shows none."""
        return self._states().count("connected = 1")

    def sent(self):
        """Counts its requests to all bricks."""
        while True:
            states = self._states()  # they are cut short while the client closes a file
            counts = re.findall(r"msgs_sent = (\d+)", states)
            if counts and len(counts) == states.count("[xlator.protocol.client."):
                return sum(map(int, counts))
            time.sleep(0.05)

    def rounds(self, work, operations=1):
        """Returns its rounds of requests for each operation of the work, by kind."""
        return Tally(self._enter, PLACE).rounds(work, operations)

    def requests_by_set(self):
        """Returns its answered requests since the last call, without polls: by kind, for each set."""
        lines = self._ask("meta", "*-client-*/profile").splitlines()
        sets = defaultdict(Counter)
        for line in lines:
            if (brick := re.match(r"data-client-(\d+)", line)) and ".IPC " not in line:
                sets[int(brick[1]) // BRICKS_OF_A_SET] += answered(line)
        return sets

    @contextmanager
    def frozen(self):
        os.kill(pid := self.pid(), signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    def run(self, *command):
        """Runs a program as root on its machine."""
        return run(*self._enter, *command)

    def forget(self):
        """Makes the kernel drop the unused names of this mount, and of no other."""
        run(*self._enter, "mount", "--internal-only", "--options-mode=ignore", "-o", "remount", PLACE)
