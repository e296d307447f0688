"""Keys and certificates, made by `openssl`. No key is ever on a command line or on a disk."""

from __future__ import annotations

import contextlib
import re
import ssl
import tempfile
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final, NamedTuple

from gluster_sidecar.errors import ActionError

from .programs import NoAnswer, run

AUTHORITY_DAYS: Final = 3650
CERTIFICATE_DAYS: Final = 90
RENEWED_DAYS: Final = 60
"""A certificate that expires sooner than this is renewed, which leaves time to fix a failing renewal."""
SECONDS: Final = 30.0
_BLOCK: Final = re.compile("-----BEGIN CERTIFICATE-----\n[A-Za-z0-9+/=\n]+-----END CERTIFICATE-----")
_CURVE: Final = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-noenc")


class Pair(NamedTuple):
    """A certificate and its key, as PEM."""

    certificate: str
    key: str


def new_authority(name: str, folder: Path) -> Pair:
    """Creates a self-signed authority. `folder` is in-memory scratch space. Raises ActionError."""
    usage = ("basicConstraints=critical,CA:TRUE,pathlen:0", "keyUsage=critical,keyCertSign,cRLSign")
    return _new(name, AUTHORITY_DAYS, usage, folder)


def new_certificate(authority: Pair, name: str, folder: Path) -> Pair:
    """Creates a certificate signed by the authority. Raises ActionError."""
    usage = ("basicConstraints=critical,CA:FALSE", "keyUsage=critical,digitalSignature")
    return _new(name, CERTIFICATE_DAYS, usage, folder, authority)


def _new(name: str, days: int, usage: Sequence[str], folder: Path, authority: Pair | None = None) -> Pair:
    with tempfile.TemporaryDirectory(dir=folder) as place:
        own, signer = Path(place, "own"), Path(place, "signer")
        signed = ["-CA", str(signer), "-CAkey", str(signer)] if authority else []
        if authority:
            signer.write_text("".join(authority))
        _openssl(
            *("req", "-x509", *_CURVE, *signed, "-subj", f"/O=gluster-stack/CN={name}"),
            # Valid from yesterday, to allow for clock skew.
            *("-not_before", _day(-1), "-not_after", _day(days)),
            *(word for each in usage for word in ("-addext", each)),
            *("-keyout", f"{own}.key", "-out", str(own)),
        )
        return Pair(own.read_text(), Path(f"{own}.key").read_text())


def _day(distance: int) -> str:
    return f"{datetime.now(UTC) + timedelta(distance):%Y%m%d%H%M%SZ}"  # noqa: TID251


def lasts(certificate: Path, days: int = RENEWED_DAYS) -> bool:
    """Whether the certificate exists and stays valid for `days`."""
    if not certificate.exists():
        return False
    try:
        _openssl("x509", "-in", str(certificate), "-noout", "-checkend", str(days * 86400))
    except ActionError:
        return False
    return True


def ends(certificate: Path) -> datetime:
    """Returns when the certificate expires. Raises ActionError."""
    said = _openssl("x509", "-in", str(certificate), "-noout", "-enddate").strip()
    return datetime.fromtimestamp(ssl.cert_time_to_seconds(said.partition("=")[2]), UTC)


def each(text: str) -> list[str]:
    """Returns the well-formed certificates in a text, and ignores everything else."""
    found = []
    for one in _BLOCK.findall(text):
        with contextlib.suppress(ssl.SSLError):
            ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=one)
            found.append(f"{one}\n")
    return found


def is_signed(certificate: Path, authority: Path) -> bool:
    """Whether that authority signed it."""
    try:
        _openssl("verify", "-partial_chain", "-CAfile", str(authority), str(certificate))
    except ActionError:
        return False
    return True


def _openssl(*words: str) -> str:
    """Runs openssl and returns its output."""
    try:
        answer = run(["openssl", *words], SECONDS)
    except NoAnswer as error:
        raise ActionError(f"openssl {words[0]}: {error}") from error
    if answer.status != 0:
        said = answer.errors.strip().splitlines()
        raise ActionError(f"openssl {words[0]}: {said[-1] if said else f'status {answer.status}'}")
    return answer.output
