"""Programs that try, inside a container, what it may read and do."""

from __future__ import annotations

from gluster_sidecar.contract import HEALTH_PORT

METRICS = (
    f"import urllib.request as r; print(r.urlopen('http://localhost:{HEALTH_PORT}/metrics').read().decode())"
)
ALLOWED = "allowed"
ATTEMPTS = f"""
import json, os, sys
from gluster_sidecar.errors import ApiError
from gluster_sidecar.common.kube.client import Api
api = Api.in_cluster(os.environ)
for method, path, body, _ in json.loads(sys.argv[1]):
    content = "application/merge-patch+json" if method == "PATCH" else "application/json"
    try:
        api.request(method, path, body, content=content, query=dict(dryRun="All"))
        print("{ALLOWED}")
    except ApiError as error:
        print(error)
"""
"""Sends each request as a dry run with the pod's own token, and prints a line with its outcome."""
