"""A machine of the lab on Debian 12's Linux with only cgroup v2, whatever the host has."""

import json
import shutil
from pathlib import Path

import pytest

from lab import images, rootfs, stock, supply
from lab.paths import CHECKOUT
from lab.run import run
from tests.integration.machines import Machines
from tests.integration.old_kernel import guests

pytestmark = [pytest.mark.lab, pytest.mark.thorough, guests.needs_amd64]
GUEST = guests.GUESTS[0]
PACKAGES = "containerd,dbus-daemon,iproute2,kmod,runc"
MODULES = ("drivers/block/loop", "drivers/net/veth", "fs/overlayfs", "net/802", "net/bridge", "net/llc")
FILTER_MODULES = ("lib/libcrc32c", "net/netfilter")
AS_UNDER_SYSTEMD = """
depmod; mount --make-rshared /; touch /etc/resolv.conf
mount -t cgroup2 -o nsdelegate,memory_recursiveprot cgroup2 /sys/fs/cgroup
cd /sys/fs/cgroup; echo +memory +pids >cgroup.subtree_control
mkdir user.slice; echo $$ >user.slice/cgroup.procs
"""


def copy_lab(target):
    ready = supply.ensure(print)
    shutil.copytree(CHECKOUT / "lab", target / "lab")
    script = Path(__file__).with_name("guest_lab.py")
    for file in (script, ready.kube, ready.kube.with_name("kubelet"), ready.logind):
        shutil.copy(file, target)
    images.fill(target / "template", {images.PAUSE: ready.image_archive.with_name("pause.tar")})


def test_a_machine_runs_a_pod_with_limits_before_and_after_a_reboot(tmp_path):
    copy_lab(tmp_path / "layer/opt")
    runtime = stock.extracted("guest-runtime", PACKAGES)
    pool = Machines(tmp_path, Path(f"{tmp_path}/layer:{rootfs.image()}:{runtime}"))
    script = f"{AS_UNDER_SYSTEMD} python3 /opt/guest_lab.py 2>&1 || tail -n 30 /opt/state/logs/*"
    try:
        pool.start_network()
        guests.boot(pool, [GUEST], (*MODULES, *FILTER_MODULES))
        output = run([*pool.enter(GUEST), "sh", "-ec", script], timeout=1500)
    finally:
        pool.stop()
    print(output)
    report = json.loads(output)
    first, second = report["boots"]
    assert report["v2"]
    assert first["limits"] == second["limits"] == [{"memory.max": str(64 << 20), "cpu.max": "200000 100000"}]
    assert first["id"] != second["id"]
    assert report["left"] == []
