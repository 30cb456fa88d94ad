"""Which thread makes each commit, and the order of records and answers."""

import asyncio
import sqlite3
import threading
from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.support import (
    append,
    checkpoint,
    connection_of,
    loaded,
    opened,
    size,
)
from tests.waiting import eventually, wait_until
from wraft.core import StorageError
from wraft.storage.sqlite import SqliteStorage
from wraft.storage.sqlite import _database as database
from wraft.storage.sqlite._storage import Writer

pytestmark = pytest.mark.real_clock

LOOP, THREAD = "loop", "thread"


def writer_of(storage: SqliteStorage) -> Writer:
    assert storage._writer is not None
    return storage._writer


def watch_commits(storage: SqliteStorage) -> list[str]:
    """Return a list to which each later commit adds who makes it."""
    found: list[str] = []
    write = writer_of(storage)._database.write
    loop = threading.current_thread()

    def watched(checkpoint: bytes | None, records: Sequence[bytes]) -> None:
        found.append(LOOP if threading.current_thread() is loop else THREAD)
        write(checkpoint, records)

    writer_of(storage)._database.write = watched  # type: ignore[method-assign]
    return found


async def append_each(storage: SqliteStorage, count: int) -> None:
    """Append records one after the other."""
    for _ in range(count):
        assert await append(storage, b"record") is None


async def test_the_event_loop_never_waits_for_the_disk(path: Path) -> None:
    """However fast the earlier commits were: the next one may hang."""
    async with opened(path) as storage:
        found = watch_commits(storage)
        await append_each(storage, 50)
        assert await checkpoint(storage, b"small") is None
    assert found == [THREAD] * 51


async def test_records_that_arrive_during_a_commit_share_the_next_one(path: Path) -> None:
    order: list[bytes] = []
    async with opened(path) as storage:
        await append_each(storage, 1)
        found = watch_commits(storage)
        resume = threading.Event()
        connection_of(storage).set_progress_handler(lambda: not resume.wait(10), 1)
        storage.append(b"1", lambda _: order.append(b"1"))
        await eventually(lambda: bool(found))
        storage.append(b"2", lambda _: order.append(b"2"))
        await asyncio.sleep(0)
        storage.append(b"3", lambda _: order.append(b"3"))
        await asyncio.sleep(0)
        assert not order
        resume.set()
    assert order == [b"1", b"2", b"3"]
    assert len(found) == 2
    assert (await loaded(path)).records == [b"record", *order]


async def test_a_commit_that_succeeds_before_one_that_fails_is_acknowledged(path: Path) -> None:
    """The loop may learn of a commit after the next one has failed in the thread."""
    answers: list[Exception | None] = []
    async with opened(path) as storage:
        await append_each(storage, 1)
        one = writer_of(storage)
        write, calls = one._database.write, [0]

        def failing(checkpoint: bytes | None, records: Sequence[bytes]) -> None:
            calls[0] += 1
            if calls[0] == 2:
                raise sqlite3.OperationalError("disk I/O error")
            write(checkpoint, records)

        one._database.write = failing  # type: ignore[method-assign]
        for number in (1, 2):
            storage.append(b"%d" % number, answers.append)
            one._hand_over()
            wait_until(lambda number=number: calls[0] == number)  # type: ignore[misc]
        wait_until(lambda: one._error is not None)
    assert answers[0] is None
    assert isinstance(answers[1], StorageError)
    assert (await loaded(path)).records == [b"record", b"1"]


async def test_the_thread_merges_a_long_log_after_it_has_acknowledged(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(database, "LONG_WAL", 100_000)
    merges: list[tuple[str, int]] = []
    async with opened(path) as storage:
        await append_each(storage, 1)
        opened_database = writer_of(storage)._database
        merge_wal = opened_database.merge_wal
        found = watch_commits(storage)
        loop = threading.current_thread()
        answers: list[Exception | None] = []

        def watched() -> None:
            who = LOOP if threading.current_thread() is loop else THREAD
            merges.append((who, len(found)))
            if who == THREAD:
                wait_until(lambda: len(answers) == len(found))
            merge_wal()

        monkeypatch.setattr(opened_database, "merge_wal", watched)
        while len(answers) < 200:
            answers.append(await append(storage, bytes(1000)))
        assert size(path.with_name("member.db-wal")) < 200_000
        assert size(path) > 100_000, "the log is merged into the file"
    assert answers == [None] * 200
    assert len(merges) > 4
    assert all(who == found[count - 1] == THREAD for who, count in merges)
    assert (await loaded(path)).records == [b"record"] + [bytes(1000)] * 200
