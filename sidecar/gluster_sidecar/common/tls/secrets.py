"""Loads certificates and keys for encrypted connections from Secrets into memory.

A node signs its own certificate with the authority's key. Kubernetes nodes that mount the volume get a
certificate from the nodes, and cannot sign others.
"""

from __future__ import annotations

import logging
import time
from base64 import b64decode, b64encode
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from types import MappingProxyType
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.contract import AUTHORITY, CERTIFICATE, CLIENT_CERTIFICATE, KEY, SINCE, TRUSTED
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.errors import ApiError, Conflict

from . import certificates
from .certificates import Pair
from .stage import put_secret

log = logging.getLogger(__name__)

TURN_SECONDS: Final = 600
"""How long a new authority is trusted before it signs, and how long it signs before the old one is dropped.
Every Kubernetes node that reaches the API server sees it within seconds."""
AUTHORITY_LEFT_DAYS: Final = 365
"""A generated authority that expires sooner than this is replaced."""
ENDS: Final = "ends"

Watched = Callable[[str], Object | None]
"""As `SecretWatch.latest`. Where it has no answer, the API server is asked, which says why."""


@dataclass(frozen=True, slots=True)
class NodeKeys:
    """Maintains the keys of a storage node. The first node that finds no authority creates one."""

    api: Api
    settings: Settings
    name: str
    watched: Watched = lambda name: None

    def __call__(self, folder: Path) -> None:
        """Renews the keys in the folder. Raises SidecarError; the existing keys then stay in place."""
        secret = self._read(self.settings.authority)
        authority, seen = _pair(secret), folder / "authority.pem"
        if authority is not None and (not seen.exists() or seen.read_text() != authority.certificate):
            certificates.new_certificate(authority, self.name)  # checks that it can sign
            put_secret(seen, authority.certificate)
        if authority is None or (self._is_ours and not certificates.is_valid_for(seen, AUTHORITY_LEFT_DAYS)):
            self._begin(secret)
            return NodeKeys(self.api, self.settings, self.name)(folder)  # the watch lags behind that write
        self._renew(secret, authority, folder)

    def issue(self, days: int) -> tuple[Pair, str]:
        """Returns a certificate for an outside client, and the authorities to trust. Raises SidecarError."""
        authority = _pair(self._read(self.settings.authority))
        trusted = _text(self._read(CLIENT_CERTIFICATE), TRUSTED)
        if authority is None or not trusted:
            raise ApiError(f"Secret {self.settings.authority} has no authority in use yet")
        return certificates.new_certificate(authority, self.name, days), trusted

    def _read(self, name: str) -> Object:
        return self.watched(name) or self.api.get(_path(self.settings, name))

    def _renew(self, secret: Object, authority: Pair, folder: Path) -> None:
        seen, trusted, own = (folder / name for name in ("authority.pem", "ca.pem", "own.pem"))
        since = _text(secret, SINCE)
        age = time.time() - (float(since) if since.isdecimal() else seen.stat().st_mtime)  # noqa: TID251
        # In a user's Secret this key holds the parent authority, whose other certificates we must not trust.
        before = _text(secret, TRUSTED) if self._is_ours else ""
        before += trusted.read_text() if trusted.exists() else ""
        put_secret(trusted, bundle(authority.certificate, before if age < 2 * TURN_SECONDS else ""))
        signers = seen if age > TURN_SECONDS else trusted
        if not _is_good(own, signers):
            _put_pair(own, certificates.new_certificate(authority, self.name))
            log.info("this storage node has a new certificate")
        put_secret(folder / ENDS, min(map(certificates.expires_at, (own, seen))).isoformat())
        try:
            self._keep_clients(authority, folder, signers, is_alone=age > 2 * TURN_SECONDS)
            if self._is_ours and _text(secret, TRUSTED) != trusted.read_text():
                self._write(secret, authority, trusted.read_text())
        except Conflict:
            log.info("another storage node has just updated the Secret")

    @property
    def _is_ours(self) -> bool:
        """Whether the sidecars generate the authority, as opposed to a user supplying it."""
        return self.settings.authority == AUTHORITY

    def _begin(self, secret: Object) -> None:
        if not self._is_ours:
            raise ApiError(f"Secret {self.settings.authority} has no {CERTIFICATE} and {KEY}")
        made = certificates.new_authority(f"{self.settings.cluster_name}.{self.settings.namespace}")
        try:
            since = str(int(time.time()))  # noqa: TID251
            self._write(secret, made, bundle(made.certificate, _text(secret, TRUSTED)), {SINCE: since})
            log.info("a new CA signs the certificates of this cluster")
        except Conflict:
            log.info("another storage node has just created the CA")

    def _keep_clients(self, authority: Pair, folder: Path, signers: Path, *, is_alone: bool) -> None:
        secret = self._read(CLIENT_CERTIFICATE)
        found, place, trusted = _pair(secret), folder / "clients.pem", (folder / "ca.pem").read_text()
        put_secret(place, found.certificate if found else "")
        if found is None or not _is_good(place, signers):
            found = certificates.new_certificate(authority, "clients")
            log.info("the nodes that mount the volume get a new certificate")
        elif (known := _text(secret, TRUSTED)) == trusted or (
            authority.certificate in known and not is_alone
        ):
            return  # a node that started later may know fewer authorities
        self._write(secret, found, trusted)

    def _write(
        self, secret: Object, pair: Pair, trusted: str, more: Mapping[str, str] = MappingProxyType({})
    ) -> None:
        """Updates the Secret. Raises Conflict if it has changed since it was read."""
        meta = secret["metadata"]
        data = {CERTIFICATE: pair.certificate, KEY: pair.key, TRUSTED: trusted, **more}
        encoded = {key: b64encode(text.encode()).decode() for key, text in data.items()}
        change = {"metadata": {"resourceVersion": meta["resourceVersion"]}, "data": encoded}
        self.api.merge(_path(self.settings, meta["name"]), change)


