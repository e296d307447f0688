"""`python3 -m gluster_sidecar.csi.controller`: provisions claims.

Its probe says "ready" only while it leads. Kubernetes' sidecars wait for that before they start, so they need
no elections of their own.
"""

from __future__ import annotations

import argparse
import os
import sys
import threading
from functools import partial
from pathlib import Path
from typing import Final

from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.system import exposition, logs, signals
from gluster_sidecar.common.system.http_server import serve_text
from gluster_sidecar.contract import CONTROLLER_PORT, claims, driver_name
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.csi import grpc_server, rpc, withdrawals
from gluster_sidecar.csi.messages import Identity
from gluster_sidecar.errors import ApiError, SettingsError

from . import operator, report
from .leader import Leader, Options
from .loans import Loans
from .service import Controller

WORKERS: Final = 48
"""More than the sidecars' threads together, so that calls that wait for copies delay no others."""
STOP_SECONDS: Final = 2


def main() -> int:
    logs.configure()
    parser = argparse.ArgumentParser(prog="csi controller")
    parser.add_argument("--storage-class", required=True)
    for number in ("--trash-days", "--overcommit-percent", "--copy-rate"):
        parser.add_argument(number, type=int, required=True)
    parser.add_argument("--evict", action="store_true")
    options = Options(**vars(parser.parse_args()))
    stop = threading.Event()
    signals.on_stop(stop.set)
    try:
        namespace, api = Settings.from_env(os.environ).namespace, Api.in_cluster(os.environ)
    except (SettingsError, ApiError) as error:
        print(f"csi controller: {error}", file=sys.stderr)
        return 2
    leader = Leader(api, namespace, os.uname().nodename, Path(claims.MOUNT_POINT), options)
    services = {
        grpc_server.IDENTITY: Identity(driver_name(namespace), leader.leadership.is_ready).methods(),
        grpc_server.CONTROLLER: Controller(
            leader.provisioner,
            leader.may_answer,
            leader.is_ephemeral,
            Loans(api, driver_name(namespace)).resolve,
            partial(withdrawals.require_consent, api),
            leader.is_wanted,
            leader.refusals,
        ).methods(),
    }
    server = grpc_server.server(Path(claims.CSI_SOCKET), services, WORKERS)
    operators = rpc.Server(operator.SOCKET, leader.operator_methods())
    threading.Thread(target=operators.serve_forever, name="operators", daemon=True).start()
    serve_text(CONTROLLER_PORT, partial(_answer, leader), look_seconds=0.5)
    leader.run(stop)
    server.stop(STOP_SECONDS).wait(STOP_SECONDS)
    leader.leadership.resign()
    return 0


def _answer(leader: Leader, path: str) -> tuple[int, str]:
    if path == "/metrics":
        found = leader.report if leader.leadership.is_ready() else None
        of_claims = {**report.samples(found), **leader.scheduler.samples} if found else {}
        return 200, exposition.text({**of_claims, **leader.traffic.samples})
    return (200, "ok\n") if path == "/healthz" else (404, "known: /healthz /metrics\n")


if __name__ == "__main__":
    # A copy or a removal may be under way. The next leader takes it up, so nothing waits for its threads.
    os._exit(main())
