"""Leads the product's two ways to Kubernetes, kubectl and HTTP, to the stand-in."""

import json
import time
from functools import partial
from urllib.parse import parse_qsl

from gluster_sidecar.common.kube import access, client
from gluster_sidecar.errors import ApiError, Conflict

_METHODS = {"get": "GET", "create": "POST", "replace": "PUT", "delete": "DELETE"}


class Api(client.Api):
    def __init__(self, send):
        super().__init__("", token_file=None, context=None)
        self._send = send

    def request(self, method, path, body=None, *, content="", query=None):
        status, answer = self._send(method, path, dict(query or {}), body)
        if status >= 400:
            raise (Conflict if status == 409 else ApiError)(f"{method} {path}: {answer}", status)
        return answer


def install(ask):
    def in_cluster(environ):
        if "KUBERNETES_SERVICE_HOST" not in environ:
            raise ApiError("this pod has no token")
        return Api(partial(ask, "request"))

    client.Api.in_cluster = in_cluster
    access.run_kubectl = partial(_kubectl, ask)
    access.Kubectl._raw = lambda _, path: ("--raw", path)
    access.Kubectl.watch = lambda _, path, query: _follow_log(ask, path)


def _kubectl(ask, command, seconds, error_type, *, stdin=None):
    verb, *words = [word for word in command[1:] if not word.startswith("-")]
    flags = dict(word.split("=", 1) for word in command if word.startswith("--") and "=" in word)
    if verb == "exec":
        is_passed = "--stdin" in command or "-i" in command
        number = ask("exec", words[0], command[command.index("-m") + 1 :], stdin if is_passed else "")
        while (output := ask("output", number)) is None:
            time.sleep(0.1)
        return output
    if verb == "patch":
        path = f"/api/v1/namespaces/{flags['--namespace']}/{words[0].partition('.')[0]}/{words[1]}"
        status, answer = ask("request", "PATCH", path, {}, json.loads(flags.get("--patch") or stdin))
    else:
        path, _, query = words[0].partition("?")
        if path.endswith("/log"):
            return ask("log", path.split("/")[-2])[0]
        status, answer = ask(
            "request", _METHODS[verb], path, dict(parse_qsl(query)), json.loads(stdin or "{}")
        )
    if status >= 400:
        raise error_type(f"kubectl: Error from server ({answer}): {path}")
    return json.dumps(answer)


def _follow_log(ask, path):
    seen = 0
    while True:
        text, has_ended = ask("log", path.split("/")[-2])
        lines = [line for line in text.encode().splitlines(keepends=True) if line.endswith(b"\n")]
        yield from lines[seen:]
        if has_ended:
            return
        seen = len(lines)
        time.sleep(0.1)
