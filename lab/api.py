"""A minimal client for the few API server queries that the lab makes many times a second.

kubectl uses 0.1 s of CPU per query; this client uses 0.01 s.
"""

from __future__ import annotations

import http.client
import json
import ssl
from dataclasses import dataclass
from typing import Any

from lab.addresses import API_PORT
from lab.paths import Paths

TIMEOUT = 5.0
"""The timeout of one request, in seconds."""


@dataclass(frozen=True)
class Api:
    paths: Paths
    host: str

    def get(self, path: str) -> Any:
        """Returns the JSON at the path, or None if the request fails."""
        status, body = self._ask(path)
        return json.loads(body) if status == 200 else None

    def ready(self) -> bool:
        return self._ask("/readyz")[0] == 200

    def nodes_ready(self) -> dict[str, str]:
        """The boot id of every machine that is Ready, by its name."""
        answer = self.get("/api/v1/nodes") or {"items": []}
        return {
            node["metadata"]["name"]: node["status"]["nodeInfo"]["bootID"]
            for node in answer["items"]
            if any(
                c["type"] == "Ready" and c["status"] == "True"
                for c in node.get("status", {}).get("conditions", [])
            )
        }

    def _ask(self, path: str) -> tuple[int, bytes]:
        pki = self.paths.pki
        try:
            context = ssl.create_default_context(cafile=str(pki / "ca.crt"))
            context.load_cert_chain(pki / "admin.crt", pki / "admin.key")
            connection = http.client.HTTPSConnection(self.host, API_PORT, timeout=TIMEOUT, context=context)
            try:
                connection.request("GET", path)
                answer = connection.getresponse()
                return answer.status, answer.read()
            finally:
                connection.close()
        except (OSError, http.client.HTTPException):
            return 0, b""
