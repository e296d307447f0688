"""Runs the stack against Pulumi's mocks and records every request in full.

Tests check the requests afterwards, outside of any `apply`: an assertion inside one may never run, and the
test would pass.
"""

from __future__ import annotations

import asyncio
import json
import logging
import runpy
import signal
import warnings
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import pulumi
import pulumi_gcp as gcp
from google.protobuf.json_format import MessageToDict
from pulumi.runtime import mocks, resource
from pulumi.runtime.proto.source_pb2 import StackTrace
from pulumi.runtime.stack import Stack

from gluster_stack import GlusterCluster, GlusterClusterArgs, kubernetes_provider

with warnings.catch_warnings():
    # The package warns of one of its own classes whenever it is imported.
    warnings.simplefilter("ignore", DeprecationWarning)
    _ = gcp.compute.Disk  # the package is lazy: this is what loads it

# Silence asyncio, as Pulumi does for programs: it logs a traceback for each unread Output.
logging.getLogger("asyncio").setLevel(logging.CRITICAL)
# No test reads the stack trace that goes with each resource, and below pytest it is long and slow to build.
resource._get_stack_trace = StackTrace

ROOT = Path(__file__).resolve().parents[2]
IMAGE = "gluster-stack:dev"
PROJECT, ZONE = "gluster-lab", "us-central1-b"

CLUSTER = "gluster-stack:index:GlusterCluster"
NODE = "gluster-stack:index:GlusterNode"
PROVIDER = "pulumi:providers:kubernetes"
DISK = "gcp:compute/disk:Disk"
POLICY = "gcp:compute/resourcePolicy:ResourcePolicy"
ATTACHMENT = "gcp:compute/diskResourcePolicyAttachment:DiskResourcePolicyAttachment"
VOLUME = "kubernetes:core/v1:PersistentVolume"
CLAIM = "kubernetes:core/v1:PersistentVolumeClaim"
SECRET = "kubernetes:core/v1:Secret"
SERVICE = "kubernetes:core/v1:Service"
CONTROLLER = "kubernetes:core/v1:ReplicationController"
MAP = "kubernetes:core/v1:ConfigMap"
DEPLOYMENT = "kubernetes:apps/v1:Deployment"
CRON_JOB = "kubernetes:batch/v1:CronJob"
POD_TEMPLATE = "kubernetes:core/v1:PodTemplate"
BUCKET = "gcp:storage/bucket:Bucket"
SLICE = "kubernetes:discovery.k8s.io/v1:EndpointSlice"
LEASE = "kubernetes:coordination.k8s.io/v1:Lease"
CLUSTER_ROLE = "kubernetes:rbac.authorization.k8s.io/v1:ClusterRole"
ROLE = "kubernetes:rbac.authorization.k8s.io/v1:Role"
BINDING = "kubernetes:rbac.authorization.k8s.io/v1:RoleBinding"
GUARD_POLICY = "kubernetes:admissionregistration.k8s.io/v1:ValidatingAdmissionPolicy"
GUARD_BINDING = "kubernetes:admissionregistration.k8s.io/v1:ValidatingAdmissionPolicyBinding"
QUOTA = "kubernetes:core/v1:ResourceQuota"
CLUSTER_BINDING = "kubernetes:rbac.authorization.k8s.io/v1:ClusterRoleBinding"
DRIVER = "kubernetes:storage.k8s.io/v1:CSIDriver"
DAEMON_SET = "kubernetes:apps/v1:DaemonSet"
POD_CLAIM = "gluster-stack:index:GlusterClaim"
STORAGE_CLASS = "kubernetes:storage.k8s.io/v1:StorageClass"
NAMESPACE = "kubernetes:core/v1:Namespace"
PRIORITY_CLASS = "kubernetes:scheduling.k8s.io/v1:PriorityClass"
OF_THE_CLUSTER = (
    PRIORITY_CLASS,
    VOLUME,
    STORAGE_CLASS,
    GUARD_POLICY,
    GUARD_BINDING,
    CLUSTER_ROLE,
    CLUSTER_BINDING,
)
"""Kinds that belong to no namespace."""


