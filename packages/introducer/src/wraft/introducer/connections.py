"""The open connections, and which client address has most of them.

When all are taken, a newcomer gets one of the address that has most. Otherwise a few hostile
addresses, each within its limits, could keep everyone else out.
"""

from collections.abc import Iterator

from wraft.introducer.admission.address_limits import AddressUse
from wraft.introducer.connection import Connection, Waiting


class Connections:
    """The connections that count towards `Limits.connections`. Each method takes constant time."""

    def __init__(self) -> None:
        self.waiting = Waiting()
        self._all: set[Connection] = set()
        self._by_address: dict[AddressUse, dict[Connection, None]] = {}
        """The connections of each address, oldest first."""
        self._by_number: list[dict[AddressUse, None]] = [{}]
        """At place n, the addresses with n connections. The last place is not empty, unless it is
        the first one."""

    def __len__(self) -> int:
        return len(self._all)

    def __iter__(self) -> Iterator[Connection]:
        return iter(self._all)

    def add(self, connection: Connection, use: AddressUse | None) -> None:
        """Add a connection.

        :param use: what its address uses; None if that has no limits
        """
        self._all.add(connection)
        connection.address_use = use
        if use is not None:
            self._by_address.setdefault(use, {})[connection] = None
            self._count(use, 1)

    def remove(self, connection: Connection) -> None:
        """Remove a connection. Idempotent."""
        if connection not in self._all:
            return
        self._all.remove(connection)
        use = connection.address_use
        if use is not None:
            del self._by_address[use][connection]
            self._count(use, -1)
            if not use.connections:
                del self._by_address[use]

    def find_excess(self, use: AddressUse | None) -> Connection | None:
        """Return the newest connection of the address that has most.

        None if another connection of the address with this `use` would have no better right.
        """
        most = len(self._by_number) - 1
        if most <= (0 if use is None else use.connections) + 1:
            return None
        return next(reversed(self._by_address[next(iter(self._by_number[most]))]))

    def _count(self, use: AddressUse, change: int) -> None:
        self._by_number[use.connections].pop(use, None)
        use.connections += change
        if use.connections == len(self._by_number):
            self._by_number.append({})
        if use.connections:
            self._by_number[use.connections][use] = None
        while len(self._by_number) > 1 and not self._by_number[-1]:
            self._by_number.pop()
