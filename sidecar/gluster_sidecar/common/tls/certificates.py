"""Keys and certificates. No key is ever on a command line or on a disk."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final, NamedTuple, cast

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed448, ed25519, rsa
from cryptography.x509.oid import NameOID

from gluster_sidecar.contract.encryption import CERTIFICATE_DAYS
from gluster_sidecar.errors import ActionError

AUTHORITY_DAYS: Final = 3650
RENEWED_DAYS: Final = 60
"""A certificate that expires sooner than this is renewed, which leaves time to fix a failing renewal."""
LONGEST_NAME: Final = 64
"""The limit of X.509 for a common name."""
_BLOCK: Final = re.compile("-----BEGIN CERTIFICATE-----\n[A-Za-z0-9+/=\n]+-----END CERTIFICATE-----")
_PEM: Final = serialization.Encoding.PEM
_UNUSABLE: Final = (ValueError, TypeError, UnsupportedAlgorithm, x509.InvalidVersion)

Signer = ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey | ed25519.Ed25519PrivateKey | ed448.Ed448PrivateKey


class Pair(NamedTuple):
    """A certificate and its key, as PEM."""

    certificate: str
    key: str


def new_authority(name: str) -> Pair:
    """Creates a self-signed authority."""
    key = ec.generate_private_key(ec.SECP256R1())
    draft = _draft(name, key, AUTHORITY_DAYS, is_authority=True).issuer_name(_name(name))
    return _signed(draft, key, by=key)


def new_certificate(authority: Pair, name: str, days: int = CERTIFICATE_DAYS) -> Pair:
    """Creates a certificate signed by the authority, which may be a user's. Raises ActionError."""
    key = ec.generate_private_key(ec.SECP256R1())
    try:
        issuer = x509.load_pem_x509_certificate(authority.certificate.encode())
        signer = cast(Signer, serialization.load_pem_private_key(authority.key.encode(), password=None))
        if signer.public_key() != issuer.public_key():
            raise ValueError("its key belongs to another certificate")
        draft = _draft(name, key, days, is_authority=False).issuer_name(issuer.subject)
        # An authority and its successor have the same name. OpenSSL tells them apart by this.
        with contextlib.suppress(x509.ExtensionNotFound):
            its = issuer.extensions.get_extension_for_class(x509.SubjectKeyIdentifier).value
            draft = draft.add_extension(x509.AuthorityKeyIdentifier(its.digest, None, None), critical=False)
        return _signed(draft, key, by=signer)
    except _UNUSABLE as error:
        raise ActionError(f"the authority cannot sign: {error}") from error


def _draft(
    name: str, key: ec.EllipticCurvePrivateKey, days: int, *, is_authority: bool
) -> x509.CertificateBuilder:
    usage = x509.KeyUsage(
        digital_signature=not is_authority,
        key_cert_sign=is_authority,
        crl_sign=is_authority,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        encipher_only=False,
        decipher_only=False,
    )
    return (
        x509.CertificateBuilder()
        .subject_name(_name(name))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(_in_days(-1))  # allows for clock skew
        .not_valid_after(_in_days(days))
        .add_extension(x509.BasicConstraints(is_authority, 0 if is_authority else None), critical=True)
        .add_extension(usage, critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    )


def _name(name: str) -> x509.Name:
    parts = {NameOID.ORGANIZATION_NAME: "gluster-stack", NameOID.COMMON_NAME: name[:LONGEST_NAME]}
    return x509.Name([x509.NameAttribute(*part) for part in parts.items()])


def _signed(draft: x509.CertificateBuilder, key: Signer, by: Signer) -> Pair:
    has_own_hash = isinstance(by, ed25519.Ed25519PrivateKey | ed448.Ed448PrivateKey)
    certificate = draft.sign(by, None if has_own_hash else hashes.SHA256())
    secret = key.private_bytes(_PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return Pair(certificate.public_bytes(_PEM).decode(), secret.decode())


def _in_days(days: int) -> datetime:
    return datetime.now(UTC) + timedelta(days)  # noqa: TID251


def is_valid_for(certificate: Path, days: int = RENEWED_DAYS) -> bool:
    """Whether the certificate exists and stays valid for `days`."""
    try:
        return expires_at(certificate) > _in_days(days)
    except ActionError:
        return False


def expires_at(certificate: Path) -> datetime:
    """Returns when the certificate expires. Raises ActionError."""
    if (found := next(_in_file(certificate), None)) is None:
        raise ActionError(f"{certificate} holds no certificate")
    return found.not_valid_after_utc


def each(text: str) -> list[str]:
    """Returns the well-formed certificates in a text, and ignores everything else."""
    return [one.public_bytes(_PEM).decode() for one in _in_text(text)]


def is_signed(certificate: Path, authorities: Path) -> bool:
    """Whether one of those authorities signed it."""
    if (found := next(_in_file(certificate), None)) is None:
        return False
    for authority in _in_file(authorities):
        with contextlib.suppress(InvalidSignature, *_UNUSABLE):
            found.verify_directly_issued_by(authority)
            return True
    return False


def _in_file(file: Path) -> Iterator[x509.Certificate]:
    return _in_text(file.read_text() if file.exists() else "")


def _in_text(text: str) -> Iterator[x509.Certificate]:
    for block in _BLOCK.findall(text):
        with contextlib.suppress(*_UNUSABLE):
            yield x509.load_pem_x509_certificate(block.encode())
