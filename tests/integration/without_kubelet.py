"""`kubectl gluster`, whose `exec` is `nsenter`. The first argument has the flags for each pod, as JSON."""

import json
import subprocess
import sys

from gluster_sidecar.cli.__main__ import main
from gluster_sidecar.common.kube import access

from tests.integration.machines import HUB


def execute(_, pod, container, command, seconds=access.ANSWER_SECONDS, stdin=""):
    if not (flags := json.loads(sys.argv[1]).get(pod)):
        raise access.Unavailable(f"no machine runs {pod}")
    as_a_kubelet_does = (f"KUBERNETES_SERVICE_HOST={HUB}", "KUBERNETES_SERVICE_PORT=6443")
    words = ["nsenter", *flags, "env", *as_a_kubelet_does, *command]
    try:
        done = subprocess.run(words, input=stdin.encode(), capture_output=True, timeout=seconds, check=True)
    except subprocess.SubprocessError as error:
        raise access.Unavailable(str(error)) from error
    return done.stdout.decode(errors="replace")


if __name__ == "__main__":
    access.Kubectl.execute = execute
    sys.exit(main(sys.argv[2:]))
