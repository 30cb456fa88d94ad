"""Steps to the server on which the introducer runs: its name, its port, its certificate."""

from __future__ import annotations

import socket
import ssl
from typing import Final, NamedTuple
from urllib.parse import urlsplit

from wraft.node.doctor.connection.failure import StepFailed
from wraft.transport.webrtc.signalling import loopback_address

TIMEOUT: Final = 5.0
"""Seconds for one step."""

_CERTIFICATE_ERRORS: Final = {
    9: ("is not valid yet", "Set the clock of this machine."),
    10: ("has expired", "Renew it, and let the web server load the new one."),
    18: ("is self-signed, so nothing proves whose it is", ""),
    19: ("comes from an authority that this machine does not know", ""),
    20: (
        "comes from an authority that this machine does not know, or the chain is incomplete",
        "Let the web server send the whole chain (`fullchain.pem`).",
    ),
    62: ("is for another name", "Get one for the name in the URL, or correct the URL."),
    64: ("is for another address", "Write the server's name in the URL, not its IP address."),
}
"""By the codes of OpenSSL (X509_V_ERR_...): what is wrong, and what to do."""
_GET_A_CERTIFICATE: Final = (
    "Get a certificate that browsers accept: Caddy does it by itself, certbot for nginx."
)


class Server(NamedTuple):
    """The server in a URL of an introducer."""

    host: str
    port: int
    uses_tls: bool
    loopback: str | None
    """Its address if it is this machine, whose names not every resolver knows."""


def parse_url(url: str) -> Server:
    """Return the server of a URL like wss://example.org/v1.

    :raises StepFailed: it is malformed
    """
    malformed = StepFailed("URL", f"{url} is no address of an introducer.", "Write wss://HOST/v1.")
    try:
        parts = urlsplit(url)
        uses_tls = parts.scheme == "wss"
        port = parts.port or (443 if uses_tls else 80)
    except ValueError:
        raise malformed from None
    if not parts.hostname:
        raise malformed
    return Server(parts.hostname, port, uses_tls, loopback_address(url))


def find_address(server: Server) -> str:
    """Return the server's IP address.

    :raises StepFailed: its name is unknown
    """
    if server.loopback is not None:
        return server.loopback
    try:
        found = socket.getaddrinfo(server.host, server.port, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError):
        raise StepFailed(
            "name",
            f"The name {server.host} is unknown.",
            "Correct the name in the URL, or add it to the DNS. If no name works here, this "
            "machine has no network.",
        ) from None
    return str(found[0][4][0])


def connect(server: Server) -> socket.socket:
    """Open a TCP connection.

    :raises StepFailed: the port is closed
    """
    try:
        return socket.create_connection((server.loopback or server.host, server.port), TIMEOUT)
    except ConnectionRefusedError:
        text = f"No program listens on port {server.port} of {server.host}."
        advice = (
            "Correct the port in the URL, or start the introducer, web server or MQTT broker there."
        )
    except TimeoutError:
        text = f"Port {server.port} of {server.host} does not answer."
        advice = "Start the machine, and let this TCP port through its firewall."
    except OSError as error:
        text = f"{server.host} cannot be reached: {error.strerror or error}."
        advice = "Check the network of this machine."
    raise StepFailed("port", text, advice)


def check_certificate(server: Server, connection: socket.socket) -> None:
    """Check that TLS works, and that the certificate is valid.

    :param connection: to the server; it is closed
    :raises StepFailed: it is not
    """
    context = ssl.create_default_context()
    try:
        with connection, context.wrap_socket(connection, server_hostname=server.host):
            return
    except ssl.SSLCertVerificationError as error:
        what, advice = _CERTIFICATE_ERRORS.get(
            error.verify_code, (f"is not valid: {error.verify_message}", "")
        )
        text, advice = f"The certificate {what}.", advice or _GET_A_CERTIFICATE
    except TimeoutError:
        text = f"Port {server.port} does not answer to TLS."
        advice = "Correct the port: wss:// normally uses 443."
    except OSError:
        text = f"Port {server.port} does not use TLS."
        advice = (
            "Correct the port, or write ws:// or mqtt:// if no web server with TLS is in front."
        )
    raise StepFailed("certificate", text, advice)
