"""Forwards the module names of earlier releases, for `import` and for `python -m`.

Users' programs import the stack's modules by these names, and `kubectl gluster` runs the tools by them
(`contract.tools`). The table has both packages, because the stack always imports this one.
"""

from __future__ import annotations

import importlib
import sys
from importlib.machinery import ModuleSpec
from types import CodeType, ModuleType

MOVED: dict[str, str] = {
    "gluster_sidecar.csi.show": "gluster_sidecar.csi.holder.bind_mount",
    "gluster_sidecar.metrics": "gluster_sidecar.contract.metrics",
    "gluster_sidecar.profiles": "gluster_sidecar.contract.volume_options",
    "gluster_sidecar.settings": "gluster_sidecar.contract.settings",
    "gluster_sidecar.world.inventory": "gluster_sidecar.tools.inventory",
    "gluster_sidecar.world.statedumps": "gluster_sidecar.tools.statedumps",
    "gluster_sidecar.world.versions": "gluster_sidecar.tools.versions",
    "gluster_stack.access": "gluster_stack.resources.rbac",
    "gluster_stack.app": "gluster_stack.resources.sample_app",
    "gluster_stack.authors": "gluster_stack.admission.identity",
    "gluster_stack.cautions": "gluster_stack.config.cautions",
    "gluster_stack.checks": "gluster_stack.config.validation",
    "gluster_stack.client": "gluster_stack.resources.service",
    "gluster_stack.cost": "gluster_stack.progress.estimate",
    "gluster_stack.driver": "gluster_stack.resources.csi_driver",
    "gluster_stack.encryption": "gluster_stack.resources.tls_secrets",
    "gluster_stack.engine": "gluster_stack.progress.interrupt",
    "gluster_stack.foundation": "gluster_stack.config.immutable",
    "gluster_stack.guard": "gluster_stack.admission.deletion",
    "gluster_stack.home": "gluster_stack.connection.cluster_identity",
    "gluster_stack.hosted": "gluster_stack.component_provider",
    "gluster_stack.kubectl": "gluster_stack.connection.kubectl",
    "gluster_stack.late": "gluster_stack.values.outputs",
    "gluster_stack.membership": "gluster_stack.resources.membership",
    "gluster_stack.moving": "gluster_stack.progress.drain",
    "gluster_stack.namespace": "gluster_stack.resources.namespace",
    "gluster_stack.page": "gluster_stack.resources.status_page",
    "gluster_stack.pod": "gluster_stack.resources.pod",
    "gluster_stack.policy": "gluster_stack.resources.admission_policy",
    "gluster_stack.preview": "gluster_stack.progress.preview",
    "gluster_stack.protection": "gluster_stack.resources.protection",
    "gluster_stack.providers": "gluster_stack.connection.providers",
    "gluster_stack.quantity": "gluster_sidecar.contract.quantity",
    "gluster_stack.reach": "gluster_stack.admission.sidecar_limits",
    "gluster_stack.reasons": "gluster_stack.progress.diagnosis",
    "gluster_stack.scheduling": "gluster_stack.resources.scheduling",
    "gluster_stack.scrub": "gluster_stack.resources.scrub_job",
    "gluster_stack.snapshots": "gluster_stack.disks.snapshots",
    "gluster_stack.waiting": "gluster_stack.progress.watcher",
}
_EMPTIED = "gluster_sidecar.world"
"""The package of some old names, which Python imports first."""


class Forwarder:
    """A finder and loader. It inherits nothing from `importlib.abc`, whose import would slow every start."""

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        if name == _EMPTIED:
            return ModuleSpec(name, None, is_package=True)
        return ModuleSpec(name, self) if name in MOVED else None  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(MOVED[module.__name__])

    def get_code(self, name: str) -> CodeType:
        """Returns what `python -m` runs."""
        run = f"import runpy; runpy.run_module({MOVED[name]!r}, run_name='__main__', alter_sys=True)"
        return compile(run, name, "exec")
