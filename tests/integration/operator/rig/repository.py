"""A restic repository with a cheap key. With that of `restic init`, each call would spend half a second."""

import hashlib
import json
import os
import subprocess
from base64 import b64encode

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305

from .sandbox import STATE

FOLDER = STATE / "repository"
SECRET = STATE / "secret"
_PASSWORD = b"careless"


def create():
    for name in ("data", "index", "keys", "locks", "snapshots"):
        (FOLDER / name).mkdir(parents=True)
    master, salt = os.urandom(64), os.urandom(64)
    parts = {"encrypt": _text(master[:32]), "mac": {"k": _text(master[32:48]), "r": _text(master[48:])}}
    sealed = _seal(hashlib.scrypt(_PASSWORD, salt=salt, n=2, r=1, p=1), parts)
    key = json.dumps({"kdf": "scrypt", "N": 2, "r": 1, "p": 1, "salt": _text(salt), "data": _text(sealed)})
    (FOLDER / "keys" / hashlib.sha256(key.encode()).hexdigest()).write_text(key)
    config = {"version": 2, "id": os.urandom(32).hex(), "chunker_polynomial": "25b468838dcb75"}
    (FOLDER / "config").write_bytes(_seal(master, config))
    SECRET.mkdir()
    (SECRET / "RESTIC_PASSWORD").write_bytes(_PASSWORD)


def snapshot_ids():
    return frozenset(name for name in os.listdir(FOLDER / "snapshots") if "tmp" not in name)


def restic(*words):
    options = (f"--repo={FOLDER}", f"--password-file={SECRET}/RESTIC_PASSWORD", "--no-lock", "--no-cache")
    return subprocess.check_output(["restic", *options, *words])


def _seal(key, document):
    """AES-256-CTR with Poly1305-AES."""
    nonce = os.urandom(16)
    data = (
        Cipher(algorithms.AES(key[:32]), modes.CTR(nonce)).encryptor().update(json.dumps(document).encode())
    )
    pad = Cipher(algorithms.AES(key[32:48]), modes.ECB()).encryptor().update(nonce)
    return nonce + data + Poly1305.generate_tag(key[48:] + pad, data)


def _text(data):
    return b64encode(data).decode()
