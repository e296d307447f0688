"""Stands in for the API server: objects with versions, merge patches and selectors."""

import json
import re
from collections import defaultdict
from datetime import UTC, datetime
from functools import reduce
from uuid import NAMESPACE_OID, uuid5

_PATH = re.compile(r"/(?:api|apis/[^/]+)/v1(?:/namespaces/([^/]+))?/([^/]+)(?:/([^/]+))?")
_TERM = re.compile(r"(!?)([\w./-]+)(?:(!=|==?)([^,]*)| (in|notin) \(([^)]*)\))?")
_GLOBAL = ("namespaces", "nodes", "persistentvolumes", "storageclasses", "volumesnapshotcontents")


def now():
    return datetime.now(UTC)  # noqa: TID251


def merged(item, change):
    """
    >>> merged({"a": {"b": 1, "c": 2}}, {"a": {"b": None}, "d": [3]})
    {'a': {'c': 2}, 'd': [3]}
    """
    if not isinstance(change, dict):
        return change
    item = item if isinstance(item, dict) else {}
    changed = {key: merged(item.get(key), value) for key, value in change.items()}
    return {key: value for key, value in (item | changed).items() if value is not None}


def selects(selector, value_of):
    """
    >>> [selects(text, {"a": "1"}.get) for text in ("", "a,!b", "a in (1,2)", "a!=1", "a=1,b")]
    [True, True, True, False, False]
    """
    for negation, key, comparison, value, membership, values in _TERM.findall(selector):
        allowed = [value] if comparison else values.replace(" ", "").split(",")
        matches = value_of(key) in allowed if comparison or membership else value_of(key) is not None
        if matches == (bool(negation) or comparison == "!=" or membership == "notin"):
            return False
    return True


class ApiServer:
    def __init__(self):
        self._objects = defaultdict(dict)
        self._version = 0

    def all(self, kind):
        return [item for _, item in sorted(self._objects[kind].items())]

    def get(self, kind, namespace, name):
        return self._objects[kind].get((namespace, name))

    def apply(self, kind, namespace, name, change):
        """Merges the change into the object, which it creates if need be."""
        self._version += 1
        uid = str(uuid5(NAMESPACE_OID, str(self._version)))
        meta = {"name": name, "namespace": namespace, "uid": uid, "creationTimestamp": now().isoformat()}
        item = merged(self.get(kind, namespace, name) or {"metadata": meta, "status": {}}, change)
        item = merged(item, {"metadata": {"resourceVersion": str(self._version)}})
        self._objects[kind][namespace, name] = item
        return item

    def update(self, kind, item, change):
        return self.apply(kind, *key_of(item), change)

    def delete(self, kind, namespace, name):
        return self._objects[kind].pop((namespace, name), None)

    def request(self, method, path, query, body):
        """Returns the HTTP status, and the answer or the reason of the failure."""
        if not (address := _PATH.fullmatch(path)):
            return 404, "NotFound"
        namespace, kind, name = address.groups()
        namespace, body = None if kind in _GLOBAL else namespace, json.loads(json.dumps(body or {}))
        meta = body.get("metadata") or body.get("preconditions") or {}
        if method == "POST":
            name = meta.get("name") or f"{meta['generateName']}{self._version}"
            if self.get(kind, namespace, name):
                return 409, "AlreadyExists"
            return 201, self.apply(kind, namespace, name, body)
        if name is None:
            items = [item for item in self.all(kind) if _is_listed(item, namespace, query)]
            return 200, {"metadata": {"resourceVersion": str(self._version)}, "items": items}
        if (item := self.get(kind, namespace, name)) is None:
            return 404, "NotFound"
        if any(meta.get(key) not in (None, item["metadata"][key]) for key in ("resourceVersion", "uid")):
            return 409, "Conflict"
        if method == "DELETE":
            self.delete(kind, namespace, name)
        elif method == "PATCH":
            item = self.update(kind, item, body)
        elif method == "PUT":
            self.update(kind, item, {"spec": None, "data": None})
            item = self.update(kind, item, body)
        return 200, item


def allows(rules, cluster_rules, home, method, path):
    """The first rules hold only in the namespace `home`."""
    namespace, kind, name = _PATH.fullmatch(path).groups()
    verb = {"GET": "get" if name else "list", "POST": "create", "PUT": "update"}.get(method, method.lower())
    granted = (*cluster_rules, *(rules if namespace == home else ()))
    return any(resource == kind and verb in verbs for _, resource, verbs in granted)


def key_of(item):
    return item["metadata"].get("namespace"), item["metadata"]["name"]


def _is_listed(item, namespace, query):
    def field(path):
        return reduce(lambda part, key: (part or {}).get(key), path.split("."), item)

    return (
        namespace in (None, item["metadata"].get("namespace"))
        and selects(query.get("labelSelector", ""), item["metadata"].get("labels", {}).get)
        and selects(query.get("fieldSelector", ""), field)
    )
