"""A viewer reads the log. Whatever else it sends changes nothing, and members do not notice it."""

import asyncio
import time
from collections.abc import Callable
from contextlib import AsyncExitStack
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from tests.unit.keeper.running import keeper, last_refusal
from tests.waiting import eventually
from tools.harness.keeper_client import HEADER, KeeperClient, room_key
from wraft.core._types import COMMAND, Entry
from wraft.core._wire.codec import encode_message
from wraft.core._wire.messages import (
    AppendEntries,
    FetchLog,
    FetchReply,
    InstallSnapshot,
    Message,
    Removal,
    RequestVote,
)
from wraft.keeper import _group_commit as group_commit
from wraft.keeper import _viewers as viewers
from wraft.transport.keeper import frames

pytestmark = pytest.mark.real_clock

Attempt = Callable[[KeeperClient], frames.MemberFrame]


def raft(message: Message) -> Attempt:
    return lambda eve: frames.Raft(eve.keeper_id, encode_message(message, HEADER))


def hello_with_another_key(eve: KeeperClient) -> frames.Hello:
    hello = eve.hello()
    signature = room_key(99).sign(frames.signed_bytes(eve.nonce, hello.member, hello.host))
    return replace(hello, signature=signature)


ATTEMPTS: dict[str, Attempt] = {
    "hello": hello_with_another_key,
    "create": lambda _: frames.Create(),
    "delete": lambda eve: frames.Delete(eve.keeper_id),
    "relay": lambda _: frames.Relay("ann", b"hello"),
    "ping": lambda _: frames.Ping(),
    "vote": raft(RequestVote(9, 9, 9, pre=False)),
    "append": raft(AppendEntries(9, 1, 1, 2, (Entry(2, 9, COMMAND, b"beer"),))),
    "snapshot": raft(InstallSnapshot(9, 9, 9, 8, b"name", 0, bytes(8 + frames.SEAL_BYTES))),
    "removal": raft(Removal(9, 9)),
    "fetch as a member": raft(FetchLog(0)),
}


@pytest.mark.parametrize("watches", [True, False], ids=["after Watch", "immediately"])
async def test_a_changed_viewer_can_do_nothing_else(tmp_path: Path, *, watches: bool) -> None:
    async with keeper(tmp_path) as server, KeeperClient(server.port) as ann:
        copy = await ann.enter()
        await ann.append(b"milk")
        for attempt in ATTEMPTS.values():
            async with KeeperClient(server.port, member="eve") as eve:
                eve.keeper_id = ann.keeper_id
                if watches:
                    await eve.watch()
                    assert [entry.data for entry in (await eve.fetch()).entries] == [b"milk"]
                await eve.send(attempt(eve))
                answer = frames.decode_keeper_frame(await eve.socket.recv(decode=False))
                assert isinstance(answer, frames.Rejection)
                assert answer.reason == "invalid"
                await eve.socket.wait_closed()
        await ann.post(FetchLog(0))
        reply = await ann.reply(FetchReply)
        assert (reply.term, reply.last_index, reply.commit_index) == (1, 1, 0)
        assert (await ann.ask(frames.Ping())).keeper_id == copy.keeper_id
        assert [*ann.passed] == [frames.Peers({})]


async def test_a_viewer_has_one_request_at_a_time_and_creates_no_copy(tmp_path: Path) -> None:
    async with keeper(tmp_path) as server, KeeperClient(server.port) as eve:
        await eve.watch()
        await eve.send(frames.Fetch(0))
        assert (await eve.expect(frames.Copy)).keeper_id is None
        await eve.send(frames.Fetch(0))
        assert (await last_refusal(eve)).reason == "invalid"
        assert server.metrics.keeper["copies"] == server.metrics.keeper["viewers"] == 0


async def test_viewers_and_members_have_limits_of_their_own(tmp_path: Path) -> None:
    async with (
        keeper(tmp_path, "--keep-room-viewers=2", room_members=2) as server,
        KeeperClient(server.port) as one,
        KeeperClient(server.port) as two,
    ):
        await one.watch()
        await two.watch()
        await eventually(lambda: server.metrics.keeper["viewers"] == 2)
        async with KeeperClient(server.port) as third:
            await third.watch()
            assert (await last_refusal(third)).reason == "limit"
        async with KeeperClient(server.port) as ann, KeeperClient(server.port, 0, "bob") as bob:
            assert await ann.enter() == await bob.enter()


async def test_a_viewer_needs_a_token_if_members_do(tmp_path: Path) -> None:
    (tmp_path / "secret").write_text("s" * 32)
    options = "--token-secret-file", str(tmp_path / "secret")
    async with keeper(tmp_path, *options) as server, KeeperClient(server.port) as eve:
        await eve.watch()
        assert (await last_refusal(eve)).reason == "token"


async def test_a_viewer_at_another_process_gets_writes_and_moves_nobody(location: str) -> None:
    async with (
        keeper(location) as first,
        keeper(location) as second,
        KeeperClient(first.port) as ann,
        KeeperClient(second.port) as viewer,
    ):
        await ann.enter()
        await viewer.watch()
        assert (await viewer.fetch()).last_index == 0
        await viewer.send(frames.Fetch(0, waits=True))
        await ann.append(b"milk")
        assert [entry.data for entry in (await viewer.reply(FetchReply)).entries] == [b"milk"]
        await ann.append(b"eggs")


async def test_a_viewer_does_not_keep_a_copy_from_expiring(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def set_day(day: int) -> None:
        clock = SimpleNamespace(time=lambda: day * 86_400, monotonic=time.monotonic)
        monkeypatch.setattr(group_commit, "time", clock)

    set_day(100)
    async with keeper(tmp_path) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        set_day(120)
        async with KeeperClient(server.port) as viewer:
            await viewer.watch()
            await viewer.fetch()
    set_day(140)
    async with keeper(tmp_path, "--keep-days", "1") as server:
        await eventually(lambda: server.metrics.keeper["expired"] == 1)


async def test_viewers_that_wait_for_the_same_entry_share_one_read(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with (
        keeper(tmp_path) as server,
        KeeperClient(server.port) as ann,
        AsyncExitStack() as all_,
    ):
        await ann.enter()
        crowd = [await all_.enter_async_context(KeeperClient(server.port)) for _ in range(20)]
        for viewer in crowd:
            await viewer.watch()
        await asyncio.gather(*(viewer.fetch() for viewer in crowd))
        for viewer in crowd:
            await viewer.send(frames.Fetch(0, waits=True))
            await (await viewer.socket.ping())  # The keeper has the request.
        reads = Mock(wraps=viewers._read)
        monkeypatch.setattr(viewers, "_read", reads)
        await ann.append(b"milk")
        for viewer in crowd:
            assert (await viewer.reply(FetchReply)).last_index == 1
        assert reads.call_count == 1