@dataclass(frozen=True)
class Request:
    """The request to Pulumi's engine for one resource."""

    urn: str
    type: str
    name: str
    object: Mapping[str, Any]
    raw: Any
    """The whole request: protect, ignoreChanges, customTimeouts and so on."""

    @property
    def depends_on(self) -> frozenset[str]:
        return frozenset(self.raw.dependencies)

    @cached_property
    def whole(self) -> Mapping[str, Any]:
        """Every field that affects the engine, normalized for comparison."""
        found: dict[str, Any] = MessageToDict(self.raw)
        found["dependencies"] = sorted(found.get("dependencies", ()))
        for noise in ("sourcePosition", "stackTrace", "transforms"):
            found.pop(noise, None)
        for depends in found.get("propertyDependencies", {}).values():
            depends.get("urns", []).sort()
        return found


@dataclass(frozen=True)
class Recording:
    requests: Mapping[str, Request]
    """By URN."""
    warnings: tuple[str, ...]
    outputs: Mapping[str, Any]
    """The stack's outputs."""
    refusal: str = ""
    """The error message if the program aborted."""
    news: tuple[str, ...] = ()
    """The messages that the program logged at info level."""

    def of(self, kind: str) -> list[Request]:
        return [request for request in self.requests.values() if request.type == kind]

    def one(self, kind: str, name: str) -> Request:
        (found,) = [r for r in self.of(kind) if r.name == name]
        return found

    def manifest(self, kind: str, name: str) -> Mapping[str, Any]:
        """The object whose Kubernetes name is `name`."""
        (found,) = [r.object for r in self.of(kind) if r.object["metadata"]["name"] == name]
        return found

    def before(self, urn: str) -> set[str]:
        """Returns all resources that Pulumi creates before `urn` and deletes after it."""
        found: set[str] = set()
        ahead = [urn]
        while ahead:
            for other in self.requests[ahead.pop()].depends_on - found:
                found.add(other)
                ahead.append(other)
        return found


ANSWERS: Mapping[str, Mapping[str, Any]] = {
    "gcp:container/cluster:Cluster": {
        "endpoint": "192.0.2.1",
        "masterAuth": {"clusterCaCertificate": "Q0E="},
    },
    "gcp:serviceaccount/account:Account": {"email": "machines@gluster-lab.iam.gserviceaccount.com"},
    "gcp:artifactregistry/repository:Repository": {"name": "gluster"},
    BUCKET: {"name": "backups-1a2b3c4", "projectNumber": 123456789012},
    "docker-build:index:Image": {"ref": f"registry.example/gluster-stack:latest@sha256:{64 * '0'}"},
}
"""The outputs that providers compute, by resource type."""


class _World(mocks.Mocks):
    """Mocks that accept every resource and return the outputs that the programs read."""

    def new_resource(self, args: mocks.MockResourceArgs) -> tuple[str | None, dict[str, Any]]:
        stashed = {"output": args.inputs.get("input")} if args.typ == "pulumi:index:Stash" else {}
        return f"{args.name}-id", {**args.inputs, **stashed, **ANSWERS.get(args.typ, {})}

    def call(self, args: mocks.MockCallArgs) -> tuple[dict[str, Any], list[tuple[str, str]] | None]:
        return {}, None


class _Monitor(mocks.MockMonitor):
    def __init__(self) -> None:
        super().__init__(_World())
        self.requests: dict[str, Request] = {}

    def RegisterResource(self, request: Any) -> Any:
        answer: Any = super().RegisterResource(request)  # type: ignore[no-untyped-call]
        if request.type != "pulumi:pulumi:Stack":
            if answer.urn in self.requests:
                raise AssertionError(f"{answer.urn} is declared twice")
            content = MessageToDict(request.object)
            self.requests[answer.urn] = Request(answer.urn, request.type, request.name, content, request)
        return answer


