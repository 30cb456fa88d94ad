"""Only members with the same cluster key can connect."""

import ssl

import pytest

from wraft.transport.tcp._certificates import derive_tls
from wraft.transport.tcp._tls import Tls

KEY, OTHER_KEY = "0" * 32, "1" * 32


def shake_hands(client: Tls, server: Tls) -> tuple[ssl.SSLObject, ssl.SSLObject]:
    """Make a TLS connection in memory. Raises the error of an end that refuses."""
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    ends = (
        client.client.wrap_bio(to_client, to_server, server_side=False),
        server.server.wrap_bio(to_server, to_client, server_side=True),
    )
    for _ in range(3):
        for end in ends:
            try:
                end.do_handshake()
            except ssl.SSLWantReadError:
                continue
    return ends


def test_members_with_one_key_recognize_each_other() -> None:
    client, server = shake_hands(derive_tls(KEY), derive_tls(KEY))
    assert client.version() == server.version() == "TLSv1.3"
    assert client.getpeercert(binary_form=True) != server.getpeercert(binary_form=True)


def test_another_key_is_refused_by_both_ends() -> None:
    with pytest.raises(ssl.SSLCertVerificationError):
        shake_hands(derive_tls(OTHER_KEY), derive_tls(KEY))
    stranger = derive_tls(OTHER_KEY)
    stranger.client.verify_mode = ssl.CERT_NONE
    with pytest.raises(ssl.SSLCertVerificationError):
        shake_hands(stranger, derive_tls(KEY))
