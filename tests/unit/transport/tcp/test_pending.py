"""Who opens many connections competes with himself."""

from typing import Any

from wraft.transport.tcp._listener import PendingConnections


class FakeConnection:
    def __init__(self, host: str) -> None:
        self.host = host
        self.is_open = True

    def peer_host(self) -> str:
        return self.host

    def abort(self) -> None:
        self.is_open = False


def add(pending: PendingConnections, *hosts: str) -> list[Any]:
    connections: list[Any] = [FakeConnection(host) for host in hosts]
    for connection in connections:
        pending.add(connection)
    return connections


def test_the_oldest_connection_of_the_busiest_address_is_evicted() -> None:
    pending = PendingConnections(4)
    member, first, second, third = add(pending, "192.0.2.1", *["192.0.2.9"] * 3)
    add(pending, "192.0.2.9", "192.0.2.9")
    assert [connection.is_open for connection in (member, first, second, third)] == [
        True,
        False,
        False,
        True,
    ]
    assert len(pending) == 4


def test_all_addresses_of_an_ipv6_network_count_as_one() -> None:
    pending = PendingConnections(3)
    member, first, _ = add(pending, "2001:db8:1::1", "2001:db8:2:1::1", "2001:db8:2:2::1")
    add(pending, "2001:db8:2:3::1")
    assert member.is_open
    assert not first.is_open


def test_a_removed_connection_makes_room() -> None:
    pending = PendingConnections(1)
    (first,) = add(pending, "192.0.2.1")
    pending.remove(first)
    pending.remove(first)
    add(pending, "")
    assert first.is_open
