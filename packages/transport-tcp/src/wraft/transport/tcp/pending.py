"""Accepted connections that have proved nothing yet. They must not keep a member out.

There is room for a limited number. A new connection takes the place of the oldest one from the
address that has the most. So who opens many connections competes with himself, and a member has the
time that it takes to fill all places to prove who it is.
"""

import ipaddress
from collections import defaultdict

from wraft.transport.tcp.connection import Connection


class PendingConnections:
    """At most `limit` connections."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._networks: defaultdict[str, dict[Connection, None]] = defaultdict(dict)
        self._places: dict[Connection, str] = {}

    def __len__(self) -> int:
        return len(self._places)

    def add(self, connection: Connection) -> None:
        """Add a new connection, and close another one if there are too many."""
        if len(self._places) >= self._limit:
            largest = max(self._networks, key=lambda network: len(self._networks[network]))
            oldest = next(iter(self._networks[largest]))
            self.remove(oldest)
            oldest.abort()
        network = _network(connection.peer_host())
        self._networks[network][connection] = None
        self._places[connection] = network

    def remove(self, connection: Connection) -> None:
        """Remove a connection that has proved who it is, or has ended. Idempotent."""
        network = self._places.pop(connection, None)
        if network is not None:
            del self._networks[network][connection]
            if not self._networks[network]:
                del self._networks[network]


def _network(host: str) -> str:
    """Return what one machine can choose its addresses from: an IPv4 address, or an IPv6 /48."""
    try:
        address = ipaddress.ip_address(host.partition("%")[0])
    except ValueError:
        return ""
    if isinstance(address, ipaddress.IPv6Address) and address.ipv4_mapped is None:
        return address.exploded[:14]
    return str(address)
