"""What one token or a stranger sends cannot take a member's time, memory or connections."""

import asyncio
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from unittest.mock import Mock

import pytest

from tests.unit.transport.tcp.clients.echo import Client, Echo
from tests.unit.transport.tcp.clients.handshakes import NAME, TOKEN, VERIFIER, serve, stranger
from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import Member, check_messages, connected
from tests.waiting import eventually
from wraft.transport.common.client_token import Admission, Verdict
from wraft.transport.common.framing import split
from wraft.transport.common.time_share import TimeShare
from wraft.transport.tcp import ClientConnection
from wraft.transport.tcp import _client_connection as client_connection
from wraft.transport.tcp import _mesh as mesh
from wraft.transport.tcp._control_frames import CONTROL, LENGTH, MAX_CONTROL, encode_hello
from wraft.transport.tcp.client import TcpClient

pytestmark = pytest.mark.real_clock


@asynccontextmanager
async def with_token(member: Member, received: list[bytes]) -> AsyncIterator[ClientConnection]:
    link = await TcpClient(TOKEN, member.address).connect(received.append, lambda _: None)
    try:
        yield link
    finally:
        link.close("the test has ended")


class ManualShare(TimeShare):
    """A share that is spent while `is_open` is clear."""

    def __init__(self) -> None:
        super().__init__()
        self.is_open = asyncio.Event()
        self.is_open.set()
        self.waiting = self.pieces = 0

    @property
    def is_spent(self) -> bool:
        return not self.is_open.is_set()

    async def wait(self) -> None:
        self.waiting += 1
        await self.is_open.wait()
        self.waiting -= 1

    def __enter__(self) -> None:
        self.pieces += 1


async def test_the_input_of_a_token_waits_for_its_share_of_the_time(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    member, allowed = await start(1), asyncio.Event()
    serve(member, Verdict.ACCEPTED, VERIFIER)
    received: list[bytes] = []
    waiting: list[TimeShare] = []

    async def wait(share: TimeShare) -> None:
        waiting.append(share)
        await allowed.wait()

    async with with_token(member, received) as one, with_token(member, received) as two:
        monkeypatch.setattr(TimeShare, "is_spent", True)
        monkeypatch.setattr(TimeShare, "wait", wait)
        message = bytes(range(256)) * 400
        assert one.send(message)
        assert two.send(message)
        await eventually(lambda: len(waiting) == 2, "both connections have paused")
        assert waiting[0] is waiting[1]
        assert not received
        allowed.set()
        await eventually(lambda: received == [message] * 2, "the echoes")


async def test_handshakes_wait_for_their_share_of_the_time_and_members_do_not(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    share = ManualShare()
    monkeypatch.setattr(mesh, "TimeShare", lambda: share)
    one = await start(1)
    monkeypatch.undo()
    two = await start(2, join=one.address)
    await connected(one, two)
    admission: asyncio.Future[Admission] = asyncio.get_running_loop().create_future()
    admit = Mock(return_value=admission)
    one.transport.serve_clients(Echo, admit)
    async with stranger(one) as client:
        share.is_open.clear()
        client.send(encode_hello(TOKEN, NAME, *client.ends))
        await eventually(lambda: share.waiting == 1, "the input waits")
        await check_messages(one, two)
        assert not admit.called
        share.is_open.set()
        await eventually(lambda: admit.called, "the lookup of the token")

        # Many lookups end together when a leader is elected.
        share.is_open.clear()
        admission.set_result(Admission(Verdict.ACCEPTED, VERIFIER))
        await eventually(lambda: share.waiting == 1, "the check of the proof waits")
        pieces = share.pieces
        share.is_open.set()
        await client.frame()
        assert share.pieces > pieces


async def test_new_connections_wait_in_the_backlog_while_handshakes_have_no_time_left(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    share = ManualShare()
    monkeypatch.setattr(mesh, "TimeShare", lambda: share)
    share.is_open.clear()
    member = await start(1)
    assert member.transport._mesh is not None
    pending = member.transport._mesh._pending
    with socket.create_connection(("127.0.0.1", member.transport.port)):
        await eventually(lambda: share.waiting == 1, "the listener waits")
        assert len(pending) == 0
        share.is_open.set()
        await eventually(lambda: len(pending) == 1, "the connection is accepted")


async def test_a_token_that_buffers_too_much_loses_its_fullest_connection(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(client_connection, "_MAX_BUFFERED", 300_000)
    member = await start(1)
    served = serve(member, Verdict.ACCEPTED, VERIFIER)
    async with with_token(member, []) as one, with_token(member, []) as two:
        for link, count in (one, 4), (two, 2):
            for chunk in list(split(bytes(1_000_000)))[:count]:
                link._connection.transmit(chunk)
        await eventually(lambda: served[0].is_closed, "the end of the fuller one")
        assert not served[1].is_closed


async def test_an_unfinished_frame_counts_as_buffered(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(client_connection, "_MAX_BUFFERED", 10_000)
    member, ends = await start(1), list[str]()
    serve(member, Verdict.ACCEPTED, VERIFIER)
    link = await TcpClient(TOKEN, member.address).connect(lambda _: None, ends.append)
    tls = link._connection
    tls._encrypt(memoryview(LENGTH.pack(CONTROL | MAX_CONTROL) + bytes(15_000)))
    tls._transport.write(tls._outgoing.read())
    assert "buffer too much" in (await eventually(lambda: ends))[0]


async def test_a_token_that_has_taken_all_connections_makes_room_for_others(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(client_connection, "_MAX_CLIENTS", 2)
    member = await start(1)
    served = serve(member, Verdict.ACCEPTED, VERIFIER)
    async with with_token(member, []), with_token(member, []), Client(member.address).connect():
        await eventually(lambda: len(served) == 3, "the third client")
        assert [connection.is_closed for connection in served] == [False, True, False]


async def test_a_stranger_cannot_send_thousands_of_empty_frames(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mesh, "CONNECT_TIMEOUT", 3600)
    async with stranger(await start(1)) as connection:
        connection.writer.write(bytes(16_000))
        assert await connection.rest() == b""
