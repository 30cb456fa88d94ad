"""No acknowledged write is lost: not by `kill -9`, a full disk, or several concurrent processes."""

import asyncio
import contextlib
import resource
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from unittest.mock import Mock

import psycopg
import pytest
from websockets.exceptions import WebSocketException

from tests.unit.keeper.running import close_code, keeper
from tests.waiting import eventually
from tools.harness.introducer import IntroducerProcess
from tools.harness.keeper_client import KeeperClient
from tools.harness.postgresql import Postgresql
from wraft.core._types import Entry
from wraft.core._wire.messages import AppendReply, FetchLog, RequestVote, VoteReply
from wraft.keeper import DatabaseError
from wraft.keeper._group_commit import open_database
from wraft.keeper._stored_copy import StoredCopy, Transaction
from wraft.transport.keeper.frames import Rejection

pytestmark = pytest.mark.real_clock

ROOMS = 12


@pytest.fixture
def process() -> Iterator[IntroducerProcess]:
    made = IntroducerProcess()
    yield made
    made.kill()


class Writers:
    """Leaders that write without a pause, and check their log whenever they connect."""

    def __init__(self, port: int) -> None:
        self._port = port
        self._acknowledged = [0] * ROOMS

    async def survive(self, *faults: Callable[[], object]) -> None:
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(self._write(room)) for room in range(ROOMS)]
            for fault in faults:
                await self._progress()
                await asyncio.to_thread(fault)
            await self._progress()
            for task in tasks:
                task.cancel()

    async def _progress(self) -> None:
        before = [*self._acknowledged]
        await eventually(
            lambda: all(a > b + 9 for a, b in zip(self._acknowledged, before, strict=True))
        )

    async def _write(self, room: int) -> None:
        while True:
            with contextlib.suppress(OSError, WebSocketException, AssertionError):
                async with KeeperClient(self._port, room) as ann:
                    await ann.enter()
                    items = await ann.read()
                    self._check(room, items)
                    while True:
                        await ann.append(self._item(room, ann.last[0]))
                        self._acknowledged[room] = ann.last[0]
            await asyncio.sleep(0.05)

    def _check(self, room: int, items: list[bytes]) -> None:
        count = max(len(items), self._acknowledged[room])
        if items != [self._item(room, number) for number in range(count)]:
            raise LookupError(f"room {room} has {len(items)} of {count} entries, or wrong ones")

    @staticmethod
    def _item(room: int, number: int) -> bytes:
        return f"{room} {number}".encode() * (1 + number % 300)


async def test_a_keeper_that_is_killed_under_load_loses_nothing(
    location: str, process: IntroducerProcess
) -> None:
    def restart() -> None:
        process.kill()
        process.start("--keep", location)

    restart()
    await Writers(process.port).survive(restart, restart, restart)


