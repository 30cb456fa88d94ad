"""Finds out whether a URL is of this machine."""

from urllib.parse import urlsplit


def loopback_address(url: str) -> str | None:
    """Return the address for a URL of this machine; None for other URLs.

    Browsers resolve every `*.localhost` to this machine (RFC 6761, section 6.3), but many resolvers
    do not. Such a URL also needs no proxy.
    """
    host = urlsplit(url).hostname or ""
    if host in {"127.0.0.1", "::1"}:
        return host
    return "127.0.0.1" if f".{host}".endswith(".localhost") else None