class _Engine(mocks.MockEngine):
    def __init__(self) -> None:
        super().__init__(None)
        self.warnings: list[str] = []
        self.news: list[str] = []

    def Log(self, request: Any) -> Any:
        if request.severity == 1:  # engine_pb2.INFO
            self.news.append(request.message)
        if request.severity == 2:  # engine_pb2.WARNING
            self.warnings.append(request.message)
        if request.severity == 3:
            raise AssertionError(f"Pulumi logged an error: {request.message}")


def arguments(**values: Any) -> GlusterClusterArgs:
    return GlusterClusterArgs(**{"project": PROJECT, "zone": ZONE, "image": IMAGE, **values})


def run(
    program: Callable[[], object], config: Mapping[str, str] | None = None, *, preview: bool = False
) -> Recording:
    """Records the requests of `program`. `config` has qualified keys and strings, as from the engine."""
    monitor, engine = _Monitor(), _Engine()
    outputs: dict[str, Any] = {}
    with _event_loops():
        mocks.set_mocks(monitor.mocks, project="gluster-stack", stack="dev", monitor=monitor, preview=preview)
        pulumi.runtime.settings.SETTINGS.engine = engine
        pulumi.runtime.set_all_config(dict(config or {}))
        refusal = ""
        try:
            _run_to_its_end(program, outputs)
        except pulumi.RunError as error:
            refusal = str(error)
        finally:
            pulumi.runtime.set_all_config({})
    return Recording(monitor.requests, tuple(engine.warnings), outputs, refusal, tuple(engine.news))


@contextmanager
def _event_loops() -> Iterator[None]:
    """Provides event loops for this thread and the request handlers. Pulumi would leave its own open."""
    loops = [asyncio.new_event_loop()]

    def equip() -> None:
        loops.append(asyncio.new_event_loop())
        asyncio.set_event_loop(loops[-1])

    executor = ThreadPoolExecutor(max_workers=8, initializer=equip)
    loops[0].set_default_executor(executor)
    asyncio.set_event_loop(loops[0])
    try:
        yield
    finally:
        executor.shutdown()
        for loop in loops:
            _end(loop)
        asyncio.set_event_loop(None)


def _end(loop: asyncio.AbstractEventLoop) -> None:
    """Cancels the tasks of an aborted program, which Python would otherwise warn about in a later test."""
    tasks = asyncio.all_tasks(loop)
    for task in tasks:
        task.cancel()
    if tasks:
        loop.run_until_complete(asyncio.wait(tasks))
    loop.close()


def _run_to_its_end(program: Callable[[], object], outputs: dict[str, Any]) -> None:
    @pulumi.runtime.test  # type: ignore[untyped-decorator]
    def wrapped() -> Any:
        stack = pulumi.runtime.get_root_resource()
        assert isinstance(stack, Stack)
        stack.outputs.clear()
        program()
        return pulumi.Output.all(**stack.outputs).apply(outputs.update)

    wrapped()


def record(**values: Any) -> Recording:
    """Records the component with an explicit provider. Fails if it rejects the arguments."""

    def program() -> None:
        provider = kubernetes_provider("kubernetes")
        GlusterCluster("gluster", arguments(**values), pulumi.ResourceOptions(providers=[provider]))

    recording = run(program)
    assert not recording.refusal, recording.refusal
    assert recording.requests, "nothing was recorded"
    return recording


def record_main(config: Mapping[str, str], *, preview: bool = False) -> Recording:
    """Records all of `__main__.py`. `config` has qualified keys and strings, as from the engine."""

    def program() -> None:
        handler = signal.getsignal(signal.SIGINT)
        try:
            runpy.run_path(str(ROOT / "__main__.py"), run_name="__main__")
        finally:
            signal.signal(signal.SIGINT, handler)

    return run(program, config, preview=preview)


def settings(**config: Any) -> dict[str, str]:
    """Returns these settings and the required ones, as qualified keys and strings."""
    texts = {"gcp:project": PROJECT, "gcp:zone": ZONE, "gluster-stack:image": IMAGE}
    for key, value in config.items():
        texts[f"gluster-stack:{key}"] = value if isinstance(value, str) else json.dumps(value)
    return texts
