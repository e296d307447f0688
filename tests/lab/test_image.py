"""What is in the image, and what must not be."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Iterator
from contextlib import closing
from email.parser import Parser
from pathlib import Path

import pytest
from gluster_sidecar import __version__

from lab import images, rootfs, tools
from lab.glusterfs import series, sources
from lab.run import run
from tests.lab.image_files import Image

SIDECAR = Path(__file__).resolve().parents[2] / "sidecar"
DOCKERFILE = (SIDECAR / "Dockerfile").read_text()
TESTED = dict(line.split() for line in (SIDECAR / "image/tested-packages.txt").read_text().splitlines())
UNWANTED = re.compile(
    # Build leftovers, compiler files, identities, and settings of the build host.
    r"var/lib/apt/lists/.+|var/cache/apt/.+|var/cache/ldconfig/.+|var/log/.+|tmp/.+|var/tmp/.+"
    r"|usr/include/.+|.+\.[ao]|.+\.la|(src|out|patches)/.*"
    r"|usr/bin/(.*-)?(gcc|g\+\+|cc|c\+\+|ld|as|make|patch|bison|flex|git|dpkg-buildpackage)"
    r"|etc/ssh/.+|var/lib/glusterd/glusterd.info|usr/share/gluster-stack/glusterd.d/glusterd.info"
    r"|etc/apt/apt.conf.d/50build|etc/apt/sources.list.d/build.list"
)


@pytest.fixture(scope="module")
def image() -> Iterator[Image]:
    with closing(Image(images.ensure(tools.ensure(print), print).archive)) as image:
        yield image


def is_elf(file):
    return not file.is_symlink() and file.is_file() and file.read_bytes()[:4] == b"\x7fELF"


def upstream(version: str) -> str:
    """Strips the Debian revision, which changes with security updates."""
    return version.rpartition("-")[0] or version


def test_the_tested_packages_are_those_that_the_dockerfile_names() -> None:
    last = re.sub("#.*", "", DOCKERFILE.rpartition("FROM ")[2])
    listed = last.partition("--no-install-recommends")[2].partition("&&")[0].replace("\\", " ").split()
    assert sorted(TESTED) == listed


def test_the_dockerfile_has_the_version_of_the_package() -> None:
    assert f"\nARG VERSION={__version__}\n" in DOCKERFILE


@pytest.mark.lab
def test_no_file_is_setuid_or_setgid(image: Image) -> None:
    assert [name for name, entry in image.files() if entry.mode & 0o6000] == []


@pytest.mark.lab
def test_nothing_is_left_of_the_build(image: Image) -> None:
    assert [name for name, _ in image.files() if UNWANTED.fullmatch(name)] == []
    if "etc/machine-id" in dict(image.entries()):
        assert image.read("etc/machine-id").strip() in (b"", b"uninitialized")


@pytest.mark.lab
def test_it_holds_no_private_key(image: Image) -> None:
    small = [name for name, entry in image.files() if entry.isfile() and entry.size < 65536]
    assert [name for name in small if re.match(rb"-----BEGIN [A-Z ]*PRIVATE KEY", image.read(name))] == []


@pytest.mark.lab
def test_every_file_is_as_its_package_has_it(image: Image) -> None:
    lists = [name for name, _ in image.files() if re.fullmatch(r"var/lib/dpkg/info/.+\.md5sums", name)]
    different = []
    for line in "".join(image.read(name).decode() for name in lists).splitlines():
        digest, _, path = line.partition("  ")
        try:
            content = image.read(path)
        except KeyError:
            continue  # manuals and translations are left out
        if hashlib.md5(content).hexdigest() != digest:
            different.append(path)
    assert different == []


@pytest.mark.lab
def test_all_of_glusterfs_is_one_build_and_finds_its_libraries():
    root = rootfs.image()
    listed = run(
        ["chroot", str(root), "dpkg-query", "--show", "--showformat", "${source:Package} ${Package}\n"]
    )
    assert [line for line in listed.splitlines() if line.startswith("glusterfs ")] == ["glusterfs glusterfs"]
    names = (root / "var/lib/dpkg/info/glusterfs.list").read_text().splitlines()
    files = {name: Path(f"{root}{name}") for name in names}
    programs = [name for name, file in files.items() if is_elf(file)]
    assert {"libglusterfs.so.0.0.1", "gluster", "glfsheal", "afr.so"} <= {
        Path(name).name for name in programs
    }
    assert [name for name in programs if b".debug_info" in files[name].read_bytes()] == []
    loader = next(root.glob("usr/lib/*/ld-linux*")).relative_to(root)
    for name in programs:
        assert "libc.so" in run(["chroot", str(root), f"/{loader}", "--list", name])


@pytest.mark.lab
def test_the_bill_of_materials_has_every_package(image: Image) -> None:
    bill = json.loads(image.read("usr/share/gluster-stack/image.cdx.json"))
    listed = {
        (c["name"], c["version"]) for c in bill["components"] if c.get("purl", "").startswith("pkg:deb/")
    }
    records = [Parser().parsestr(text) for text in image.read("var/lib/dpkg/status").decode().split("\n\n")]
    installed = {(r["Package"], r["Version"]) for r in records if r["Status"] == "install ok installed"}
    assert len(installed) > 100
    assert listed == installed
    (glusterfs,) = [c for c in bill["components"] if c["name"] == "glusterfs"]
    patches = [Path(patch["diff"]["url"]).name for patch in glusterfs["pedigree"]["patches"]]
    assert patches == [patch.name for patch in series.read()]
    for name in patches:
        assert image.read(f"usr/share/gluster-stack/patches/{name}")
    for name in sources.names():
        assert (
            image.read(f"usr/share/gluster-stack/glusterfs/{name}") == (sources.SOURCES / name).read_bytes()
        )


@pytest.mark.lab
@pytest.mark.thorough  # a new Debian package must not fail the tests of an unrelated change
def test_the_packages_are_of_the_versions_that_were_tested(image: Image) -> None:
    """Update tested-packages.txt when Debian has a newer version and all tests pass with it."""
    bill = json.loads(image.read("usr/share/gluster-stack/image.cdx.json"))
    built = {component["name"]: component.get("version", "") for component in bill["components"]}
    newer = {
        name: built[name] for name, tested in TESTED.items() if upstream(built[name]) != upstream(tested)
    }
    assert newer == {}, "run all tests, then write these into sidecar/image/tested-packages.txt"


@pytest.mark.lab
def test_the_labels_say_what_it_is(image: Image) -> None:
    labels = {
        key.removeprefix("org.opencontainers.image."): text for key, text in image.settings["Labels"].items()
    }
    assert labels["title"] == "gluster-stack"
    assert f"ARG VERSION={labels['version']}\n" in DOCKERFILE
    assert "Apache-2.0" in labels["licenses"]
    assert {"source", "revision", "base.name"} <= labels.keys()
