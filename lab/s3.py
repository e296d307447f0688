"""A real S3 server, for tests and benchmarks of backups."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.run import ok, run
from lab.tools import seaweedfs
from lab.trees import OWN_MOUNTS
from lab.waiting import wait_for

PORT: Final = 8333
BUCKET: Final = "backups"
KEYS: Final = {"AWS_ACCESS_KEY_ID": "lab-access-key", "AWS_SECRET_ACCESS_KEY": "lab-secret-key"}
"""They may use the bucket, and create no other."""
_OWN_TMP: Final = 'exec 3< "$0" && mount --bind "$1" /tmp && shift && exec /proc/self/fd/3 "$@"'
"""Its parts talk through sockets with fixed names in /tmp, which two servers would share."""


@dataclass(frozen=True)
class Server:
    address: str
    enter: Sequence[str]
    """Runs a command in its network."""
    process: subprocess.Popen[bytes]

    def repository(self, path: str, bucket: str = BUCKET) -> str:
        return f"s3:http://{self.address}:{PORT}/{bucket}/{path}"

    def shell(self, command: str) -> str:
        """Runs a command of SeaweedFS's administration. Raises LabError."""
        words = [*self.enter, str(seaweedfs.weed()), "shell", f"-master={self.address}:9333"]
        return run(words, stdin=f"{command}\n")


@contextmanager
def running(folder: Path, netns: str, address: str) -> Iterator[Server]:
    """Runs SeaweedFS on that address of a network namespace, with its data in `folder`. Raises LabError."""
    folder.mkdir(exist_ok=True)
    keys = {"accessKey": KEYS["AWS_ACCESS_KEY_ID"], "secretKey": KEYS["AWS_SECRET_ACCESS_KEY"]}
    user = {"name": "backup", "credentials": [keys], "actions": ["Read", "Write", "List"]}
    (folder / "users.json").write_text(json.dumps({"identities": [user]}))
    enter, log = ("nsenter", f"--net=/run/netns/{netns}"), folder / "log"
    command = (
        *(*OWN_MOUNTS, "sh", "-c", _OWN_TMP, str(seaweedfs.weed()), str(folder)),
        *("server", f"-ip={address}", "-dir=/tmp", "-volume.max=50"),
        "-volume.port=8090",  # local-path's provisioner has the default
        # Without `peers=none`, a single master waits for an election.
        *("-master.peers=none", "-master.telemetry=false", "-master.volumeSizeLimitMB=1024"),
        *("-s3", f"-s3.port={PORT}", "-s3.config=/tmp/users.json"),
    )
    with (
        log.open("ab") as output,
        subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *enter, *command],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
        ) as process,
    ):
        try:
            server = Server(address, enter, process)
            wait_for("the S3 server answers", lambda: _answers(server), 120, lambda: log.read_text()[-300:])
            server.shell(f"s3.bucket.create -name {BUCKET}")
            yield server
        finally:
            process.kill()


def _answers(server: Server) -> bool:
    if server.process.poll() is not None:
        raise LabError(f"the S3 server has ended with status {server.process.returncode}")
    return ok([*server.enter, "bash", "-c", f"echo > /dev/tcp/{server.address}/{PORT}"])
