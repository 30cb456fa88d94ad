"""A program that is not a member connects to one member, and then to another one."""

import asyncio
import socket
from functools import partial

import pytest

from tests.unit.transport.tcp.clients.echo import Client, serve
from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import KEY, PATIENT, TIMEOUT, connected
from tests.waiting import eventually
from tools.harness.ports import free_ports
from wraft.transport.tcp import _connection as connection
from wraft.transport.tcp.client import NoMemberFound, TcpClient

pytestmark = pytest.mark.real_clock


async def test_a_client_sends_messages_of_any_size_and_is_no_peer(start: StartMember) -> None:
    member = await start(1)
    served = serve(member)
    client = Client(member.address)
    messages = [b"small", b"x" * 1_000_000]
    async with client.connect() as link:
        assert link.peer == member.node_id
        for message in messages:
            assert link.send(message)
            await eventually(partial(client.received.__contains__, message), "the echo")
    assert client.received == messages
    assert (member.peers, member.received) == (frozenset(), {})
    await eventually(lambda: served[0].is_closed, "the member has noticed the end")
    assert client.ends == []


async def test_after_a_loss_the_client_finds_a_member_that_it_was_not_told(
    start: StartMember,
) -> None:
    one = await start(1)
    two = await start(2, join=one.address)
    await connected(one, two)
    for member in one, two:
        serve(member)
    client = Client(one.address)
    async with client.connect():
        await one.transport.stop()
        await eventually(lambda: client.ends, "the end")
        assert client.ends == ["the member is stopping"]
    async with client.connect() as link:
        assert link.peer == two.node_id


async def test_each_failure_has_its_reason(start: StartMember) -> None:
    member = await start(1)
    (port,) = free_ports(1)
    with pytest.raises(NoMemberFound, match=f"127.0.0.1:{port}: .*refused") as nobody:
        async with Client(f"127.0.0.1:{port}").connect():
            pass
    assert not nobody.value.is_final
    with pytest.raises(NoMemberFound, match="it has another cluster key") as stranger:
        async with Client(member.address, key="f" * 32).connect():
            pass
    assert stranger.value.is_final
    with pytest.raises(ValueError, match="no address"):
        Client()


async def test_a_member_refuses_clients_if_it_serves_none_or_too_many(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.transport.tcp._client_connection._MAX_CLIENTS", 1)
    one = await start(1)
    reasons: list[str] = []
    client = await TcpClient(KEY, one.address).connect(lambda _: None, reasons.append)
    await eventually(lambda: reasons, "the refusal")
    client.close("")
    assert reasons == ["this member serves no clients"]
    served = serve(one)
    async with Client(one.address).connect():
        served[0].link.close("enough")
        mesh = one.transport._mesh
        assert mesh is not None
        await eventually(lambda: not mesh.clients._clients, "there is room again")
    async with Client(one.address).connect():
        with pytest.raises(NoMemberFound, match="this member has 1 clients already"):
            async with Client(one.address).connect():
                pass


async def test_a_client_that_never_reads_keeps_no_socket_of_the_member(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    """For example a program that is suspended, while its machine still answers."""
    monkeypatch.setattr(connection, "_CLOSE_TIMEOUT", 0.01)
    member = await start(1)
    served = serve(member)
    async with Client(member.address, settings=PATIENT).connect() as link:
        link._connection._transport.pause_reading()
        for _ in range(10):  # until the buffers of the system are full, too
            while served[0].link.send(bytes(50_000)):
                pass
            await asyncio.sleep(0.01)
        served[0].link.close("it reads too slowly")
        mesh = member.transport._mesh
        assert mesh is not None
        await eventually(lambda: not mesh._open, "the socket is closed")


async def test_an_address_that_does_not_answer_keeps_no_client_waiting(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    """For example one that only the members can reach, or that of a machine without power."""
    member = await start(1)
    serve(member)
    monkeypatch.setattr("wraft.transport.tcp.client.CONNECT_TIMEOUT", 3600)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address = f"127.0.0.1:{silent.getsockname()[1]}"
        client = Client(address, member.address)
        async with asyncio.timeout(TIMEOUT), client.connect() as link:
            assert link.peer == member.node_id
