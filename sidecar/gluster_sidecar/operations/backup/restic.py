"""Runs restic: its credentials, its messages, and its failures as one line each."""

from __future__ import annotations

import contextlib
import json
import os
import re
import selectors
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.contract.backup_settings import HIDDEN, BackupSettings
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.errors import SidecarError

Say = Callable[[str], None]

PASSWORD: Final = "RESTIC_PASSWORD"
FILES: Final = {"ca.crt": "RESTIC_CACERT", "GOOGLE_APPLICATION_CREDENTIALS": "GOOGLE_APPLICATION_CREDENTIALS"}
"""The keys of the Secret that restic takes as files, and the variables that name them."""
PATIENCE_SECONDS: Final = 120.0
"""How long a store may keep failing. restic alone would try each request for 15 minutes."""
STOP_SECONDS: Final = 10.0
PROGRESS_SECONDS: Final = 5
HEAP_SHARE: Final = 0.6
"""Of the container's memory. Go collects garbage harder as its heap nears this."""
MOST_CORES: Final = 4
"""restic keeps buffers for each: a gigabyte on a Kubernetes node with 96."""
_CONFIDENTIAL: Final = re.compile("PASSWORD|SECRET|KEY|TOKEN|SAS|PROXY")
_RETRY: Final = re.compile(r".*? returned error, retrying after \S+: (.*)")
_REFUSED_DELETION: Final = re.compile(
    r"Remove\(<(\w+)/\w+>\) (?:failed|returned error, retrying after \S+): "
    r"(.*(?i:\(40[135]\)|Error 403|denied|forbidden|unauthorized).*)"
)
"""restic exits with 0 after such a line, or keeps trying, depending on the kind of store."""
_PANIC, _INCOMPLETE, _NO_REPOSITORY, _LOCKED, _WRONG_PASSWORD = 2, 3, 10, 11, 12


class Failed(SidecarError):
    """A backup, a restore or a rehearsal has failed."""


class Crashed(Failed):
    """restic has ended with a panic of Go."""


class Unusable(Failed):
    """The repository cannot be used now, for any claim."""


class NoRepository(Unusable):
    """The store answers, and has no repository there."""


class Silent(Unusable):
    """The command has not ended in time, and the store has reported no error."""


class Locked(Unusable):
    """The repository has a lock that rules this command out."""


class DeletionRefused(Unusable):
    """The store does not let these credentials delete backups."""


def credentials(folder: Path, secret: str) -> dict[str, str]:
    """Returns restic's variables from the files of a mounted Secret. Raises Failed."""
    found = {}
    for file in sorted(folder.iterdir()):
        if file.name in FILES:
            if re.fullmatch(rb"[\w/~.-]*[/.][\w.-]+\s*", file.read_bytes()):
                raise Failed(
                    f"{file.name} in Secret {secret} must be a file's contents, not its path: see"
                    f" docs/backup.md"
                )
            found[FILES[file.name]] = str(file)
        elif re.fullmatch("[A-Z][A-Z0-9_]*|(https?|no)_proxy", file.name):
            # As restic reads a password file: `echo` and editors add a line end.
            found[file.name.upper()] = os.fsdecode(file.read_bytes()).removeprefix("\ufeff").strip()
    if not found.get(PASSWORD):
        raise Failed(
            f"Secret {secret} is missing from the storage's namespace, or has no key {PASSWORD}: create it as"
            " docs/backup.md shows"
        )
    return found


