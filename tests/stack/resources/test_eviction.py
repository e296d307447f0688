"""The storage and its driver are the last pods to leave a machine."""

from __future__ import annotations

from tests.stack.examples import template
from tests.stack.recording import DAEMON_SET, record

AUTOSCALER = "cluster-autoscaler.kubernetes.io"


def test_nodes_and_driver_have_priority_and_the_autoscaler_does_not_evict_them() -> None:
    recording = record()
    node = template(recording, 1)
    assert node["metadata"]["annotations"][f"{AUTOSCALER}/safe-to-evict"] == "false"
    assert node["metadata"]["annotations"]["karpenter.sh/do-not-disrupt"] == "true"
    for name in ("gluster-client", "gluster-csi"):
        pod = recording.manifest(DAEMON_SET, name)["spec"]["template"]
        assert pod["metadata"]["annotations"][f"{AUTOSCALER}/enable-ds-eviction"] == "false"
        assert pod["spec"]["priorityClassName"] == node["spec"]["priorityClassName"]
