"""TLS contexts. A client with a token needs only these, and not the slow-to-import certificates."""

import hashlib
import ssl
from typing import NamedTuple


class Tls(NamedTuple):
    """What a new connection needs for TLS."""

    server: ssl.SSLContext
    client: ssl.SSLContext
    fingerprint: bytes
    """The SHA-256 of this member's certificate."""


def anonymous_tls() -> Tls:
    """For a client with a token. Accepts any certificate, as the token authenticates the member."""
    server, client = new_contexts()
    client.verify_mode = ssl.CERT_NONE
    return Tls(server, client, hashlib.sha256(b"").digest())


def fingerprint_of_peer(tls: ssl.SSLObject) -> bytes:
    """Return the SHA-256 of the certificate at the other end."""
    return hashlib.sha256(tls.getpeercert(binary_form=True) or b"").digest()


def new_contexts() -> tuple[ssl.SSLContext, ssl.SSLContext]:
    """Return a server's and a client's context, both without certificates."""
    contexts = (
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER),
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT),
    )
    for context in contexts:
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        # The authority counts, not the name: a member can have any address.
        context.check_hostname = False
        context.verify_mode = ssl.CERT_REQUIRED
    contexts[0].num_tickets = 0  # Connections last long: none is resumed.
    return contexts
