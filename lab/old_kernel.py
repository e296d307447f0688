"""Debian 12's Linux, and QEMU to boot it, in a cached folder. Neither is installed on the host."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from lab import stock

SUITE: Final = "bookworm"
VERSION: Final = "6.1"
PACKAGES: Final = "busybox-static,linux-image-cloud-amd64,qemu-system-x86"
"""The cloud kernel has NVMe and ext4 built in, so it boots without an initramfs."""


def packages() -> Path:
    """Returns a folder with the files of `PACKAGES` and their dependencies. Raises LabError."""
    return stock.extracted("old-kernel", PACKAGES, SUITE)


def qemu() -> list[str]:
    """Returns the command that boots the kernel, without devices or a command line. Raises LabError."""
    root = packages()
    base, libraries = root / "lib/x86_64-linux-gnu", root / "usr/lib/x86_64-linux-gnu"
    (kernel,) = root.glob("boot/vmlinuz-*")
    return [
        *("env", f"QEMU_MODULE_DIR={libraries}/qemu"),
        # With its own loader and libraries, it runs on any host.
        *(f"{base}/ld-linux-x86-64.so.2", "--library-path", f"{base}:{libraries}"),
        f"{root}/usr/bin/qemu-system-x86_64",
        *("-L", f"{root}/usr/share/qemu", "-L", f"{root}/usr/share/seabios"),
        *("-nodefaults", "-no-user-config", "-display", "none", "-kernel", str(kernel)),
        # QEMU takes the first accelerator that starts.
        *(("-accel", "kvm") if _has_hardware_virtualization() else ()),
        *("-accel", "tcg"),
    ]


def _has_hardware_virtualization() -> bool:
    """Some virtual machines have /dev/kvm without it."""
    return not {"vmx", "svm"}.isdisjoint(Path("/proc/cpuinfo").read_text().split())
