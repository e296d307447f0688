"""Runs the commands and their Jobs in turns, answers their calls, and interrupts them."""

import itertools
import signal
import sys
from dataclasses import dataclass, field
from functools import partial
from types import SimpleNamespace
from typing import NamedTuple

from gluster_sidecar.contract import BACKUP, CONTROLLER
from gluster_sidecar.contract.changes import LOCK_LABEL

from . import clock, sandbox
from .api_server import allows, key_of
from .controller import Controller
from .jobs import Job
from .manifests import STORAGE
from .process import Process
from .storage import BRICK, VOLUME, Storage


class Mishap(NamedTuple):
    kind: str
    """`kill`, `pause`, `ctrl-c`, or `close` for a closed laptop. The last two always hit the command."""
    victim: str
    """`command`, or `job` for all that the command runs in pods."""
    step: int
    """It comes before this step of the victim. A step changes a file or an object, or asks a question."""


@dataclass(eq=False)
class Command:
    words: list[str]
    answer: str | None = None
    """To each question; None without a terminal."""
    mishap: Mishap | None = None
    processes: list[Process] = field(default_factory=list)
    """Its own is the first."""
    questions: list[str] = field(default_factory=list)
    steps: int = 0
    interrupted_at: str = ""
    operation: Job | None = None
    """The last Job that it has created with the lock's label."""

    @property
    def code(self):
        """After a closed laptop, it is that of the operation."""
        if self.interrupted_at and self.mishap.kind == "close" and self.operation.process:
            return self.operation.process.code
        return self.processes[0].code

    @property
    def output(self):
        return self.processes[0].output

    @property
    def has_ended(self):
        return all(process.code is not None for process in self.processes)


class Cluster:
    def __init__(self, api, reports, after_turn):
        """`after_turn` gets the command that has just worked, or None after a round of the controller."""
        self.api, self.storage, self._after_turn = api, Storage(api, reports), after_turn
        self.controller = Controller(api)
        self.paused, self._rights = [], reports["rights"]
        self._owners, self._jobs, self._executed = {}, {}, []
        self._seeds = itertools.count(len(api.all("jobs")) * 1000)

    @property
    def running(self):
        return [process for process in self._owners if process.code is None]

    def spawn(self, command, arguments, prepare, stdin=""):
        process = Process(arguments, next(self._seeds), prepare, stdin)
        self._owners[process] = command
        command.processes.append(process)
        return process

    def start(self, command):
        def prepare():
            sys.stdin = SimpleNamespace(isatty=lambda: command.answer is not None)

        self.storage.reconcile()
        self.spawn(command, ["gluster_sidecar.cli", *command.words, "-n", STORAGE], prepare)

    def run(self, patience):
        """Returns when all has ended or is paused, or after that many seconds of waiting."""
        began = clock.skipped()
        while True:
            self._reconcile()
            active = [process for process in self.running if process not in self.paused]
            if awake := [process for process in active if process.wakes_at <= clock.skipped()]:
                self._give_turn(awake[-1])
            elif (waited := clock.skipped() - began) < patience and not all(map(self._is_held, active)):
                self.tick(max(0.5, waited / 8))
            else:
                return

    def tick(self, seconds):
        clock.skip(seconds)
        self._reconcile()
        if self.controller:
            self.controller.round()
            self._after_turn(None)

    def kill_jobs(self):
        for job in self._jobs.values():
            if job.process:
                job.process.kill()

    def _is_held(self, process):
        return any(other in self.paused and other.code is None for other in self._owners[process].processes)

    def _reconcile(self):
        self.storage.reconcile()
        if not self.storage.admits():
            self.controller = None
        elif not self.controller:
            self.controller = Controller(self.api)
        for job in self._jobs.values():
            job.reconcile()

    def _give_turn(self, process):
        command = self._owners[process]
        while process.code is None and process.wakes_at <= clock.skipped():
            if self._interrupts(command, process):
                break
            process.answer(self._refusal(process) or self._reply(command, process.call))
        if process is not command.processes[0]:
            self._after_turn(command)

    def _interrupts(self, command, process):
        mishap, (kind, *details) = command.mishap, process.call
        is_step = kind in ("file", "exec", "question") or (kind == "request" and details[0] != "GET")
        if not (mishap and is_step and (process is command.processes[0]) == (mishap.victim == "command")):
            return False
        if mishap.kind == "close" and not command.operation:
            return False
        command.steps += 1
        if command.steps != mishap.step:
            return False
        command.interrupted_at = " ".join(map(str, process.call[:3]))[:160]
        if mishap.kind == "pause":
            self.paused.append(process)
        elif mishap.kind == "kill":
            process.kill()
        elif mishap.kind == "close":
            command.processes[0].kill()
        elif command.code is None:
            clock.skip(1)  # the shortest deadline of a Job
            command.processes[0].answer(signal.SIGINT)
            self._give_turn(command.processes[0])
        return True

    def _refusal(self, process):
        """Applies the stack's roles to a Job's request, but not their limits to names."""
        account = next((job.account for job in self._jobs.values() if job.process is process), None)
        is_limited = account and process.call[0] == "request"
        if is_limited and not allows(*self._rights[account], STORAGE, *process.call[1:3]):
            assert account == BACKUP, f"{account} may not {process.call[1:3]}"  # that one expects refusals
            return 403, "Forbidden"
        return None

    def _reply(self, command, call):
        match call:
            case "request", method, path, query, body:
                status, answer = self.api.request(method, path, query, body)
                if status == 201 and path.endswith("/jobs"):
                    job = Job(self, command, *key_of(answer), clock.skipped())
                    self._jobs[job.pod] = job
                    if LOCK_LABEL in answer["metadata"]["labels"] and not answer["spec"].get("suspend"):
                        command.operation = job
                return status, answer
            case "log", pod:
                process = self._jobs[pod].process
                return (process.output, process.code is not None) if process else ("", True)
            case "question", prompt:
                command.questions.append(prompt)
                return command.answer
            case "exec", pod, arguments, stdin:
                self._executed.append(self._execute(command, pod, arguments, stdin))
                return len(self._executed) - 1
            case "output", number:
                return None if self._executed[number].code is None else self._executed[number].output
        return None

    def _execute(self, command, pod, arguments, stdin):
        if pod == CONTROLLER:
            output = self.controller.call(*arguments[1:]) if self.controller else '{"error": "no volume"}'
            return SimpleNamespace(code=0, output=output)
        prepare = partial(sandbox.enter_container, pod, [(VOLUME, BRICK, False)])
        return self.spawn(command, arguments, prepare, stdin or "")
