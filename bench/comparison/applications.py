"""Measures a PHP site, `npm install` and two epochs over a data set (`make bench`, `applications`)."""

from __future__ import annotations

import json
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from bench.comparison import application_steps as steps
from bench.comparison import peers, source_tree, tables, turns
from bench.comparison.systems import MOOSEFS, OURS, RELEASED
from lab.tools import apt
from lab.trees import work_folder

PACKAGES: Final = {"php-cli": ("php",), "npm": ("npm",)}
SYSTEMS: Final = (OURS, RELEASED, MOOSEFS)
SIZES: Final = (100, 1000)
ROUNDS: Final = 3
FILES_A_PACKAGE: Final = 10
INDEX: Final = """<?php
$folder = __DIR__ . '/page' . (int) $_GET['page'];
$classes = 0;
file_exists(__DIR__ . '/maintenance') and exit;
foreach (json_decode(file_get_contents("$folder/classes.json")) as $name) {
    if (file_exists("$folder/$name")) $classes += (bool) require "$folder/$name";
}
echo "$classes classes";
"""
"""Like a framework, it looks for a file that is not there, reads a setting, and autoloads classes."""


def report(
    say: peers.Say, sizes: Sequence[int] = SIZES, rounds: int = ROUNDS, systems: Sequence[str] = SYSTEMS
) -> None:
    """Each size is a multiple of `FILES_A_PAGE`. Raises LabError."""
    apt.ensure(turns.progress, PACKAGES)
    rows = []
    with peers.started({name: peers.SYSTEMS[name] for name in systems}, say) as started:
        others = [name for name in started if name != OURS]
        for files in sizes:
            players = {name: turns.Player(one.mounts, steps.STEPS) for name, one in started.items()}
            with work_folder() as source:
                make(source, files)
                load = turns.Load(turns.Size(files, 0, 0, rounds), source, [*steps.STEPS], steps.__file__)
                turns.play(load, [*players.values()], steps.STAGES)
            for row in steps.ROWS:
                rates = {name: player.medians()[row] for name, player in players.items()}
                ratios = (f"{rates[OURS] / rates[name]:.2f}" for name in others)
                rows.append([row, f"{files:,}", *(f"{rate:,.0f}" for rate in rates.values()), *ratios])
    say(
        f"Three copies, median of {rounds} rounds. The two nodes are two clients on one kernel. PHP has its"
        " OPcache, and a warm-up of two requests for each page. npm's time includes its start.\n"
    )
    say(tables.markdown(["a second", "files", *started, *(f"{OURS} : {name}" for name in others)], rows))


def make(source: Path, files: int) -> None:
    """Writes a `site` of that many classes, and a `project` whose local packages have that many files."""
    texts = [text.replace("\n", " ") for text in source_tree.contents(files).values()]
    _write(source / "site", {"index.php": INDEX})
    for page, first in enumerate(range(0, files, steps.FILES_A_PAGE)):
        numbers = range(first, first + steps.FILES_A_PAGE)
        classes = {f"C{n}.php": f"<?php class C{n} {{ const TEXT = '{texts[n]}'; }}" for n in numbers}
        _write(source / f"site/page{page}", {**classes, "classes.json": json.dumps([*classes])})
    packages = {}
    for first in range(0, files, FILES_A_PACKAGE):
        name, numbers = f"package{first}", range(first + 1, first + FILES_A_PACKAGE)
        modules = {f"lib/{n}.js": f"exports.text = '{texts[n]}';" for n in numbers}
        _write(source / name, {**modules, "package.json": json.dumps({"name": name, "version": "1.0.0"})})
        with tarfile.open(source / f"{name}.tgz", "w:gz") as archive:
            archive.add(source / name, "package")
        packages[name] = f"file:{source}/{name}.tgz"
    _write(source / "project", {"package.json": json.dumps({"dependencies": packages})})


def _write(folder: Path, texts: Mapping[str, str]) -> None:
    for name, text in texts.items():
        (path := folder / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
