"""Members connect over TCP, notice each other's end, and connect again."""

import asyncio

import pytest

from tests.unit.transport.tcp.clients.handshakes import as_member, stranger
from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import Member, check_messages, connected, run_program
from tests.waiting import eventually
from tools.harness.ports import free_ports
from wraft.transport.common import AddressFailed, OlderIncarnationSeen, SupersededBy

pytestmark = [pytest.mark.slow, pytest.mark.real_clock]

OTHER_KEY = "f" * 32


async def test_members_that_connect_to_each_other_concurrently_keep_one_connection(
    start: StartMember,
) -> None:
    for _ in range(10):
        addresses = [f"127.0.0.1:{port}" for port in free_ports(2)]
        one = Member(1, listen=addresses[0], join=addresses)
        two = Member(2, listen=addresses[1], join=addresses)
        await asyncio.gather(one.start(), two.start())
        await connected(one, two)
        await check_messages(one, two)
        assert one.changes == [{two.node_id}]
        assert two.changes == [{one.node_id}]
        await one.transport.stop()
        await two.transport.stop()


async def test_a_killed_process_is_lost_immediately(start: StartMember) -> None:
    """Silence ends no link here: the others learn it from the closed connection."""
    one, two = await start(1), await start(2)
    addresses = f"{one.address},{two.address}"
    process = await run_program("tests.unit.transport.tcp.members", addresses)
    try:
        await eventually(lambda: "3" * 16 in one.peers & two.peers, "the process is connected")
    finally:
        process.kill()
        await process.wait()
    await connected(one, two)
    assert one.lost == two.lost == [("3" * 16, "closed")]


@pytest.mark.parametrize("number", [1, 9])
async def test_a_restarted_member_replaces_its_old_connection(
    start: StartMember, number: int
) -> None:
    """The old connection stays open, as after a power failure."""
    peer = await start(5)
    old = await start(number, join=peer.address, incarnation=1)
    await connected(peer, old)
    new = await start(number, join=peer.address, incarnation=2)
    await eventually(lambda: old.superseded, "the old one stops")
    await connected(peer, new)
    await check_messages(peer, new)
    assert peer.lost == [(new.node_id, "restarted")]


@pytest.mark.parametrize("number", [0, 1])
async def test_a_lost_connection_is_made_again(start: StartMember, number: int) -> None:
    one = await start(1)
    two = await start(2, join=one.address)
    await connected(one, two)
    member, other = (one, two) if number else (two, one)
    mesh = member.transport._mesh
    assert mesh is not None
    mesh.table.current[other.node_id].connection._transport.abort()
    await eventually(lambda: len(one.changes) == len(two.changes) == 3, "it is lost and made again")
    await connected(one, two)
    await check_messages(one, two)


async def test_a_member_with_another_key_learns_nothing(start: StartMember) -> None:
    one = await start(1)
    other = await start(2, key=OTHER_KEY, join=one.address)
    await eventually(lambda: other.events, "it is refused")
    (event,) = other.events
    assert isinstance(event, AddressFailed)
    assert "another cluster key" in event.reason
    async with stranger(one) as connection:  # It accepts any certificate, so it gets through TLS.
        connection.send(as_member(connection.ends, OTHER_KEY))
        assert await connection.reader.read() == b""
    assert one.events == []


@pytest.mark.parametrize("older_listens", [True, False])
async def test_a_clone_stops_and_the_newer_one_learns_of_it(
    start: StartMember, older_listens: bool
) -> None:
    """The two meet each other directly: there is no other member."""
    first = await start(1, incarnation=4 if older_listens else 5)
    second = await start(1, incarnation=5 if older_listens else 4, join=first.address)
    older, newer = (first, second) if older_listens else (second, first)
    await eventually(lambda: older.superseded and newer.superseded, "both learn it")
    assert SupersededBy(5) in older.events
    assert OlderIncarnationSeen(4) in newer.events
    assert newer.superseded == older.superseded == 1


async def test_only_needed_peers_are_connected(start: StartMember) -> None:
    one = await start(1)
    two = await start(2, join=one.address)
    three = await start(3, join=one.address)
    await connected(one, two, three)
    for member in two, three:
        member.transport.choose_peers(frozenset({one.node_id}), accept_others=True)
    await eventually(lambda: two.peers == three.peers == {one.node_id}, "the others disconnect")
    assert one.peers == {two.node_id, three.node_id}
    three.transport.choose_peers(frozenset({two.node_id}), accept_others=True)
    await eventually(lambda: two.node_id in three.peers, "one of them needs the other again")


async def test_a_new_member_dials_without_waiting_to_be_needed(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.transport.tcp._mesh._ALONE_TIMEOUT", 3600)
    one = await start(1)
    new = Member(2, join=one.address)
    new.transport.choose_peers(frozenset(), accept_others=True)
    await new.start()
    try:
        await connected(one, new)
    finally:
        await new.transport.stop()


async def test_an_address_in_use_is_named(start: StartMember) -> None:
    one = await start(1)
    with pytest.raises(OSError, match=f"cannot listen on {one.address}: the address is in use"):
        await start(2, listen=one.address)
