"""The interface that tests and commands use to start a lab, remove it and inject faults."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from gluster_stack.resources.csi_controller import NO_GROUP_SNAPSHOTS
from lab import classes, clock, disk_driver, down, environment, faults, machine, network, objects, pki, supply
from lab.api import Api
from lab.control_plane import ControlPlane
from lab.errors import LabError
from lab.lock import locked
from lab.network import Network
from lab.node import Node
from lab.paths import Paths
from lab.process import Registry
from lab.run import ok, run
from lab.settings import Record, Settings, boot_id
from lab.shutdown import STOP_SECONDS, shut_down
from lab.supply import Supply
from lab.tools import programs
from lab.waiting import wait_for

Say = Callable[[str], None]


class Lab:
    """The lab of one state directory. Methods raise `LabError` with a one-line message."""

    def __init__(self, state: Path, settings: Settings | None = None) -> None:
        self.paths = Paths.of(state)
        self._settings = settings

    @staticmethod
    def from_environment() -> Lab:
        """The lab of `LAB_STATE`, by default the checkout's."""
        return Lab(Paths.from_environment().state)

    @property
    def disks(self) -> Path:
        """Where the cloud's disks are."""
        return self.paths.disks

    @property
    def registry(self) -> Registry:
        return Registry(self.paths.processes, self.paths.logs, self.paths.id)

    @property
    def record(self) -> Record:
        """Raises LabError if the state directory holds no lab."""
        record = Record.read(self.paths.record)
        if record is None:
            raise LabError(f"there is no lab in {self.paths.state}: `make up` starts one")
        return record

    def up(self, say: Say = print) -> Mapping[str, str]:
        """Starts whatever is not running, and waits until every machine is Ready.

        Returns whether each Pulumi component is real or a stand-in.
        """
        machine.ensure(say)
        return self.start(supply.ensure(say), say)

    def start(self, ready: Supply, say: Say) -> Mapping[str, str]:
        """Like `up`, on a host that is prepared and has the tools and images."""
        phases = Phases(say)
        with locked(self.paths.lock):
            record = self._prepare(say)
            Start(self, record, ready, phases).run()
            return supply.install_plugins(self.paths, ready)

    def offer_classes(self, say: Say = print) -> None:
        """Adds the StorageClasses of `lab.classes` to a running lab. Builds their provisioners once."""
        provisioners = programs.csi(say) / "csi-provisioner", programs.local_path_provisioner(say)
        commands = classes.commands(self.paths, *provisioners)
        self.kubectl("apply", "--server-side", "-f", "-", stdin=classes.all_objects())
        for name, argv in commands.items():
            self.registry.ensure(name, argv, self.paths.hub, {}, say)

    def down(self) -> None:
        """Stops and removes everything except caches. Raises LabError with a list of what remains."""
        with locked(self.paths.lock):
            down.down(self.paths)

    def _prepare(self, say: Say) -> Record:
        record = Record.read(self.paths.record)
        if record is not None and record.boot != boot_id():
            say("the machine has restarted since: what the old lab left goes first")
            down.down(self.paths)
            record = None
        elif record is None and (left := down.leftovers(self.paths)):
            say(f"an earlier lab left {'; '.join(left)}: this goes first")
            down.down(self.paths)
        wanted = self._settings or Settings.from_environment()
        self.paths.make()
        if record is None:
            record = Record(wanted, network.choose_link(self.paths.id), boot_id())
            record.write(self.paths.record)
        elif record.settings != wanted:
            say(f"the lab runs with {record.settings}; `make down` first for other settings")
        return record

    def node(self, number: int) -> Node:
        """Raises LabError if no machine has this number."""
        record = self.record
        if not 1 <= number <= record.settings.nodes:
            raise LabError(f"there is no machine {number}: they are 1 to {record.settings.nodes}")
        return Node(
            number, self.paths, record.settings, Network(self.paths, record.settings.nodes), self.registry
        )

    def nodes(self) -> list[Node]:
        return [self.node(n) for n in range(1, self.record.settings.nodes + 1)]

    def ready(self) -> list[int]:
        """Returns the numbers of the machines that are Ready under their current boot id."""
        booted = Api(self.paths, self.record.link.hub).nodes_ready()
        return [n.number for n in self.nodes() if (boot := n.boot_id()) and booted.get(n.name) == boot]

    def power_off(self, number: int, *, soft: bool = False) -> None:
        """Cuts a machine's power. With `soft`, unsynced writes survive."""
        faults.power_off(self.node(number), soft=soft)

    def power_on(self, number: int) -> None:
        """Returns immediately; poll `ready` to see when the machine is back."""
        faults.power_on(self.node(number))

    def shut_down(self, number: int, *, graceful: bool = False, seconds: float = STOP_SECONDS) -> None:
        """Sends SIGTERM to all processes of a machine's containers, and SIGKILL after `seconds`. Then the
        machine is off. With `graceful`, the kubelet first ends the pods by priority."""
        shut_down(self.node(number), graceful=graceful, seconds=seconds)

    def reboot(self, number: int, *, graceful: bool = False, seconds: float = STOP_SECONDS) -> None:
        """`shut_down`, then `power_on`."""
        self.shut_down(number, graceful=graceful, seconds=seconds)
        self.power_on(number)

    def cut(self, number: int) -> None:
        """Pulls a machine's network cable."""
        faults.cut(self.node(number))

    def mend(self, number: int) -> None:
        faults.mend(self.node(number))

    def set_clock(self, number: int, seconds: float) -> None:
        """Steps the clock of a machine's containers to that far ahead of the true time.

        Only new containers get a clock that can be set, so the first call restarts the storage node's
        containers, and hands the client over.
        """
        node = self.node(number)
        if clock.shift_containers(node.folder, seconds) and node.init():
            ok([*node.entry(), "pkill", "--full", r"^python3 -m gluster_sidecar(\.daemon)?$"])
            client = ("--selector=name=gluster-client", f"--field-selector=spec.nodeName={node.name}")
            self.kubectl("delete", "pod", "--all-namespaces", *client, "--timeout=180s")

    def lose_disk(self, gluster_node: int) -> Path:
        """Replaces a gluster node's disk with a blank one. Raises LabError while it is mounted."""
        return faults.lose_disk(self.paths, gluster_node, self.holder(gluster_node))

    def holder(self, gluster_node: int) -> int | None:
        """Returns the number of the machine that has a gluster node's disk mounted, or None."""
        disk = faults.find_disk(self.paths, gluster_node)
        return next((node.number for node in self.nodes() if faults.holds(node, disk)), None)

    def disk_root(self, gluster_node: int) -> str:
        """Returns a host path to the root of a gluster node's disk. Raises LabError if it is not mounted."""
        disk = faults.find_disk(self.paths, gluster_node)
        roots = (faults.disk_root(node, disk) for node in self.nodes())
        if (found := next(filter(None, roots), None)) is None:
            raise LabError(f"no machine has {disk.name}")
        return found

    def pause_api(self) -> None:
        faults.Program(self.registry).pause()

    def resume_api(self) -> None:
        faults.Program(self.registry).resume()

    def node_exec(self, number: int, argv: Sequence[str]) -> str:
        """Output of a command run on a machine, as root and outside of any pod."""
        return run([*self.node(number).entry(), *argv])

    def kubectl(self, *words: str, stdin: str | None = None) -> str:
        """Runs kubectl as the cluster administrator and returns its output."""
        command = [str(self.paths.bin / "kubectl"), *words]
        return run(command, stdin=stdin, env={**os.environ, **self.environment()}, timeout=600)

    def environment(self) -> dict[str, str]:
        """Variables for programs that work with this lab, PATH among them."""
        return environment.environment(self.paths)


