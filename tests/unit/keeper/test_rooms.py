"""Members enter a room of a keeper, create its copy, write to it, and reach each other."""

import asyncio
import sys
from pathlib import Path

import pytest
from websockets.exceptions import InvalidStatus

from tests.unit.keeper.running import keeper, last_refusal
from tests.waiting import eventually
from tools.harness.introducer import IntroducerProcess
from tools.harness.keeper_client import KeeperClient
from wraft import introducer
from wraft.cli import main
from wraft.core._wire.messages import FetchLog, FetchReply, RequestVote, TimeoutNow, VoteReply
from wraft.introducer._handshake import KEEPER_PATH
from wraft.introducer._metrics import prometheus_text
from wraft.transport.keeper import frames
from wraft.transport.keeper.frames import Copy, Create, Delete, Peers, Ping, Relay

pytestmark = pytest.mark.real_clock


async def test_a_copy_outlasts_its_members_and_the_server(tmp_path: Path) -> None:
    assert KEEPER_PATH == frames.PATH
    async with keeper(tmp_path) as server, KeeperClient(server.port) as ann:
        assert await ann.ask(ann.hello()) == Copy(None, 0, 16_000_000, 0)
        created = await ann.ask(Create())
        assert await ann.ask(Create()) == created
        await ann.append(b"milk", b"eggs")
    async with keeper(tmp_path) as server, KeeperClient(server.port, member="bob") as bob:
        assert (await bob.enter()).keeper_id == created.keeper_id
        assert await bob.read() == [b"milk", b"eggs"]


async def test_all_members_learn_of_a_new_copy_and_of_its_end(tmp_path: Path) -> None:
    async with (
        keeper(tmp_path) as server,
        KeeperClient(server.port) as ann,
        KeeperClient(server.port, member="bob") as bob,
    ):
        await bob.ask(bob.hello())
        first = await ann.enter()
        assert await bob.expect(Copy) == first
        await ann.append(b"milk")
        assert (await ann.ask(Delete("@" + "1" * 32))).keeper_id == first.keeper_id
        assert (await ann.ask(Delete(ann.keeper_id))).keeper_id is None
        assert (await bob.expect(Copy)).keeper_id is None
        assert server.metrics.keeper["stored_bytes"] == server.metrics.keeper["copies"] == 0

        assert (await bob.ask(Create())).keeper_id not in (None, first.keeper_id)
        await ann.post(ann.next_entries([b"for the old copy"]))
        await ann.expect(Copy)
        await ann.ask(Ping())
        assert not any(isinstance(frame, frames.Raft) for frame in ann.passed)
        assert await bob.read() == []


async def test_replies_come_in_order_and_only_to_the_connection_that_asked(tmp_path: Path) -> None:
    async with (
        keeper(tmp_path) as server,
        KeeperClient(server.port) as ann,
        KeeperClient(server.port) as clone,
    ):
        await ann.enter()
        await ann.append(b"milk")
        await ann.post(TimeoutNow(1))  # not for a keeper
        for after in range(200):
            await ann.post(FetchLog(after))
        assert [(await ann.reply(FetchReply)).request.after for _ in range(200)] == [*range(200)]
        assert server.metrics.keeper["transactions"] < 100

        await ann.post(RequestVote(2, 1, 1, pre=False))
        await eventually(lambda: server.metrics.keeper["requests"] == 202)
        await clone.enter()
        assert (await last_refusal(ann)).reason == "replaced"
        await clone.post(RequestVote(2, 1, 1, pre=False))
        assert not (await clone.reply(VoteReply)).granted


async def test_a_leader_that_leaves_is_forgotten_immediately(tmp_path: Path) -> None:
    async with keeper(tmp_path) as server, KeeperClient(server.port, member="bob") as bob:
        await bob.enter()
        assert await bob.expect(Peers) == Peers({})
        async with KeeperClient(server.port) as ann:
            await ann.enter()
            await ann.append(b"milk")
            assert [*(await bob.expect(Peers)).members] == ["ann"]
            await bob.post(FetchLog(0))
            assert (await bob.reply(FetchReply)).leader_silence is not None
        assert await bob.expect(Peers) == Peers({})
        await bob.post(FetchLog(0))
        assert (await bob.reply(FetchReply)).leader_silence is None


