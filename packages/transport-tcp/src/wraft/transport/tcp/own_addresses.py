"""The addresses at which others reach this member, if the program does not name them."""

import ipaddress
from typing import Final

from wraft.transport.tcp.addresses import Address

_MAX_HOSTS: Final = 8


class OwnAddresses:
    """Learns them from connections: the address of this machine that a peer is connected to.

    :param given: the addresses that the program names; then nothing is learned
    :param port: the port that this member listens on; 0: it does not listen
    """

    def __init__(self, given: tuple[str, ...], port: int) -> None:
        self.known = given
        self._learns = bool(port) and not given
        self._port = port
        self._hosts: dict[str, None] = {}

    def on_connected(self, host: str) -> None:
        """Take the IP address at this end of a connection."""
        host = _plain(host)
        if not self._learns or ipaddress.ip_address(host).is_link_local:
            return
        is_known = host in self._hosts
        self._hosts.pop(host, None)
        self._hosts[host] = None  # The latest one comes last.
        if is_known:
            return
        if len(self._hosts) > _MAX_HOSTS:
            del self._hosts[next(iter(self._hosts))]
        # Another machine cannot use the loopback address.
        outside = [each for each in self._hosts if not ipaddress.ip_address(each).is_loopback]
        self.known = tuple(str(Address(each, self._port)) for each in outside or self._hosts)


def _plain(host: str) -> str:
    """Return the address without its interface, and an IPv4 address as such."""
    address = ipaddress.ip_address(host.partition("%")[0])
    mapped = address.ipv4_mapped if isinstance(address, ipaddress.IPv6Address) else None
    return str(mapped or address)
