"""Finds the address of a client, also behind reverse proxies.

A proxy adds its client's address to a header. Anyone can send that header, so it is honoured only
on connections from a proxy that the operator trusts.
"""

import ipaddress
from collections.abc import Sequence
from functools import lru_cache
from typing import Final

_CACHED_PROXIES: Final = 1024

Address = ipaddress.IPv4Address | ipaddress.IPv6Address
Network = ipaddress.IPv4Network | ipaddress.IPv6Network

HEADER: Final = "X-Forwarded-For"
THIS_MACHINE: Final = ("127.0.0.0/8", "::1")
"""The proxies that are trusted by default."""
_UNKNOWN: Final = "unknown"
"""All clients with a malformed address count as this one. Otherwise they would have no limits."""
_IPV6_PREFIX: Final = 56
_MAX_PROXIES: Final = 16
"""How many addresses in the header are read, starting from the last."""


class ClientAddresses:
    """Finds the addresses of clients.

    :param proxies: the trusted ones, as addresses like `192.0.2.1` or networks like `10.0.0.0/8`
    :raises ValueError: one of them is malformed.
    """

    def __init__(self, proxies: Sequence[str]) -> None:
        self._networks = [parse_network(network) for network in proxies]
        self.is_proxy = lru_cache(_CACHED_PROXIES)(self._is_proxy)
        """Whether the connections of an address come from a trusted proxy."""

    def _is_proxy(self, peer: str) -> bool:
        address = parse_address(peer)
        return not peer if address is None else self._is_trusted(address)

    def find(self, peer: str, forwarded: Sequence[str]) -> str | None:
        """Return the address that a client's limits apply to (for IPv6, its /56 network).

        None if it is this machine, or a trusted proxy sends no header.

        :param peer: the address at the other end of the connection; "" for a Unix socket
        :param forwarded: all values of `HEADER`
        """
        if not self.is_proxy(peer):
            address = parse_address(peer)
        elif forwarded:
            address = self._first_untrusted(forwarded)
        else:
            return None
        if address is None:
            return _UNKNOWN
        return None if address.is_loopback else _subscriber(address)

    def _first_untrusted(self, forwarded: Sequence[str]) -> Address | None:
        """Return the last address that is not a trusted proxy; if there is none, the first one.

        Each proxy appends its client's address, and anything before that can be forged. Returns
        None if the address is malformed.
        """
        address = None
        for text in reversed(",".join(forwarded).rsplit(",", _MAX_PROXIES)[-_MAX_PROXIES:]):
            address = parse_address(text)
            if address is None or not self._is_trusted(address):
                break
        return address

    def _is_trusted(self, address: Address) -> bool:
        return any(address in network for network in self._networks)


def parse_network(text: str) -> Network:
    """Convert an address or a network in CIDR notation.

    :raises ValueError: it is neither.
    """
    try:
        return ipaddress.ip_network(text.strip(), strict=False)
    except ValueError:
        raise ValueError(
            f"{text!r} is not an address like 192.0.2.1 or a network like 10.0.0.0/8"
        ) from None


def parse_address(text: str) -> Address | None:
    """Convert an address, perhaps with a port or an IPv6 zone. None if it is malformed."""
    text = text.strip()
    if text.startswith("["):
        text = text[1:].partition("]")[0]
    elif text.count(":") == 1:
        text = text.partition(":")[0]
    try:
        address = ipaddress.ip_address(text.partition("%")[0])
    except ValueError:
        return None
    mapped = address.ipv4_mapped if isinstance(address, ipaddress.IPv6Address) else None
    return mapped or address


def _subscriber(address: Address) -> str:
    """Return the address; for IPv6 the /56 network.

    Many providers give each subscriber a network of that size (RIPE-690). With /64, a single home
    could appear as 256 clients.
    """
    if isinstance(address, ipaddress.IPv4Address):
        return str(address)
    return str(ipaddress.IPv6Network((address, _IPV6_PREFIX), strict=False))
