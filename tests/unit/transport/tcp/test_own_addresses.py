"""A member learns from its connections how others reach it."""

from wraft.transport.tcp.addresses import OwnAddresses


def test_addresses_of_connections_are_learned() -> None:
    own = OwnAddresses((), 7400)
    known = []
    for host in ("127.0.0.1", "fe80::1%eth0", "::ffff:192.0.2.1", "192.0.2.1", "2001:db8::1"):
        own.on_connected(host)
        known.append(own.known)
    local, outside = "127.0.0.1:7400", "192.0.2.1:7400"
    assert known == [(local,), (local,), (outside,), (outside,), (outside, "[2001:db8::1]:7400")]


def test_the_latest_addresses_replace_old_ones() -> None:
    """A machine with temporary IPv6 addresses has a new one each day."""
    own = OwnAddresses((), 7400)
    for day in range(1, 21):
        own.on_connected("192.0.2.1")
        own.on_connected(f"2001:db8::{day}")
    assert {"192.0.2.1:7400", "[2001:db8::20]:7400"} <= set(own.known)
    assert len(own.known) == 8
