"""Members find each other by addresses that change, and hostile connections keep nobody out."""

import socket
from pathlib import Path

import pytest

from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import check_messages, connected, run_program
from tests.waiting import eventually
from tools.harness.ports import free_ports
from wraft.transport.tcp import _dialer as dialer

pytestmark = [pytest.mark.slow, pytest.mark.real_clock]


async def test_members_find_each_other_by_what_they_have_stored(
    start: StartMember, tmp_path: Path
) -> None:
    """Both restart, and one of them has another address now."""
    stores = tmp_path / "one.json", tmp_path / "two.json"
    one = await start(1, addresses=stores[0])
    two = await start(2, addresses=stores[1], join=one.address)
    await connected(one, two)
    kept = one.address
    for member in one, two:
        await member.transport.stop()
    one = await start(1, addresses=stores[0], listen=kept)
    two = await start(2, addresses=stores[1])
    await connected(one, two)


async def test_the_others_learn_a_new_address(start: StartMember) -> None:
    one = await start(1)
    two, three = await start(2, join=one.address), await start(3, join=one.address)
    await connected(one, two, three)
    await three.transport.stop()
    moved = await start(3, join=one.address)
    await connected(one, two, moved)
    for member in one, two:
        mesh = member.transport._mesh
        assert mesh is not None
        assert mesh.book.entries[moved.node_id].addresses == (moved.address,)


async def test_a_member_is_found_at_the_old_address_of_another_one(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    """In container platforms, addresses move from one member to the next."""
    monkeypatch.setattr(dialer, "_SEARCH_AGAIN", 0.01)
    first, second, third = (f"127.0.0.1:{port}" for port in free_ports(3))
    one = await start(1, listen=first)
    two = await start(2, listen=second, join=first)
    # Nobody can connect to this one.
    three = await start(3, listen=None, join=first)
    await connected(one, two, three)
    await two.transport.stop()
    two = await start(2, listen=third, join=first)
    await connected(one, two, three)
    await one.transport.stop()
    one = await start(1, listen=second, join=third)
    await connected(one, two, three)


async def test_a_name_may_be_unknown_at_first(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    one = await start(1)
    known: list[bool] = []
    resolve = socket.getaddrinfo

    def getaddrinfo(host: str, port: int, *more: int, **options: int) -> object:
        if host != "db1.example":
            return resolve(host, port, *more, **options)
        if not known:
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return resolve("127.0.0.1", port, *more, **options)

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    two = await start(2, join=f"db1.example:{one.transport.port}")
    await eventually(lambda: two.events, "the name is unknown")
    assert "Name or service not known" in two.events[0].reason
    known.append(True)
    await connected(one, two)


async def test_1000_hostile_connections_keep_no_member_out(start: StartMember) -> None:
    one = await start(1)
    mesh = one.transport._mesh
    assert mesh is not None
    attackers = await run_program("tests.unit.transport.tcp.attackers", str(one.transport.port))
    try:
        await eventually(lambda: len(mesh._pending) == 256, "all places are taken")
        two = await start(2, join=one.address)
        await connected(one, two)
        await check_messages(one, two)
        assert len(mesh._pending) > 200
    finally:
        attackers.kill()
        await attackers.wait()


async def test_a_member_that_has_lost_its_disk_is_not_searched_under_its_old_id(
    start: StartMember,
) -> None:
    one = await start(1)
    old = await start("db2-0000000a", join=one.address)
    await connected(one, old)
    await old.transport.stop()
    new = await start("db2-0000000b", join=one.address)
    await connected(one, new)
    mesh = one.transport._mesh
    assert mesh is not None
    assert list(mesh.book.addresses_of(old.node_id))
    assert mesh._wanted(0.0) == {}
