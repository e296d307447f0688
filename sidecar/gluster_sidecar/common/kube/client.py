"""A minimal client for the Kubernetes API, for our pods.

It uses urllib3, because the official client alone needs more memory than the whole sidecar may use (40 MB).
No urllib3 error escapes this module.
"""

from __future__ import annotations

import json
import ssl
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from email.utils import parsedate_to_datetime
from pathlib import Path
from typing import Final, TypeVar
from urllib.parse import urlencode

import urllib3

from gluster_sidecar.common.system import clock
from gluster_sidecar.contract import FIELD_MANAGER
from gluster_sidecar.contract.metrics import Tally
from gluster_sidecar.errors import ApiError

from . import Object
from .refusals import refusal
from .tls import client_context

T = TypeVar("T")
SERVICE_ACCOUNT: Final = Path("/var/run/secrets/kubernetes.io/serviceaccount")
ANSWER_SECONDS: Final = 10
PROMPT_SECONDS: Final = 2
"""A slower answer says too little about the server's clock."""
WATCH_SECONDS: Final = 240
"""The API server ends a watch after this long."""
SILENCE_SECONDS: Final = 90
"""A watch that is silent for this long is closed, because its connection may have died unnoticed. The server
sends a bookmark about every minute, but does not guarantee it: Kubernetes 1.34 may send none for many minutes
if no pod changes."""


class WatchTimeout(ApiError):
    """A watch received nothing for `SILENCE_SECONDS`: nothing happened, or its connection has died."""


def _connections(context: ssl.SSLContext | None) -> urllib3.PoolManager:
    return urllib3.PoolManager(ssl_context=context, retries=False, maxsize=6)


