"""The repeated heartbeats of idle leaders share a query, and their replies are never stale."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from msgspec.structs import replace
from websockets.exceptions import ConnectionClosed
from websockets.frames import Frame, Opcode

from tests.unit.keeper.running import close_code, keeper
from tools.harness.keeper_client import HEADER, KeeperClient
from wraft.core._wire.codec import encode_message
from wraft.core._wire.messages import AppendEntries, AppendReply, RequestVote, VoteReply
from wraft.keeper import DatabaseError, _heartbeats, _server
from wraft.keeper._stored_copy import StoredCopy, Transaction
from wraft.transport.keeper.frames import Copy, Create, Delete, Raft, Rejection, encode_frame

pytestmark = pytest.mark.real_clock

HEARTBEAT = AppendEntries(1, 1, 1, 1, (), idle=True)
CONNECT_AGAIN = 1012


async def beat(client: KeeperClient, heartbeat: AppendEntries = HEARTBEAT) -> AppendReply:
    await client.post(heartbeat)
    return await client.reply(AppendReply)


@contextlib.asynccontextmanager
async def idle_leader(port: int, room: int = 0) -> AsyncIterator[KeeperClient]:
    async with KeeperClient(port, room) as client:
        await client.ask(client.hello())
        await client.ask(Create())
        await client.append(b"milk")
        await beat(client)  # It commits the entry.
        await beat(client)
        yield client


@pytest.fixture
def answered(monkeypatch: pytest.MonkeyPatch) -> list[object]:
    """The requests that have had a job of their own."""
    requests: list[object] = []
    answer = StoredCopy.answer

    def record(*arguments: object, **options: object) -> object:
        requests.append(arguments[4])
        return answer(*arguments, **options)  # type: ignore[arg-type]

    monkeypatch.setattr(StoredCopy, "answer", record)
    monkeypatch.setattr(_server, "_IDLE_SPACE_SECONDS", 3600)
    return requests


async def test_the_heartbeats_of_many_rooms_share_one_query(
    location: str, answered: list[object], monkeypatch: pytest.MonkeyPatch
) -> None:
    queries: list[int] = []
    versions = Transaction.versions

    def record(transaction: Transaction, rooms: list[bytes]) -> object:
        queries.append(len(rooms))
        return versions(transaction, rooms)

    monkeypatch.setattr(Transaction, "versions", record)
    monkeypatch.setattr(_heartbeats, "BATCH_SECONDS", 3600)
    monkeypatch.setattr(_heartbeats, "_MAX_BATCH", 5)
    async with keeper(location) as server, contextlib.AsyncExitStack() as stack:
        leaders = [await stack.enter_async_context(idle_leader(server.port, n)) for n in range(5)]
        answered.clear()
        for _ in range(3):
            replies = await asyncio.gather(*map(beat, leaders))
            assert {(reply.accepted, reply.match_index) for reply in replies} == {(True, 1)}
        assert (answered, queries) == ([], [5, 5, 5])


@pytest.mark.parametrize("read_round", [0, 1], ids=["heartbeat", "read"])
async def test_a_leader_that_another_process_has_deposed_gets_no_further_reply(
    location: str, read_round: int
) -> None:
    async with (
        keeper(location) as first,
        keeper(location) as second,
        idle_leader(first.port) as ann,
        KeeperClient(second.port, member="bob") as bob,
    ):
        assert (await beat(ann)).accepted
        await bob.enter()
        await bob.post(RequestVote(term=2, last_log_index=1, last_log_term=1, pre=False))
        assert (await bob.reply(VoteReply)).granted
        await ann.post(replace(HEARTBEAT, read_round=read_round))
        assert await close_code(ann) == CONNECT_AGAIN
        assert [frame async for frame in unread(ann)] == []


async def unread(client: KeeperClient) -> AsyncIterator[object]:
    with contextlib.suppress(ConnectionClosed):
        async for frame in client.socket:
            yield frame


async def test_a_copy_that_another_process_has_deleted_acknowledges_nothing(location: str) -> None:
    async with (
        keeper(location) as first,
        keeper(location) as second,
        idle_leader(first.port) as ann,
        KeeperClient(second.port, member="bob") as bob,
    ):
        await bob.enter()
        await bob.ask(Delete(bob.keeper_id))
        ann.passed.clear()
        await ann.post(HEARTBEAT)
        assert (await ann.expect(Copy)).keeper_id is None
        assert not ann.passed


async def test_a_read_or_a_write_neither_waits_for_a_batch_nor_overtakes_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_heartbeats, "BATCH_SECONDS", 3600)
    async with keeper(tmp_path) as server, idle_leader(server.port) as ann:
        read = replace(HEARTBEAT, read_round=1)
        for request in HEARTBEAT, read:
            await ann.post(request)
        assert [(await ann.reply(AppendReply)).read_round for _ in range(2)] == [0, 1]
        for request in read, ann.next_entries([b"tea"]):
            await ann.post(request)
        assert [(await ann.reply(AppendReply)).match_index for _ in range(2)] == [1, 2]


async def test_a_whole_message_does_not_overtake_a_fragmented_one(tmp_path: Path) -> None:
    async with keeper(tmp_path) as server, idle_leader(server.port) as ann:
        first, second = (
            encode_frame(Raft(ann.keeper_id, encode_message(read, HEADER)))
            for read in (replace(HEARTBEAT, read_round=number) for number in (1, 2))
        )
        parts = [
            Frame(Opcode.BINARY, first[:5], fin=False),
            Frame(Opcode.CONT, first[5:]),
            Frame(Opcode.BINARY, second),
        ]
        ann.socket.transport.write(b"".join(part.serialize(mask=True) for part in parts))
        assert [(await ann.reply(AppendReply)).read_round for _ in range(2)] == [1, 2]


async def test_a_repeated_heartbeat_shows_that_the_leader_is_alive(
    tmp_path: Path, answered: list[object]
) -> None:
    async with keeper(tmp_path) as server, idle_leader(server.port) as ann:
        (room,) = server._keeper._rooms.values()  # type: ignore[union-attr]
        heard = room.keeper._heard
        answered.clear()
        await beat(ann)
        assert not answered
        assert room.keeper._heard > heard


async def test_a_lack_of_space_reaches_an_idle_leader(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_server, "_IDLE_SPACE_SECONDS", 0.2)
    async with keeper(tmp_path) as server, idle_leader(server.port) as ann:
        ann.passed.clear()
        monkeypatch.setattr(StoredCopy, "available_bytes", lambda _: 1234)
        async with asyncio.timeout(60):
            while not ann.passed:
                await beat(ann)
        assert (await ann.expect(Copy)).available_bytes == 1234


async def test_a_failed_database_acknowledges_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(*_: object, **__: object) -> None:
        raise DatabaseError("the disk is gone")

    async with keeper(tmp_path) as server, idle_leader(server.port) as ann:
        ann.passed.clear()
        monkeypatch.setattr(Transaction, "__init__", fail)
        await ann.post(HEARTBEAT)
        assert (await ann.expect(Rejection)).reason == "unavailable"
        assert not ann.passed
