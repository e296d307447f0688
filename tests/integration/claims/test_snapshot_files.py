"""The Job of `kubectl gluster file restore`, in the product's image and on the mounts that its pod gets."""

import os
import shutil

import pytest
from gluster_sidecar.cli.commands.file.restoring import ROOTS_CAPABILITIES
from gluster_sidecar.contract.file_versions import names_in
from gluster_sidecar.operations.file_restore.order import CLAIM_FOLDER, COMMAND, SNAPSHOT_FOLDER, FileOrder
from gluster_sidecar.operations.file_restore.site import REPLACED_PREFIX
from gluster_sidecar.operations.orders import Terms, argument

from tests.integration.claims.series import Series, save, with_links
from tests.integration.default_stack import default_stack

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
APP = 1000


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("files")) as rig:
        yield rig


def restore(series, snapshot, user, path, **how):
    order, client = FileOrder("shop/files", "monday", names_in(path), **how), series.rig.a
    mounts = (
        f"cd /; mkdir -p {SNAPSHOT_FOLDER} {CLAIM_FOLDER}; mount --bind {series.pvc.point} {CLAIM_FOLDER};"
        f" mount -o bind,ro {client.show(snapshot.id)} {SNAPSHOT_FOLDER}; mount -t tmpfs tmpfs /tmp"
    )
    capabilities = "".join(f",+{one.lower()}" for one in ROOTS_CAPABILITIES if not user)
    as_pod = (f"--reuid={user}", f"--regid={user}", "--clear-groups", f"--bounding-set=-all{capabilities}")
    job = ("setpriv", *as_pod, *COMMAND, argument(order), argument(Terms()))
    client.run("unshare", "--mount", "sh", "-ec", f'{mounts}; exec "$@" >&2', "sh", *job)


@pytest.mark.parametrize("user", [0, APP])
def test_a_folder_comes_back_from_a_snapshot_that_shares_its_files(rig, user):
    series = Series(rig)
    (folder := series.files / "reports/2026").mkdir(parents=True)
    for name, size in {"small": 100, "large": 3 << 20, "linked": 5000}.items():
        save(folder / name, os.urandom(size))
    os.link(folder / "linked", folder / "linked-too")
    (folder / "link").symlink_to("small")
    os.setxattr(folder / "small", "user.colour", b"blue")
    for path in (series.files, *series.files.rglob("*")):
        os.chown(path, APP, APP, follow_symlinks=False)
    series.take()
    snapshot, expected = series.take(), with_links(folder)
    shutil.rmtree(folder.parent)
    restore(series, snapshot, user, "reports/2026")
    assert (with_links(series.pvc.b / "reports/2026"), os.listdir(series.files)) == (expected, ["reports"])

    save(folder / "small", b"changed")
    restore(series, snapshot, user, "reports/2026/small", overwrite=True)
    (replaced,) = folder.glob(f"{REPLACED_PREFIX}*/data/small")
    assert replaced.read_bytes().startswith(b"changed")
    shutil.rmtree(replaced.parents[1])
    assert (with_links(folder) | {".": None}) == (expected | {".": None})
    series.check()
