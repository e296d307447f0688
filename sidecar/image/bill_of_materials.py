"""Prints the image's bill of materials as CycloneDX: the Debian packages that dpkg lists, and the sidecar.

`python3 bill_of_materials.py VERSION PATCHES` takes the sidecar's version and the folder of the patches that
glusterfs was built with. The output has no timestamp or random number, so the same packages give
the same text.
"""

from __future__ import annotations

import json
import platform
import subprocess
import sys
from pathlib import Path
from typing import Any
from urllib.parse import quote

FIELDS = ("binary:Package", "Version", "Architecture", "source:Package", "source:Version", "db:Status-Abbrev")
PATCHED = "glusterfs"
"""The source package that the patches belong to."""


def installed() -> list[list[str]]:
    """The fields of each installed package."""
    form = "\t".join(f"${{{field}}}" for field in FIELDS) + "\n"
    said = subprocess.run(
        ["dpkg-query", "--show", "--showformat", form], check=True, stdout=subprocess.PIPE, text=True
    )
    rows = [line.split("\t") for line in said.stdout.splitlines()]
    return sorted(row for row in rows if row[-1].startswith("ii"))


def component(row: list[str], system: str, patches: list[Path]) -> dict[str, Any]:
    name, version, architecture, source, source_version, _ = row
    name = name.partition(":")[0]
    upstream = quote(f"{source}@{source_version}", safe="")
    where = f"arch={architecture}&distro={system}&upstream={upstream}"
    found: dict[str, Any] = {
        "type": "library",
        "name": name,
        "version": version,
        "purl": f"pkg:deb/debian/{quote(name, safe='')}@{quote(version, safe='')}?{where}",
    }
    if source == PATCHED:
        diffs = [{"type": "unofficial", "diff": {"url": patch.as_uri()}} for patch in patches]
        found["pedigree"] = {
            "patches": diffs,
            "notes": "Built from Debian's source, the files in /usr/share/gluster-stack/glusterfs,"
            " and these patches in this order.",
        }
    return found


def bill(version: str, patches: list[Path]) -> dict[str, Any]:
    about = platform.freedesktop_os_release()
    system = f"{about['ID']}-{about['VERSION_ID']}"
    ours = {"version": version, "licenses": [{"license": {"id": "Apache-2.0"}}]}
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": {"type": "container", "name": "gluster-stack", "version": version}},
        "components": [
            {"type": "operating-system", "name": about["ID"], "version": about["VERSION_ID"]},
            {"type": "application", "name": "gluster-sidecar", **ours},
            *(component(row, system, patches) for row in installed()),
        ],
    }


if __name__ == "__main__":
    folder = Path(sys.argv[2])
    names = [line for line in (folder / "series").read_text().splitlines() if line and line[0] != "#"]
    print(json.dumps(bill(sys.argv[1], [folder / name for name in names]), indent=1))