async def test_a_write_whose_commit_fails_is_not_acknowledged(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A kill would only rarely hit the moment between an early reply and its commit."""
    async with keeper(tmp_path) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        await ann.append(b"milk")
        with monkeypatch.context() as patch:
            patch.setattr(Transaction, "commit", Mock(side_effect=DatabaseError("I/O error")))
            with pytest.raises(AssertionError, match="reason='unavailable'"):
                await ann.append(b"eggs")
        assert await ann.read() == [b"milk"]


def test_sqlite_syncs_each_commit(tmp_path: Path) -> None:
    """A kill cannot show a missing sync, because the operating system still has the data."""
    with contextlib.closing(open_database(str(tmp_path))) as database:
        assert database.execute("PRAGMA synchronous") == [(2,)], "only FULL syncs a WAL commit"
        assert database.execute("PRAGMA fullfsync") == [(1,)], "macOS needs it to reach the disk"


async def test_a_keeper_continues_after_a_crash_of_postgresql(postgresql: Postgresql) -> None:
    def restart() -> None:
        postgresql.crash()
        postgresql.start()

    location = postgresql.new_database()
    with psycopg.connect(location, autocommit=True) as connection:  # The keeper must overrule it.
        connection.execute(f"ALTER DATABASE {connection.info.dbname} SET synchronous_commit = off")
    async with keeper(location) as server:
        await Writers(server.port).survive(restart, restart)
        assert server.metrics.keeper_refusals["unavailable"]


@pytest.mark.skipif(sys.platform != "linux", reason="it limits the files of another process")
async def test_a_full_disk_refuses_writes_until_there_is_space_again(
    tmp_path: Path, process: IntroducerProcess
) -> None:
    process.start("--keep", str(tmp_path))
    _, hard = resource.prlimit(process.pid, resource.RLIMIT_FSIZE)
    resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (500_000, hard))
    async with KeeperClient(process.port) as ann:
        await ann.enter()
        with pytest.raises(AssertionError, match="reason='full'"):  # noqa: PT012
            for _ in range(100):
                await ann.append(bytes(20_000))
        written = [bytes(20_000)] * ann.last[0]
        async with KeeperClient(process.port, member="bob") as bob:
            await bob.enter()
            assert await bob.read() == written != []
        resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (hard, hard))
        await ann.append(b"later")
        assert await ann.read() == [*written, b"later"]


async def test_a_request_that_fails_does_not_take_others_of_its_transaction_with_it(
    location: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(copy: StoredCopy, entries: list[Entry]) -> None:
        add_entries(copy, entries)
        if entries[0].data == b"poison":
            raise ValueError

    add_entries = StoredCopy.add_entries
    monkeypatch.setattr(StoredCopy, "add_entries", fail)
    async with keeper(location) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        for last, data in ((0, 0), b"milk"), ((1, 1), b"poison"), ((1, 1), b"eggs"):
            ann.last = last
            await ann.post(ann.next_entries([data]))
        assert (await ann.expect(Rejection)).reason == "unavailable"
        assert [(await ann.reply(AppendReply)).match_index for _ in range(2)] == [1, 2]
        assert await ann.read() == [b"milk", b"eggs"]


async def test_processes_that_share_a_database_vote_once_in_a_term(location: str) -> None:
    """Each server has its own thread and connection. Their members do not meet."""

    async def vote(port: int, term: int, ready: asyncio.Barrier) -> bool:
        async with KeeperClient(port) as member:
            await member.enter()
            await ready.wait()
            await member.post(RequestVote(term, 1, 1, pre=False))
            try:
                return (await member.reply(VoteReply)).granted
            except WebSocketException:  # The one that comes second sends its members away.
                return False

    async with keeper(location) as one, keeper(location) as other:
        async with KeeperClient(one.port) as ann:
            await ann.enter()
            await ann.append(b"milk")
        for term in range(2, 22):
            await eventually(
                lambda: one.metrics.keeper["rooms"] + other.metrics.keeper["rooms"] == 0
            )
            ready = asyncio.Barrier(2)
            votes = await asyncio.gather(*(vote(s.port, term, ready) for s in (one, other)))
            assert sorted(votes) == [False, True]


async def test_members_connect_again_if_their_room_has_moved_to_another_process(
    location: str,
) -> None:
    async with (
        keeper(location) as old,
        keeper(location) as new,
        KeeperClient(old.port) as ann,
        KeeperClient(new.port, member="bob") as bob,
    ):
        await ann.enter()
        await ann.append(b"milk")
        await bob.enter()
        await bob.post(RequestVote(2, 1, 1, pre=False))
        assert (await bob.reply(VoteReply)).granted
        await ann.post(FetchLog(0))
        assert await close_code(ann) == 1012


async def test_heartbeats_and_polls_write_nothing_to_postgresql(postgresql: Postgresql) -> None:
    def marks() -> object:
        """A write, and also the lock of a row, leaves the id of its transaction in the row."""
        with psycopg.connect(location) as connection:
            return connection.execute("SELECT xmin, xmax FROM keeper_copies").fetchall()

    location = postgresql.new_database()
    async with keeper(location) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        await ann.append(b"milk")
        await ann.append()
        before = marks()
        await ann.append()
        await ann.read()
        assert marks() == before


@pytest.mark.parametrize(
    "address",
    [
        "postgresql://ann:hunter2@/x?host=/none",
        "postgres://a:hunter2@[",
        "postgres://a:x@hunter2@127.0.0.1:1/x",
    ],
)
def test_an_error_of_postgresql_has_no_password(address: str) -> None:
    with pytest.raises(DatabaseError) as raised:
        open_database(address)
    assert "hunter2" not in str(raised.value)