@dataclass
class Phases:
    """Reports how long each startup phase took, in seconds."""

    say: Say
    began: float = field(default_factory=time.monotonic)
    last: float = field(default_factory=time.monotonic)

    def done(self, what: str) -> None:
        now = time.monotonic()
        self.say(f"{now - self.began:6.1f} s  {what} ({now - self.last:.1f} s)")
        self.last = now


@dataclass(frozen=True)
class Start:
    """One run of `up`."""

    lab: Lab
    record: Record
    supply: Supply
    phases: Phases

    def run(self) -> None:
        paths, link, settings = self.lab.paths, self.record.link, self.record.settings
        net = Network(paths, settings.nodes)
        net.ensure_hub(link)
        if pki.ensure(paths, link, settings.nodes):
            self.phases.done("network and certificates")
        api = Api(paths, link.hub)
        plane = ControlPlane(paths, settings, self.supply, self.lab.registry, api)
        self._write_access()
        if faults.Program(self.lab.registry).paused():
            self.phases.say("the API server was paused: it goes on")
            self.lab.resume_api()
        plane.start_store(self.phases.say)
        nodes = self.lab.nodes()
        for node in nodes:
            node.prepare(self.supply)
        self.phases.done("machines prepared")
        plane.wait_ready()
        self.phases.done("API server ready")
        plane.start_others(self.phases.say)
        disk_driver.DiskDriver(paths, self.supply, self.lab.registry).start(self.phases.say)
        self.lab.kubectl("apply", "--server-side", "-f", "-", stdin=objects.all_objects(settings))
        self._power_on(nodes)
        self._offer_snapshots()
        wait_for("all machines are Ready", self._all_ready, 180, self._not_ready)
        if any([node.load_image(self.supply) for node in nodes]):
            self.phases.done("the image had changed: loaded into the machines")
        # The API server rejects pods until this service account exists.
        account = "/api/v1/namespaces/default/serviceaccounts/default"
        wait_for("the default service account exists", lambda: api.get(account) is not None, 30)
        self.lab.registry.check(n for n in self.lab.registry.names() if n not in {m.name for m in nodes})
        self.phases.done(f"{settings.nodes} machines Ready")

    def _offer_snapshots(self) -> None:
        """As GKE does: the CRDs, and the snapshot controller beside the control plane."""
        paths = self.lab.paths
        self.lab.kubectl("apply", "--server-side", "-f", str(self.supply.snapshot_crds))
        kubeconfig = f"--kubeconfig={paths.pki / 'hub.kubeconfig'}"
        argv = [str(self.supply.snapshot_controller), kubeconfig, NO_GROUP_SNAPSHOTS]
        self.lab.registry.ensure("snapshot-controller", argv, paths.hub, {}, self.phases.say)

    def _write_access(self) -> None:
        paths = self.lab.paths
        config = (paths.pki / "machine.kubeconfig").read_bytes()
        if not paths.kubeconfig.exists() or paths.kubeconfig.read_bytes() != config:
            paths.kubeconfig.touch(mode=0o600)
            paths.kubeconfig.write_bytes(config)
        environment.install_commands(paths, self.supply)

    def _power_on(self, nodes: list[Node]) -> None:
        for node in nodes:
            known, running = self.lab.registry.known(node.name), node.init() is not None
            mended = node.network.ensure_node(node.number)
            if not running:
                faults.power_on(node)
                if known:
                    self.phases.say(f"{node.name} had no power: switched on")
            elif mended:
                self.phases.say(f"{node.name} had lost its network: mended")

    def _all_ready(self) -> bool:
        return len(self.lab.ready()) == self.record.settings.nodes

    def _not_ready(self) -> str:
        ready = self.lab.ready()
        return "; ".join(
            f"{node.name}: {self.lab.registry.last_words(f'{node.name}-kubelet')}"
            for node in self.lab.nodes()
            if node.number not in ready
        )