class Api:
    """A client of one API server that authenticates with the pod's token."""

    def __init__(
        self, server: str, *, token_file: Path | None, context: ssl.SSLContext | Path | None
    ) -> None:
        """`context` is an SSL context, or a file of trusted authorities that is reloaded when it changes."""
        self._server = server
        self._token_file = token_file
        self._context = context
        self._trusted = ""
        self._server_time_at_boot: float | None = None
        self.tally = Tally()
        """Counts the requests (`metrics.METRICS`)."""
        self.attempt: Callable[[Callable[[], T]], T] = lambda request: request()
        """Makes each `get`, `merge` and `execute`, and may repeat it."""
        self._pool = _connections(None if isinstance(context, Path) else context)
        self._follow_authorities()

    @classmethod
    def in_cluster(cls, environ: Mapping[str, str]) -> Api:
        """Builds a client from the pod's environment and service account. Raises ApiError outside a pod."""
        try:
            host, port = environ["KUBERNETES_SERVICE_HOST"], environ["KUBERNETES_SERVICE_PORT"]
            host = f"[{host}]" if ":" in host else host
            return cls(
                f"https://{host}:{port}",
                token_file=SERVICE_ACCOUNT / "token",
                context=SERVICE_ACCOUNT / "ca.crt",
            )
        except (KeyError, ApiError) as error:
            raise ApiError(f"not in a pod of Kubernetes with a service account: {error}") from error

    def _follow_authorities(self) -> None:
        """Reloads the trusted authorities, which may be rotated while pods run. Raises ApiError."""
        if not isinstance(self._context, Path):
            return
        try:
            text = self._context.read_text()
            if text and text == self._trusted:
                return
            context = client_context(self._context)
        except (OSError, ValueError) as error:
            raise ApiError(f"{self._context} cannot be read: {error}") from error
        self._pool, self._trusted = _connections(context), text

    def _credentials(self) -> dict[str, str]:
        """Rereads the token for each request: bound tokens rotate within the hour."""
        headers = {}
        if self._token_file is not None:
            try:
                headers["Authorization"] = f"Bearer {self._token_file.read_text().strip()}"
            except (OSError, ValueError) as error:
                raise ApiError(f"the token of this pod cannot be read: {error}") from error
        return headers

    def server_time(self) -> float | None:
        """Returns the server's time in seconds since the epoch, to about a second. It sends no request, so
        it returns None before the first answer."""
        return None if self._server_time_at_boot is None else self._server_time_at_boot + clock.now()

    def _note_time(self, date: str, asked: float) -> None:
        if (answered := clock.now()) - asked < PROMPT_SECONDS:
            with suppress(ValueError):
                middle_of_second = parsedate_to_datetime(date).timestamp() + 0.5
                self._server_time_at_boot = middle_of_second - (asked + answered) / 2

    def _open(
        self, method: str, path: str, *, body: object, content: str, query: Mapping[str, str], seconds: float
    ) -> urllib3.BaseHTTPResponse:
        self._follow_authorities()
        headers = {"Accept": "application/json", "Content-Type": content, **self._credentials()}
        self.tally["gluster_sidecar_api_requests_total", "WATCH" if "watch" in query else method] += 1
        url = f"{self._server}{path}?{urlencode(query)}" if query else self._server + path
        asked = clock.now()
        try:
            answer = self._pool.request(
                method,
                url,
                body=None if body is None else json.dumps(body),
                headers=headers,
                timeout=urllib3.Timeout(connect=5, read=seconds),
                preload_content=False,
            )
        except (urllib3.exceptions.HTTPError, OSError) as error:
            raise ApiError(f"Kubernetes does not answer {method} {path}: {error}") from error
        if answer.status >= 400:
            text = b""
            with suppress(urllib3.exceptions.HTTPError, OSError):
                text = answer.read()
            raise refusal(answer.status, text, f"{method} {path}: ")
        self._note_time(answer.headers.get("Date", ""), asked)
        return answer

    def request(
        self,
        method: str,
        path: str,
        body: object = None,
        *,
        content: str = "application/json",
        query: Mapping[str, str] | None = None,
    ) -> Object:
        """Sends one request and returns the decoded response. Raises ApiError, or Conflict for 409."""
        answer = self._open(
            method, path, body=body, content=content, query=query or {}, seconds=ANSWER_SECONDS
        )
        try:
            decoded: Object = json.loads(answer.read())
        except (urllib3.exceptions.HTTPError, OSError, ValueError) as error:
            raise ApiError(f"{method} {path}: incomplete answer: {error}") from error
        return decoded

    def get(self, path: str, query: Mapping[str, str] | None = None) -> Object:
        return self.attempt(lambda: self.request("GET", path, query=query))

    def merge(self, path: str, change: object, *, is_strategic: bool = False) -> Object:
        """A JSON merge patch under our field manager. A strategic one also merges lists, by their keys."""
        content = f"application/{'strategic-' * is_strategic}merge-patch+json"
        query = {"fieldManager": FIELD_MANAGER}
        return self.attempt(lambda: self.request("PATCH", path, change, content=content, query=query))

    def create(self, path: str, body: object) -> Object:
        return self.request("POST", path, body, query={"fieldManager": FIELD_MANAGER})

    def replace(self, path: str, body: object) -> Object:
        """Sends a PUT, which is a compare-and-swap if `body` has a resourceVersion."""
        return self.request("PUT", path, body, query={"fieldManager": FIELD_MANAGER})

    def delete(self, path: str, options: Object) -> Object:
        """`options` holds fields of DeleteOptions, such as preconditions."""
        return self.request("DELETE", path, {"apiVersion": "v1", "kind": "DeleteOptions", **options})

    def execute(
        self, pod: str, container: str, command: tuple[str, ...], seconds: float, stdin: str = ""
    ) -> str:
        """Runs a command in the pod with the API path `pod`, and returns its output. Raises ApiError."""
        return self.attempt(lambda: self._execute(pod, container, command, seconds, stdin))

    def _execute(self, pod: str, container: str, command: tuple[str, ...], seconds: float, stdin: str) -> str:
        from . import pod_exec  # only the scrub and a recovery spend memory on it

        self._follow_authorities()
        url = self._server + pod_exec.path(pod, container, command, stdin)
        tls = {"context": self._pool.connection_pool_kw["ssl_context"]}
        headers = self._credentials().items()
        protocol = pod_exec.V5 if stdin else pod_exec.V4
        socket = pod_exec.connect(url, headers, [protocol], seconds, sslopt=tls, http_no_proxy=["*"])
        return pod_exec.output(socket, seconds, stdin)

    def watch(self, path: str, query: Mapping[str, str]) -> Iterator[Object]:
        """The events of a watch until the server ends it. Raises ApiError, or WatchTimeout."""
        answer = self._open(
            "GET",
            path,
            body=None,
            content="application/json",
            query={
                **query,
                "watch": "true",
                "allowWatchBookmarks": "true",
                "timeoutSeconds": str(WATCH_SECONDS),
            },
            seconds=SILENCE_SECONDS,
        )
        rest = b""
        try:
            for chunk in answer.stream(65536):
                *lines, rest = (rest + chunk).split(b"\n")
                for line in lines:
                    if line.strip():
                        yield json.loads(line)
        except urllib3.exceptions.ReadTimeoutError as error:
            raise WatchTimeout(f"watch of {path}: nothing for {SILENCE_SECONDS} s") from error
        except (urllib3.exceptions.HTTPError, OSError, ValueError) as error:
            raise ApiError(f"watch of {path} broke: {error}") from error
        finally:
            answer.close()


def find(api: Api, path: str) -> Object | None:
    try:
        return api.get(path)
    except ApiError as error:
        if error.status != 404:
            raise
        return None
