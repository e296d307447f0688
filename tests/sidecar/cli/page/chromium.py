"""A real Chromium, driven by the DevTools protocol through a pipe. It needs no package but the browser."""

from __future__ import annotations

import json
import os
import select
import shutil
import subprocess
from base64 import b64decode
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from lab.waiting import wait_for

PROGRAM = os.environ.get("CHROMIUM") or shutil.which("chromium") or ""
"""The browser's path, or empty if none is installed."""
SWITCHES = (
    *("--headless", "--no-sandbox", "--disable-gpu", "--disable-breakpad", "--no-first-run"),
    "--remote-debugging-pipe",
)
ANSWER_SECONDS = 60


@dataclass
class Chromium:
    """One window."""

    profile: Path
    said: list[str] = field(default_factory=list)
    """The log of the last page: errors and blocked addresses."""
    _heard: bytes = b""
    _count: int = 0
    _session: str = ""

    def __enter__(self) -> Chromium:
        # Chromium reads from file descriptor 3 and writes to 4.
        script = 'exec "$0" "$@" 3<&0 4>&1 </dev/null >/dev/null'
        command = ("sh", "-c", script, PROGRAM, *SWITCHES, f"--user-data-dir={self.profile}")
        pipe, null = subprocess.PIPE, subprocess.DEVNULL
        self._process = subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=null)
        target = self.ask("Target.createTarget", url="about:blank")["targetId"]
        self._session = self.ask("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Log"):
            self.ask(f"{domain}.enable")
        self.ask("Emulation.setScrollbarsHidden", hidden=True)
        return self

    def __exit__(self, *_: object) -> None:
        self._session = ""
        if self._process.poll() is None:
            self.ask("Browser.close")
        self._process.wait(ANSWER_SECONDS)
        for pipe in (self._process.stdin, self._process.stdout):
            assert pipe
            pipe.close()

    def ask(self, method: str, **values: Any) -> dict[str, Any]:
        self._count += 1
        message = {"id": self._count, "method": method, "params": values}
        if self._session:
            message["sessionId"] = self._session
        assert self._process.stdin
        self._process.stdin.write(json.dumps(message).encode() + b"\0")
        self._process.stdin.flush()
        while (heard := self._hear()).get("id") != self._count:
            pass
        if "error" in heard:
            raise RuntimeError(f"{method}: {heard['error']}")
        answer: dict[str, Any] = heard["result"]
        return answer

    def _hear(self) -> dict[str, Any]:
        assert self._process.stdout
        while b"\0" not in self._heard:
            ready, _, _ = select.select([self._process.stdout], [], [], ANSWER_SECONDS)
            text = os.read(self._process.stdout.fileno(), 1 << 20) if ready else b""
            if not text:
                self._process.kill()
                raise RuntimeError("Chromium does not answer")
            self._heard += text
        message, _, self._heard = self._heard.partition(b"\0")
        heard: dict[str, Any] = json.loads(message)
        if heard.get("method") in ("Log.entryAdded", "Runtime.exceptionThrown"):
            self.said.append(json.dumps(heard["params"]))
        return heard

    def open(self, address: str, width: int, height: int = 900, *, scheme: str = "light") -> None:
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600}
        self.ask("Emulation.setDeviceMetricsOverride", **size)
        self.ask("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        self.ask("Page.navigate", url="about:blank")  # the previous page's server may be gone
        self.said.clear()
        self.ask("Page.navigate", url=address)
        wait_for("it is loaded", lambda: self.run("document.readyState") == "complete", ANSWER_SECONDS)

    def run(self, script: str) -> Any:
        """Returns the value of the script's last expression."""
        answer = self.ask("Runtime.evaluate", expression=script, returnByValue=True)
        if "exceptionDetails" in answer:
            raise RuntimeError(json.dumps(answer["exceptionDetails"]))
        return answer["result"].get("value")

    def press(self, key: str, code: int) -> None:
        for kind in ("keyDown", "keyUp"):
            self.ask("Input.dispatchKeyEvent", type=kind, key=key, code=key, windowsVirtualKeyCode=code)

    def picture(self, file: Path) -> None:
        """Saves a screenshot of the whole page."""
        size = self.ask("Page.getLayoutMetrics")["cssContentSize"]
        clip = {"x": 0, "y": 0, "width": size["width"], "height": size["height"], "scale": 1}
        answer = self.ask("Page.captureScreenshot", format="png", clip=clip, captureBeyondViewport=True)
        file.write_bytes(b64decode(answer["data"]))