@dataclass(frozen=True, slots=True)
class Restic:
    settings: BackupSettings
    variables: Mapping[str, str] = field(repr=False)
    """The environment with the credentials. They go into no command line."""
    program: Sequence[str] = ("restic",)
    patience: float = PATIENCE_SECONDS

    def run(self, *words: str, seconds: float | None = None) -> list[Any]:
        return list(self.messages(*words, seconds=seconds))

    def messages(
        self, *words: str, folder: Path | None = None, seconds: float | None = None
    ) -> Iterator[Any]:
        """Yields each line that restic prints, decoded if it is JSON. Raises Failed, but not for a backup
        that lacks files: each is a message of the type `error`."""
        limit = self.settings.rate * 10**6 // 1024
        command = [*self.program, "--json", f"--limit-upload={limit}", f"--limit-download={limit}", *words]
        pipe, environment = subprocess.PIPE, self._environment(folder)
        last, retried, give_up = "", "", None if seconds is None else time.monotonic() + seconds
        with subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, cwd=folder, env=environment
        ) as process:
            try:
                for line in _lines(process):
                    if give_up is not None and time.monotonic() > give_up:
                        raise (
                            self._unusable(retried)
                            if retried
                            else self._unusable("it does not answer", Silent)
                        )
                    if refusal := _REFUSED_DELETION.fullmatch(line):
                        raise self._refused(*refusal.groups())
                    if retry := _RETRY.fullmatch(line):
                        retried = retry[1]
                        give_up = min(give_up or float("inf"), time.monotonic() + self.patience)
                    elif "operation successful after" in line and not line.startswith("{"):
                        retried, give_up = "", give_up if seconds else None
                    elif line:
                        message = _decoded(line)
                        last = _complaint(message) or last
                        yield message
                code = process.wait()
            finally:
                _stop(process)
        if code not in (0, _INCOMPLETE):
            raise self._failure(code, last)

    def raw_lines(self, *words: str) -> Iterator[str]:
        """For names that are not UTF-8, which JSON cannot hold. Raises Failed."""
        with tempfile.TemporaryFile() as output:
            ended = subprocess.run(
                [*self.program, "--quiet", *words],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.PIPE,
                env=self._environment(None),
                errors="replace",
            )
            if ended.returncode:
                raise self._failure(ended.returncode, ended.stderr[-300:])
            output.seek(0)
            yield from map(os.fsdecode, output)

    def hide(self, text: str) -> str:
        """Returns the text on one line, without the credentials that a store's answer may repeat."""
        for name, value in self.variables.items():
            if value and _CONFIDENTIAL.search(name):
                text = re.sub(rf"(?<![A-Za-z0-9]){re.escape(value)}(?![A-Za-z0-9])", HIDDEN, text)
        return " ".join(text.split())

    def _environment(self, folder: Path | None) -> dict[str, str]:
        return {
            "GOMAXPROCS": str(min(MOST_CORES, os.cpu_count() or 1)),
            **self.variables,
            "RESTIC_REPOSITORY": self.settings.repository,
            "RESTIC_PROGRESS_FPS": str(1 / PROGRESS_SECONDS),
            # Each mount has another device number, which would store all folders again.
            "RESTIC_FEATURES": "device-id-for-hardlinks",
            "GOMEMLIMIT": str(int(HEAP_SHARE * int(quantity(self.settings.memory) or 0))),
            "TZ": "UTC",
            **({"PWD": str(folder)} if folder else {}),
        }

    def _failure(self, code: int, said: str) -> Failed:
        where, secret = self.settings.repository, self.settings.secret
        if code == _NO_REPOSITORY:
            return NoRepository(
                f"there is no repository at {where}: check backup.repository, or create it with"
                " `kubectl gluster backup now`"
            )
        if code == _LOCKED:
            return Locked(self.hide(said.partition("\n")[0]))
        if code == _WRONG_PASSWORD:
            return Unusable(
                f"{PASSWORD} in Secret {secret} does not open the repository {where}: put the password there"
                " with which it was created"
            )
        if code == _PANIC:
            return Crashed(f"restic has crashed: {self.hide(said)[:500]}")
        if code < 0:
            memory = f"raise backup.memory, which is {self.settings.memory}"
            return Failed(f"restic was killed by signal {-code}; if it ran out of memory, {memory}")
        if re.search("unable to open (config|repo)|create repository|unable to create lock", said):
            return self._unusable(said.partition("\nIs there a repository")[0])
        return Failed(f"restic has failed: {self.hide(said)[:500]}")

    def _refused(self, file_type: str, answer: str) -> Unusable:
        refuses, why = f"the repository {self.settings.repository} refuses", self.hide(answer)[:200]
        allow = f"allow the keys in Secret {self.settings.secret} to delete"
        if file_type == "lock":
            return Unusable(
                f"{refuses} to delete locks ({why}): {allow} below locks/, even if it is append-only"
            )
        return DeletionRefused(
            f"{refuses} deletions ({why}): if it is append-only, run `pulumi config set --path"
            f" backup.appendOnly true` and `pulumi up`; otherwise {allow}"
        )

    def _unusable(self, why: str, error: type[Unusable] = Unusable) -> Unusable:
        return error(
            f"the repository {self.settings.repository} cannot be used: {self.hide(why)[:300].rstrip('.')};"
            f" check its address, that the bucket exists and has room, and the keys in Secret"
            f" {self.settings.secret}"
        )


def kind(message: Any) -> str:
    """Returns the type of a message; empty for plain text."""
    return str(message.get("message_type", "")) if isinstance(message, dict) else ""


def _decoded(line: str) -> Any:
    with contextlib.suppress(ValueError):
        return json.loads(line) if line[0] in "{[" else line
    return line


def _complaint(message: Any) -> str:
    if kind(message) == "exit_error":
        return str(message["message"]).removeprefix("Fatal: ")
    return message if isinstance(message, str) else ""


def _lines(process: subprocess.Popen[bytes]) -> Iterator[str]:
    """Yields the lines of both outputs until they end, and an empty one for each second of silence."""
    with selectors.DefaultSelector() as pipes:
        for pipe in (process.stdout, process.stderr):
            assert pipe
            pipes.register(pipe, selectors.EVENT_READ, bytearray())
        while pipes.get_map():
            if not (ready := pipes.select(1)):
                yield ""
            for key, _ in ready:
                if not (chunk := os.read(key.fd, 1 << 16)):
                    pipes.unregister(key.fileobj)
                key.data.extend(chunk)
                if not chunk or b"\n" in chunk:
                    *lines, key.data[:] = (key.data if chunk else key.data + b"\n").split(b"\n")
                    yield from (line.decode(errors="replace").strip() for line in lines)


def _stop(process: subprocess.Popen[bytes]) -> None:
    """Gives restic the time to remove its lock."""
    process.terminate()
    try:
        process.communicate(timeout=STOP_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
