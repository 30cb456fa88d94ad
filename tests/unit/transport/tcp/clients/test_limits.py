"""What one token or a stranger sends cannot take a member's time, memory or connections."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest

from tests.unit.transport.tcp.clients.test_tcp_client import Client
from tests.unit.transport.tcp.clients.test_token_handshake import TOKEN, VERIFIER, serve, stranger
from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import Member
from tests.waiting import eventually
from wraft.transport.common.client_token import Verdict
from wraft.transport.common.framing import split
from wraft.transport.common.time_share import TimeShare
from wraft.transport.tcp import ClientLink, TcpClient, client_link, mesh

pytestmark = pytest.mark.real_clock


@asynccontextmanager
async def with_token(member: Member, received: list[bytes]) -> AsyncIterator[ClientLink]:
    link = await TcpClient(TOKEN, member.address).connect(received.append, lambda _: None)
    try:
        yield link
    finally:
        link.close("the test has ended")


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


async def test_a_token_that_buffers_too_much_loses_its_fullest_connection(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(client_link, "_MAX_BUFFERED", 300_000)
    member = await start(1)
    served = serve(member, Verdict.ACCEPTED, VERIFIER)
    async with with_token(member, []) as one, with_token(member, []) as two:
        for link, count in (one, 4), (two, 2):
            for chunk in list(split(bytes(1_000_000)))[:count]:
                link._connection.transmit(chunk)
        await eventually(lambda: served[0].is_closed, "the end of the fuller one")
        assert not served[1].is_closed


async def test_a_token_that_has_taken_all_connections_makes_room_for_others(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(client_link, "_MAX_CLIENTS", 2)
    member = await start(1)
    served = serve(member, Verdict.ACCEPTED, VERIFIER)
    async with with_token(member, []), with_token(member, []), Client(member.address).connect():
        await eventually(lambda: len(served) == 3, "the third client")
        assert [each.is_closed for each in served] == [False, True, False]


async def test_a_stranger_cannot_send_thousands_of_empty_frames(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mesh, "CONNECT_TIMEOUT", 3600)
    async with stranger(await start(1)) as connection:
        connection.writer.write(bytes(16_000))
        assert await connection.rest() == b""
