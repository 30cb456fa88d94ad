"""Which thread makes each commit, and the order of records and answers."""

import asyncio
import sqlite3
import threading
import time
from collections.abc import Callable, Sequence
from math import inf
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.support import (
    append,
    checkpoint,
    connection_of,
    loaded,
    opened,
    size,
    until,
)
from wraft.core import StorageError, StorageFull
from wraft.storage.sqlite import SqliteStorage, database, writer
from wraft.storage.sqlite.writer import FAST_COMMITS, SMALL_RECORD, Writer

LOOP, THREAD = "loop", "thread"


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "member.db"


@pytest.fixture
def fast(monkeypatch: pytest.MonkeyPatch) -> None:
    """Every commit counts as fast, and one of them is enough."""
    monkeypatch.setattr(writer, "FAST_COMMIT", inf)
    monkeypatch.setattr(writer, "FAST_COMMITS", 1)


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


@pytest.mark.parametrize("limit, later", [(inf, LOOP), (0.0, THREAD)])
async def test_the_loop_writes_after_a_number_of_fast_commits(
    path: Path, monkeypatch: pytest.MonkeyPatch, limit: float, later: str
) -> None:
    monkeypatch.setattr(writer, "FAST_COMMIT", limit)
    async with opened(path) as storage:
        found = watch_commits(storage)
        await append_each(storage, FAST_COMMITS + 2)
    assert found == [THREAD] * FAST_COMMITS + [later] * 2
    assert len((await loaded(path)).records) == len(found)


@pytest.mark.usefixtures("fast")
async def test_after_a_slow_commit_the_thread_writes_again(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with opened(path) as storage:
        await append_each(storage, 1)
        found = watch_commits(storage)
        monkeypatch.setattr(writer, "FAST_COMMIT", 0.0)
        await append_each(storage, 3)
        monkeypatch.setattr(writer, "FAST_COMMIT", inf)
        await append_each(storage, 2)
    assert found == [LOOP, THREAD, THREAD, THREAD, LOOP]


@pytest.mark.usefixtures("fast")
async def test_the_thread_writes_large_records_checkpoints_and_several_records(path: Path) -> None:
    async with opened(path) as storage:
        await append_each(storage, 1)
        found = watch_commits(storage)
        assert await append(storage, bytes(SMALL_RECORD + 1)) is None
        assert await append(storage, bytes(SMALL_RECORD)) is None
        assert await checkpoint(storage, b"small") is None
        assert await append(storage, b"one", b"two") is None
    assert found == [THREAD, LOOP, THREAD, THREAD]


@pytest.mark.usefixtures("fast")
async def test_the_loop_waits_for_jobs_in_the_thread(path: Path) -> None:
    order: list[str] = []
    async with opened(path) as storage:
        await append_each(storage, 1)
        found = watch_commits(storage)
        resume = threading.Event()
        connection_of(storage).set_progress_handler(lambda: not resume.wait(10), 1)
        storage.append(bytes(SMALL_RECORD + 1), lambda _: order.append("first"))
        await until(lambda: bool(found))
        storage.append(b"small", lambda _: order.append("second"))
        await asyncio.sleep(0)
        assert not order
        resume.set()
    assert order == ["first", "second"]
    assert found == [THREAD, THREAD]
    assert [len(one) for one in (await loaded(path)).records] == [6, SMALL_RECORD + 1, 5]


@pytest.mark.usefixtures("fast")
async def test_an_error_in_the_loop_fails_all_later_writes(path: Path) -> None:
    async with opened(path) as storage:
        await append_each(storage, 1)
        found = watch_commits(storage)
        connection = connection_of(storage)
        (pages,) = connection.execute("PRAGMA page_count").fetchone()
        connection.execute(f"PRAGMA max_page_count = {pages}")
        while (first := await append(storage, bytes(SMALL_RECORD))) is None:
            pass
        connection.execute("PRAGMA max_page_count = 100000")
        count = len(found)
        assert isinstance(first, StorageFull)
        assert await append(storage, b"small") is first
        assert await append(storage, b"two", b"at once") is first
        assert found == [LOOP] * count, "no later write is attempted"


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
            spin(lambda number=number: calls[0] == number)  # type: ignore[misc]
        spin(lambda: one._problem is not None)
    assert answers[0] is None
    assert isinstance(answers[1], StorageError)
    assert (await loaded(path)).records == [b"record", b"1"]


def spin(condition: Callable[[], bool]) -> None:
    """Block until something happens in the other thread."""
    end = time.monotonic() + 10
    while not condition() and time.monotonic() < end:
        time.sleep(0.0001)
    assert condition()


@pytest.mark.usefixtures("fast")
async def test_the_thread_merges_a_long_log_after_it_has_acknowledged(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(database, "LONG_LOG", 100_000)
    merges: list[tuple[str, int]] = []
    async with opened(path) as storage:
        await append_each(storage, 1)
        opened_database = writer_of(storage)._database
        merge_log = opened_database.merge_log
        found = watch_commits(storage)
        loop = threading.current_thread()
        answers: list[Exception | None] = []

        def watched() -> None:
            who = LOOP if threading.current_thread() is loop else THREAD
            merges.append((who, len(found)))
            if who == THREAD:
                spin(lambda: len(answers) == len(found))
            merge_log()

        monkeypatch.setattr(opened_database, "merge_log", watched)
        while len(answers) < 200:
            answers.append(await append(storage, bytes(1000)))
        assert size(path.with_name("member.db-wal")) < 200_000
        assert size(path) > 100_000, "the log is merged into the file"
    assert answers == [None] * 200
    assert len(merges) > 4
    assert all(who == found[count - 1] == THREAD for who, count in merges)
    assert found.count(LOOP) > 150
    assert (await loaded(path)).records == [b"record"] + [bytes(1000)] * 200
