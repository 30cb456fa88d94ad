"""Only members with the same cluster key, or with certificates of one authority, can connect."""

import ssl
from pathlib import Path

import pytest

from tests.unit.transport.tcp.authority import Authority
from wraft.transport.tcp import CertificateFiles
from wraft.transport.tcp._certificates import Certificates, DerivedCertificates

KEY, OTHER_KEY = "0" * 32, "1" * 32


def shake_hands(client: Certificates, server: Certificates) -> tuple[ssl.SSLObject, ssl.SSLObject]:
    """Make a TLS connection in memory. Raises the error of an end that refuses."""
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    ends = (
        client.current().client.wrap_bio(to_client, to_server, server_side=False),
        server.current().server.wrap_bio(to_server, to_client, server_side=True),
    )
    for _ in range(3):
        for end in ends:
            try:
                end.do_handshake()
            except ssl.SSLWantReadError:
                continue
    return ends


def test_members_with_one_key_recognize_each_other() -> None:
    client, server = shake_hands(DerivedCertificates(KEY), DerivedCertificates(KEY))
    assert client.version() == server.version() == "TLSv1.3"
    assert client.getpeercert(binary_form=True) != server.getpeercert(binary_form=True)


def test_another_key_is_refused_by_both_ends() -> None:
    with pytest.raises(ssl.SSLCertVerificationError):
        shake_hands(DerivedCertificates(OTHER_KEY), DerivedCertificates(KEY))
    stranger = DerivedCertificates(OTHER_KEY)
    stranger.current().client.verify_mode = ssl.CERT_NONE
    with pytest.raises(ssl.SSLCertVerificationError):
        shake_hands(stranger, DerivedCertificates(KEY))


def test_own_certificates_are_read_again_when_they_change(tmp_path: Path) -> None:
    authority, other = Authority(), Authority()
    one = CertificateFiles(*authority.issue(tmp_path / "one"))
    two = CertificateFiles(*authority.issue(tmp_path / "two"))
    shake_hands(one, two)
    before = one.current().fingerprint
    authority.issue(tmp_path / "one")
    shake_hands(one, two)
    assert one.current().fingerprint != before
    other.issue(tmp_path / "one")
    with pytest.raises(ssl.SSLCertVerificationError):
        shake_hands(one, two)


def test_the_old_certificates_stay_while_the_new_ones_are_invalid(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    files = CertificateFiles(*Authority().issue(tmp_path))
    before = files.current()
    (tmp_path / "key.pem").write_text("nonsense")
    assert files.current() == before
    assert "the old certificate stays in use" in caplog.text
    (tmp_path / "key.pem").unlink()
    assert files.current() == before


def test_a_certificate_that_only_openssl_can_read_is_invalid(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Another error would end the task that accepts connections."""
    files = CertificateFiles(*Authority().issue(tmp_path))
    before = files.current()
    text = (tmp_path / "cert.pem").read_text()
    (tmp_path / "cert.pem").write_text(text.replace("CERTIFICATE", "TRUSTED CERTIFICATE"))
    assert files.current() == before
    assert "the old certificate stays in use" in caplog.text


def test_new_certificates_are_read_as_soon_as_their_permissions_allow_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    authority = Authority()
    files = CertificateFiles(*authority.issue(tmp_path))
    before = files.current()

    def refuse(_path: Path) -> bytes:  # The tests may run as root, who may read everything.
        raise PermissionError

    authority.issue(tmp_path)
    with monkeypatch.context() as patch:
        patch.setattr(Path, "read_bytes", refuse)
        assert files.current() == before
    (tmp_path / "cert.pem").chmod(0o640)
    assert files.current().fingerprint != before.fingerprint
