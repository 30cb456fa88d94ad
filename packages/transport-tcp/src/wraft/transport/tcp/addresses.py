"""Addresses of members: a host or an IP address, and a port."""

from collections.abc import Sequence
from typing import Final, NamedTuple

MAX_LENGTH: Final = 300
"""Characters of an address. A host name has at most 253."""


class Address(NamedTuple):
    """Where a member listens. The host is "" for all interfaces of the machine."""

    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def parse_address(text: str, *, listen: bool = False) -> Address:
    """Parse `host:port`, `192.0.2.1:port` or `[2001:db8::1]:port`.

    :param listen: also accept `:port`, for all interfaces, and port 0, for any free one
    :raises ValueError: it is malformed
    """
    host, colon, port = str(text).rpartition(":")
    is_bracketed = host.startswith("[") and host.endswith("]")
    if is_bracketed:
        host = host[1:-1]
    is_number = port.isascii() and port.isdigit() and len(port) <= 5
    if (
        not colon
        or not is_number
        or not (0 if listen else 1) <= int(port) <= 65535
        or (":" in host) != is_bracketed
        or not (host or listen)
        or len(text) > MAX_LENGTH
        or any(character.isspace() or character in "/@[]" for character in host)
        or not _is_name(host)
    ):
        raise ValueError(f"{text!r} is not an address like db1.example:7400 or [2001:db8::1]:7400")
    return Address(host, int(port))


def _is_name(host: str) -> bool:
    """Whether the system can look it up. For others `getaddrinfo` raises no `OSError`."""
    try:
        host.encode("idna")
    except UnicodeError:
        return False
    return True


def parse_addresses(texts: str | Sequence[str]) -> tuple[Address, ...]:
    """Parse a sequence of addresses, or a text with commas between them.

    :raises ValueError: one is malformed
    """
    if isinstance(texts, str):
        texts = texts.split(",") if texts else ()
    return tuple(parse_address(text.strip()) for text in texts)
