"""OpenSSL, which GlusterFS uses, accepts our certificates, and we accept its authorities."""

import subprocess

import pytest
from gluster_sidecar.common.tls import certificates
from gluster_sidecar.common.tls.certificates import Pair, new_authority, new_certificate
from gluster_sidecar.errors import ActionError


@pytest.fixture
def verdicts(tmp_path):
    """Whether we, and whether OpenSSL, find that one of the authorities has signed a certificate."""

    def ask(own, *authorities):
        (tmp_path / "own").write_text("".join(own))
        (tmp_path / "ca").write_text("".join(one.certificate for one in authorities))
        done = subprocess.run(
            ["openssl", "verify", "-CAfile", "ca", "own"], cwd=tmp_path, capture_output=True
        )
        return certificates.is_signed(tmp_path / "own", tmp_path / "ca"), done.returncode == 0

    return ask


@pytest.mark.linux
def test_two_authorities_of_one_name_are_told_apart(verdicts):
    old, new = new_authority("long" * 30), new_authority("long" * 30)
    own = new_certificate(new, "node-1")
    assert verdicts(own, old, new) == verdicts(own, new, old) == (True, True)
    assert verdicts(own, old) == (False, False)


@pytest.mark.parametrize("kind", ["rsa:2048", "ed25519", "ec -pkeyopt ec_paramgen_curve:secp384r1"])
@pytest.mark.linux
def test_a_users_authority_signs(verdicts, tmp_path, kind):
    command = f"openssl req -x509 -newkey {kind} -noenc -subj /CN=theirs -keyout key -out certificate"
    subprocess.run(command.split(), cwd=tmp_path, capture_output=True, check=True)
    theirs = Pair((tmp_path / "certificate").read_text(), (tmp_path / "key").read_text())
    assert verdicts(new_certificate(theirs, "node-1"), theirs) == (True, True)


@pytest.mark.parametrize("key", ["no key", new_authority("other").key], ids=["garbage", "of another"])
def test_an_authority_with_a_wrong_key_is_refused(key):
    with pytest.raises(ActionError, match="the authority cannot sign"):
        new_certificate(Pair(new_authority("ours").certificate, key), "node-1")


def test_a_certificate_is_renewed_in_time_or_if_it_cannot_be_read(tmp_path):
    file = tmp_path / "own"
    assert not certificates.is_valid_for(file)
    file.write_text("".join(new_certificate(new_authority("ours"), "node-1")))
    assert certificates.is_valid_for(file)
    assert not certificates.is_valid_for(file, certificates.CERTIFICATE_DAYS)


def test_a_damaged_certificate_hides_no_other():
    good = new_authority("ours").certificate
    assert certificates.each(f"text\n{good.replace('MII', 'AAA', 1)}{good}") == [good]
