"""Rooms share a keeper's space and time, and its operator can see and delete their copies."""

import asyncio
import contextlib
import time
from pathlib import Path
from random import Random

import pytest

from tests.unit.keeper.running import LIMITS, keeper
from tools.harness.keeper_client import KeeperClient
from wraft.cli import main
from wraft.core._keeper import KeeperRequest
from wraft.core._types import COMMAND, CONFIGURATION, MAX_NAME, NOOP, EntryKind
from wraft.core._wire.codec import encode_header, encode_message
from wraft.core._wire.messages import Header, InstallSnapshot
from wraft.keeper._database import Database
from wraft.keeper._group_commit import GroupCommit, Job, open_database
from wraft.keeper._stored_copy import COPY_BYTES
from wraft.transport.keeper.frames import SEAL_BYTES, Close, Copy, Delete, Ping, Raft

pytestmark = pytest.mark.real_clock

LONGEST_HEADER = encode_header(Header("c" * MAX_NAME, 0, "s" * 100))


def held_bytes(database: Database, number: int) -> int:
    """Return the size of all values of a copy, whatever their columns, and of their rows."""
    rows = [
        row
        for table in ("copies", "entries", "chunks")
        for row in database.execute(f"SELECT * FROM keeper_{table} WHERE number = ?", (number,))
    ]
    return sum(
        64 + sum(len(value) if isinstance(value, bytes) else 8 for value in row) for row in rows
    )


def wasteful_request(rng: Random, eve: KeeperClient) -> KeeperRequest:
    if rng.random() < 0.6:
        kind: EntryKind = rng.choice([NOOP, COMMAND, CONFIGURATION])
        size, count = rng.choice([(0, 200), (256, 1), (256 if kind == NOOP else 30_000, 1)])
        return eve.next_entries([bytes(size)] * count, kind)
    size, index = rng.choice([1, 15_000, 40_000]), eve.last[0] + rng.choice([0, 1])
    name, whole = rng.randbytes(64), size * rng.choice([1, 1, 2])
    return InstallSnapshot(1, index, 1, whole, name, 0, bytes(size + SEAL_BYTES))


async def test_the_database_never_holds_more_than_is_counted(location: str) -> None:
    rng, limit = Random(1), 500_000
    async with keeper(location, f"--keep-total-bytes={limit}") as server:
        with contextlib.closing(open_database(location)) as database:
            for _ in range(250):
                async with KeeperClient(server.port, rng.randrange(12)) as eve:
                    with contextlib.suppress(AssertionError):  # The keeper is full.
                        if (await eve.enter()).is_closed:
                            continue
                        await eve.read(2**40)
                        if (choice := rng.random()) < 0.1:
                            await eve.ask(Close() if choice < 0.02 else Delete(eve.keeper_id))
                            continue
                        payload = encode_message(wasteful_request(rng, eve), LONGEST_HEADER)
                        await eve.send(Raft(eve.keeper_id, payload))
                        await eve.ask(Ping())
                rows = database.execute("SELECT number, allowance FROM keeper_copies")
                counted = {number: COPY_BYTES + 2 * allowance for number, allowance in rows}
                assert all(held_bytes(database, room) <= size for room, size in counted.items())
                assert sum(counted.values()) == server.metrics.keeper["stored_bytes"] <= limit
        assert server.metrics.keeper_refusals["full"] > 10


@pytest.mark.parametrize(
    "rooms, quiet, busy", [(1, None, None), (20, "ann", "eve")], ids=["room", "address"]
)
async def test_a_quiet_room_overtakes_a_busy_room_or_address(
    tmp_path: Path, rooms: int, quiet: str | None, busy: str | None
) -> None:
    jobs, order = GroupCommit(LIMITS), list[str]()
    await jobs.open(str(tmp_path))

    def on_busy_done(_: object) -> None:
        if not order:
            jobs.add(Job(b"quiet", lambda _: None, lambda _: order.append("quiet"), quiet))
        order.append("busy")

    for number in range(20):
        jobs.add(Job(bytes([number % rooms]), lambda _: time.sleep(0.02), on_busy_done, busy))
    await jobs.close()
    assert order == ["busy"] * 2 + ["quiet"] + ["busy"] * 18


async def test_an_operator_lists_and_deletes_copies_while_the_keeper_runs(
    location: str, capsys: pytest.CaptureFixture[str]
) -> None:
    async def run(*arguments: str) -> int:
        return await asyncio.to_thread(main, ["keeper", arguments[0], location, *arguments[1:]])

    async with (
        keeper(location) as server,
        KeeperClient(server.port) as ann,
        KeeperClient(server.port, room=1) as eve,
    ):
        for client, data in (ann, b"milk"), (eve, bytes(100_000)):
            await client.enter()
            await client.append(data)
        assert await run("list") == 0
        rows = [line.split() for line in capsys.readouterr().out.splitlines()[1:]]
        assert [(row[0], row[3]) for row in rows] == [(eve.keeper_id, "0"), (ann.keeper_id, "0")]
        assert sum(int(row[2]) for row in rows) == server.metrics.keeper["stored_bytes"]

        assert await run("delete", ann.keeper_id, "@unknown") == 1
        assert await run("delete", eve.keeper_id) == 0
        await eve.post(eve.next_entries([b"more"]))
        assert (await eve.expect(Copy)).keeper_id is None
        assert await ann.read() == [b"milk"]
        await ann.ask(Delete(ann.keeper_id))
        assert server.metrics.keeper["stored_bytes"] == 0


def test_a_mistyped_folder_gets_no_database(tmp_path: Path) -> None:
    assert main(["keeper", "list", str(tmp_path)]) == 2
    assert [*tmp_path.iterdir()] == []


async def test_other_users_cannot_read_the_database_in_an_existing_folder(tmp_path: Path) -> None:
    async with keeper(tmp_path) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        files = [tmp_path / f"keeper.sqlite3{end}" for end in ("", "-wal", "-shm")]
        assert [file.stat().st_mode & 0o777 for file in files] == [0o600] * 3