async def test_a_room_without_a_copy_relays_within_itself_and_stores_nothing(
    tmp_path: Path,
) -> None:
    def files() -> list[bytes]:  # Readers change SQLite's shared memory.
        return [path.read_bytes() for path in tmp_path.iterdir() if not path.name.endswith("-shm")]

    async with (
        keeper(tmp_path) as server,
        KeeperClient(server.port) as ann,
        KeeperClient(server.port, member="bob") as bob,
        KeeperClient(server.port, room=1) as stranger,
    ):
        await stranger.enter()
        stored = files()
        await bob.ask(bob.hello())
        await ann.ask(ann.hello())
        await stranger.send(Relay("bob", b"from another room"))
        await stranger.ask(Ping())
        await ann.send(Relay("bob", b"hello"))
        assert await bob.expect(Relay) == Relay("ann", b"hello")
        await ann.ask(Ping())
        assert files() == stored != []


async def test_heartbeats_and_polls_write_nothing(tmp_path: Path) -> None:
    def files() -> list[bytes]:
        return [file.read_bytes() for file in sorted(tmp_path.glob("*[3l]"))]

    async with keeper(tmp_path) as server:
        async with KeeperClient(server.port) as ann:
            await ann.enter()
            await ann.append(b"milk")
            await ann.append()
            before = files()
            assert len(before) == 2
            await ann.append()
            await ann.read()
            await ann.post(RequestVote(2, 1, 1, pre=True))
            assert (await ann.reply(VoteReply)).granted
        async with KeeperClient(server.port, member="bob") as bob:
            await bob.enter()
        await eventually(lambda: server.metrics.keeper["rooms"] == 0)
        assert files() == before
        text = prometheus_text(server.counts(), server.metrics)
        assert "\nintroducer_keeper_copies 1.0\n" in text
        assert "\nintroducer_keeper_requests_total 6.0\n" in text


async def test_an_introducer_without_a_keeper_says_so() -> None:
    async with introducer.serve() as server:
        with pytest.raises(InvalidStatus) as raised:
            await KeeperClient(server.port).__aenter__()
    assert b"--keep" in raised.value.response.body


def test_the_command_says_why_the_keeper_cannot_start(
    tmp_path: Path,
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def error(location: object) -> str:
        assert main(["introducer", "--port", "0", "--keep", str(location)]) == 1
        return capsys.readouterr().err

    (tmp_path / "keeper.sqlite3").touch()
    assert "Choose a directory" in error(tmp_path / "keeper.sqlite3")
    assert "postgresql://" in error("mysql://host/database")
    monkeypatch.setitem(sys.modules, "wraft.keeper._postgresql", None)
    assert '"psycopg[binary]"' in error("postgresql://host/database")
    monkeypatch.setitem(sys.modules, "wraft.keeper", None)
    assert 'pip install "./packages/introducer[keeper]"' in error(tmp_path)


async def test_processes_share_one_database(tmp_path: Path) -> None:
    async def write(room: int) -> None:
        async with KeeperClient(processes[room % 2].port, room) as ann:
            await ann.enter()
            for _ in range(20):
                await ann.append(bytes([room]))

    processes = [IntroducerProcess(), IntroducerProcess()]
    try:
        for process in processes:
            process.start("--keep", str(tmp_path))
        await asyncio.gather(*map(write, range(8)))
    finally:
        for process in processes:
            process.kill()
    async with keeper(tmp_path) as server:
        for room in range(8):
            async with KeeperClient(server.port, room) as bob:
                await bob.enter()
                assert await bob.read() == [bytes([room])] * 20