@dataclass(frozen=True, slots=True)
class ClientKeys:
    """Fetches the keys of a Kubernetes node that mounts the volume."""

    api: Api
    settings: Settings
    watched: Watched = lambda name: None

    def __call__(self, folder: Path) -> None:
        """Raises ApiError while the Secret has no keys."""
        secret = self.watched(CLIENT_CERTIFICATE) or self.api.get(_path(self.settings, CLIENT_CERTIFICATE))
        found, trusted = _pair(secret), _text(secret, TRUSTED)
        if found is None or not trusted:
            raise ApiError(f"Secret {CLIENT_CERTIFICATE} has no certificate yet")
        put_secret(folder / "ca.pem", trusted)
        _put_pair(folder / "own.pem", found)


def ends(folder: Path) -> datetime | None:
    """Returns when this node's certificate or its authority expires, whichever is first; None without one."""
    try:
        return datetime.fromisoformat((folder / ENDS).read_text())
    except FileNotFoundError:
        return None


def bundle(first: str, others: str) -> str:
    """Joins PEM certificates, dropping duplicates and anything that is not a certificate."""
    return "".join(dict.fromkeys(certificates.each(first + others)))


def _is_good(certificate: Path, signers: Path) -> bool:
    """Whether one of `signers` signed the certificate and it is not due for renewal."""
    return certificates.is_valid_for(certificate) and certificates.is_signed(certificate, signers)


def _path(settings: Settings, name: str) -> str:
    return f"/api/v1/namespaces/{settings.namespace}/secrets/{name}"


def _text(secret: Object, key: str) -> str:
    """Decodes one key of the Secret. Raises ApiError if it is not text."""
    try:
        return b64decode((secret.get("data") or {}).get(key, "")).decode()
    except ValueError as error:
        raise ApiError(f"Secret {secret['metadata']['name']}: {key} is no certificate or key") from error


def _pair(secret: Object) -> Pair | None:
    certificate, key = _text(secret, CERTIFICATE), _text(secret, KEY)
    if not certificate or not key:
        return None
    # Use only the first certificate of a chain.
    return Pair(next(iter(certificates.each(f"{certificate}\n")), certificate), f"{key.strip()}\n")


def _put_pair(file: Path, pair: Pair) -> None:
    """Writes certificate and key to one file, so that a reader never gets a mismatched pair."""
    put_secret(file, "".join(pair))
