"""`python3 -m gluster_sidecar.csi.hold`: the process that holds this node's mounts.

It does as little as possible. If it crashes, every pod that uses the volume on this node pauses, and loses
its locks.
"""

from __future__ import annotations

import logging
import os
import sys
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.clock_reporter import ClockReporter
from gluster_sidecar.common.kube.event_recorder import USERS_SECONDS, EventRecorder
from gluster_sidecar.common.system import logs, signals
from gluster_sidecar.common.system.threads import keep_on
from gluster_sidecar.common.tls.secrets import ClientKeys
from gluster_sidecar.common.tls.stage import Encryption
from gluster_sidecar.common.tls.watch import SecretWatch
from gluster_sidecar.contract import (
    CLIENT_CERTIFICATE,
    CLIENT_FOLDER,
    FILTER_ONLY,
    NODE_NAME_VARIABLE,
    POD_VARIABLE,
    driver_folder,
)
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.errors import ApiError, SettingsError

from . import leftovers
from .holder import mounts, pod_filter
from .holder.hosts_file import Names, watch_members
from .holder.pod_events import PodEventRecorder
from .holder.service import Holder
from .holder.stale_tables import StaleTables
from .holder.succession import Succession
from .holder.upgrade_order import InCluster, Surroundings
from .holder.zones import Zones
from .target_store import Record

log = logging.getLogger("gluster_sidecar.csi.hold")

PLACE: Final = Path(CLIENT_FOLDER)
"""Private to this container: no pod and no other holder ever sees the clients' own mounts."""
LOGS: Final = Path("/var/log/glusterfs/clients")
FIRST_NAMES_SECONDS: Final = 5
"""How long the holder waits for the API at startup before it falls back on cluster DNS."""


def main() -> int:
    logs.configure()
    stop = threading.Event()
    signals.on_stop(stop.set)
    try:
        settings, api = Settings.from_env(os.environ), Api.in_cluster(os.environ)
    except SettingsError as error:
        for problem in error.problems:
            print(f"client holder: {problem}", file=sys.stderr)
        return 2
    except ApiError as error:
        print(f"client holder: {error}", file=sys.stderr)
        return 1
    serve = pod_filter.run if FILTER_ONLY in sys.argv else run
    serve(settings, api, stop)
    return 0


def run(settings: Settings, api: Api, stop: threading.Event) -> None:
    """Runs the holder until `stop` is set."""
    changed = threading.Event()
    names, node_pods, slices = watch_members(settings, api, changed)
    secrets = SecretWatch(api, settings.namespace)
    encryption = Encryption(ClientKeys(api, settings, secrets.latest), secrets, changed.set)

    def servers() -> Sequence[str]:
        if not encryption.follow(names.stage):
            raise Refusal(Code.UNAVAILABLE, f"Secret {CLIENT_CERTIFICATE} has no certificate for this node")
        return names.servers()

    folder = Path(driver_folder(settings.namespace, settings.kubelet_folder))
    folder.mkdir(parents=True, exist_ok=True)
    record, recorder = (
        Record(folder / leftovers.RECORD),
        EventRecorder(api, os.uname().nodename, USERS_SECONDS),
    )
    pod_events = PodEventRecorder(record, recorder, slices.objects)
    # /run is an emptyDir. If a client's mount ever showed there on the node, the kubelet would empty it.
    PLACE.mkdir(exist_ok=True)
    mounts.lay_private(str(PLACE))
    near_hosts = Zones(
        api, os.environ.get(NODE_NAME_VARIABLE, ""), node_pods.objects, settings.host
    ).near_hosts
    holder = Holder(
        PLACE,
        LOGS,
        record,
        servers,
        settings.kubelet_folder,
        pod_events.remounted,
        pod_events.lost,
        near_hosts,
    )
    holder.on_subpath_gone = pod_events.subpath_gone
    holder.on_limit = pod_events.limit_reached

    def follow_volume() -> None:
        pod_events.refresh()
        with suppress(ApiError, ValueError):
            holder.follow_recovery(slices.objects())

    recorder.start()
    ClockReporter(api, settings.namespace, os.environ.get(POD_VARIABLE, "")).start(stop)
    changed.wait(FIRST_NAMES_SECONDS)
    names.refresh()
    follow_volume()
    encryption.follow(names.stage)
    keep_on("names", lambda _: _follow(names, follow_volume, encryption, changed), stop, changed.set)
    log.info("holds the mounts of %s", settings)
    around = InCluster(api, settings.namespace, os.environ.get(POD_VARIABLE, ""), node_pods.known, recorder)
    tables = StaleTables(settings.namespace)
    keep_on("stale tables", tables.run, stop)
    if hold(holder, folder, stop, around):
        tables.end()
        leftovers.after_holder(folder)


def hold(holder: Holder, folder: Path, stop: threading.Event, around: Surroundings | None = None) -> bool:
    """Serves the plugin from this pod's turn until `stop`. Returns False if another pod does by then."""
    keep_on("subpaths", holder.subpaths.run, stop)
    keep_on("traffic", holder.traffic.run, stop)
    return Succession(holder, folder, stop, around or Surroundings()).run()


def _follow(
    names: Names, follow_volume: Callable[[], None], encryption: Encryption, changed: threading.Event
) -> None:
    while True:
        changed.wait()
        changed.clear()
        follow_volume()
        try:
            names.refresh()
            encryption.follow(names.stage)
        except OSError as error:
            log.error("cannot update the hosts file: %s", error)


if __name__ == "__main__":
    sys.exit(main())
