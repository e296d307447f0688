"""Builds the harnesses with libFuzzer, AddressSanitizer and UndefinedBehaviorSanitizer, and runs them."""

import shutil
import subprocess
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from lab import rootfs
from lab.glusterfs import builder, series, sources
from lab.run import run
from lab.tools import cache
from lab.trees import work_folder

HERE = Path(__file__).parent


@dataclass(frozen=True)
class Fuzzers:
    toolchain: Path
    place: Path

    def run(self, harness, inputs, folder, *options):
        """Starts from the inputs, and returns libFuzzer's output. A failing input is left in `folder/out`."""
        command = builder.command(self.toolchain, self.place / "objects", folder, HERE / "run-fuzzer")
        for name, content in inputs.items():
            (folder / "objects" / name).write_bytes(content)
        return _run_logged([*command, harness, *options], folder / "out/fuzzer.log")


@contextmanager
def built():
    """Compiles what has changed. A second run waits until this one ends."""
    toolchain = builder.toolchain(print, (HERE / "tools.Dockerfile").read_text())
    script = HERE / "build-fuzzers"
    place = cache.hold(cache.obtain(cache.folder("fuzzers", toolchain.name, script), lambda _: None))
    with cache.locked(place):
        _update_source(toolchain / "src", place / "source")
        command = builder.command(toolchain, place / "source", place, script)
        (library,) = rootfs.image().glob("usr/lib/*/libglusterfs.so.0")
        shutil.copy(library, place / "objects")
        _run_logged(command, place / "build.log")
        yield Fuzzers(toolchain, place)


def _update_source(stock, source):
    """Files that are unchanged keep their times, so make leaves their objects alone."""
    with work_folder(cache.root()) as work:
        fresh = work / "source"
        run(["cp", "-a", str(stock), str(fresh)])
        shutil.copytree(sources.SOURCES, fresh, dirs_exist_ok=True)
        shutil.copytree(HERE / "harnesses", fresh / "harnesses")
        for patch in series.read():
            run(["git", "-C", str(fresh), "--git-dir=none", "apply", str(series.PATCHES / patch.name)])
        for file in [*fresh.rglob("*.[ch]"), fresh / "harnesses/Makefile"]:
            previous = source / file.relative_to(fresh)
            if previous.exists() and previous.read_bytes() == file.read_bytes():
                shutil.copystat(previous, file)
            else:
                file.touch()
        if source.exists():
            source.rename(work / "previous")
        fresh.rename(source)


def _run_logged(command, log):
    with log.open("w") as output:
        status = subprocess.run(command, stdout=output, stderr=output).returncode
    text = log.read_text(errors="replace")
    report = "\n".join(line for line in text.splitlines() if "COVERED" not in line)
    assert status == 0, f"{report[-8000:]}\nSee {log}"
    return text
