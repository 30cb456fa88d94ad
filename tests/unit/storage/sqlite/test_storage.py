"""What the conformance suite (`tests/conformance/test_sqlite.py`) does not cover."""

import asyncio
import gc
import os
import threading
from pathlib import Path

import pytest
import uvloop

from tests.unit.storage.refusals import is_refusal
from tests.unit.storage.sqlite.support import (
    CLUSTER,
    append,
    checkpoint,
    connection_of,
    files,
    loaded,
    names,
    opened,
    replace_bytes,
    size,
    written,
)
from tests.waiting import eventually
from wraft.core import InvalidConfig
from wraft.core.errors import JournalDamaged, StorageInUse
from wraft.storage.sqlite import SqliteStorage

pytestmark = pytest.mark.real_clock


def threads() -> list[str]:
    return [
        thread.name for thread in threading.enumerate() if thread.name == "wraft-storage-sqlite"
    ]


@pytest.mark.parametrize("name", ["", "x" * 201, "two\nlines", "nul\0"])
def test_a_name_must_be_printable_and_short(path: Path, name: str) -> None:
    with pytest.raises(
        InvalidConfig, match="cluster_name must have 1 to 200 printable characters, not"
    ):
        SqliteStorage(path, cluster_name=name)
    with pytest.raises(InvalidConfig, match="node_id must have"):
        SqliteStorage(path, cluster_name=CLUSTER, node_id=name)
    assert names(path.parent) == []


async def test_a_record_must_be_bytes(path: Path) -> None:
    storage = SqliteStorage(path, cluster_name=CLUSTER)
    await storage.load()
    for write in (storage.append, storage.checkpoint):
        with pytest.raises(TypeError, match="record must be bytes, not NoneType"):
            write(None, print)  # type: ignore[arg-type]
    await storage.close()


async def test_the_file_is_locked_until_the_storage_is_closed(path: Path) -> None:
    storage = SqliteStorage(path, cluster_name=CLUSTER)
    with pytest.raises(StorageInUse):
        SqliteStorage(path, cluster_name=CLUSTER)
    await storage.load()
    with pytest.raises(StorageInUse):
        SqliteStorage(path, cluster_name=CLUSTER)
    await storage.close()
    assert (await loaded(path)).records == []


async def test_a_link_leads_to_the_same_journal(path: Path) -> None:
    link = path.with_name("link.db")
    await written(path, [b"record"])
    link.symlink_to(path)
    async with opened(link) as storage:
        await append(storage, b"through the link")
        assert path.with_name("member.db-wal").exists()
    assert (await loaded(path)).records == [b"record", b"through the link"]


async def test_a_storage_loads_once(path: Path) -> None:
    async with opened(path) as storage:
        with pytest.raises(RuntimeError, match="loads only once"):
            await storage.load()
    with pytest.raises(RuntimeError, match="loads only once"):
        await storage.load()


async def test_writes_before_load_and_after_close_fail(path: Path) -> None:
    storage = SqliteStorage(path, cluster_name=CLUSTER)
    assert is_refusal(await append(storage, b"too early"), "not loaded yet")
    await storage.load()
    await storage.close()
    assert is_refusal(await append(storage, b"too late"), "is closed")
    assert is_refusal(await checkpoint(storage, b"too late"), "is closed")
    assert (await loaded(path)).records == []


async def test_records_that_a_waiting_checkpoint_replaces_are_not_written(path: Path) -> None:
    order: list[str] = []
    statements: list[str] = []
    async with opened(path) as storage:
        assert await append(storage, b"after this the thread is ready") is None
        resume = threading.Event()
        connection_of(storage).set_trace_callback(statements.append)
        connection_of(storage).set_progress_handler(lambda: not resume.wait(), 1)
        storage.append(b"slow", lambda _: order.append("slow"))
        await eventually(lambda: bool(statements))
        storage.append(b"replaced", lambda _: order.append("replaced"))
        storage.checkpoint(b"all", lambda _: order.append("checkpoint"))
        storage.append(b"after", lambda _: order.append("after"))
        resume.set()
    assert order == ["slow", "replaced", "checkpoint", "after"]
    assert sum("INSERT INTO journal" in statement for statement in statements) == 2
    journal = await loaded(path)
    assert (journal.checkpoint, journal.records) == (b"all", [b"after"])


@pytest.mark.parametrize(
    "name, replacement", [("member.db", None), ("member.db", b"another"), ("member.db-wal", None)]
)
async def test_writes_to_a_removed_or_replaced_file_fail(
    path: Path, name: str, replacement: bytes | None
) -> None:
    async with opened(path) as storage:
        assert await append(storage, b"before") is None
        path.with_name(name).unlink()
        if replacement is not None:
            path.write_bytes(replacement)  # noqa: ASYNC240 - it is short
        assert is_refusal(await append(storage, b"lost"), "removed or replaced")
    assert files(path).get(name) == replacement


async def test_a_commit_does_not_read_the_times_of_the_log(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """That would make the next write slower: see `Database.write`."""
    found: list[str] = []
    stat = os.stat

    def watched(name: str | Path, **options: bool) -> os.stat_result:
        found.append(Path(name).name)
        return stat(name, **options)

    async with opened(path) as storage:
        assert await append(storage, b"after this the thread is ready") is None
        monkeypatch.setattr(os, "stat", watched)
        assert await append(storage, b"record") is None
        monkeypatch.undo()
    assert found == [path.name]


async def test_a_done_that_raises_does_not_stop_the_others(path: Path) -> None:
    errors: list[str] = []
    asyncio.get_running_loop().set_exception_handler(
        lambda _, context: errors.append(str(context["exception"]))
    )

    def bad(_: Exception | None) -> None:
        raise ValueError("a mistake")

    async with opened(path) as storage:
        storage.append(b"first", bad)
        assert await append(storage, b"second") is None
    assert errors == ["a mistake"]


async def test_close_writes_everything_and_leaves_no_thread(path: Path) -> None:
    answers: list[Exception | None] = []
    async with opened(path) as storage:
        assert threads()
        for number in range(500):
            storage.append(b"%d" % number, answers.append)
        await asyncio.gather(storage.close(), storage.close())
        assert answers == [None] * 500
        assert not threads()
    assert len((await loaded(path)).records) == 500


async def test_a_cancelled_close_still_closes(path: Path) -> None:
    async with opened(path) as storage:
        storage.append(b"record", lambda _: None)
        closing = asyncio.ensure_future(storage.close())
        await asyncio.sleep(0)
        closing.cancel()
        with pytest.raises(asyncio.CancelledError):
            await closing
    assert (await loaded(path)).records == [b"record"]


async def test_a_storage_can_be_closed_after_a_cancelled_load(path: Path) -> None:
    storage = SqliteStorage(path, cluster_name=CLUSTER)
    loading = asyncio.ensure_future(storage.load())
    await asyncio.sleep(0)
    loading.cancel()
    with pytest.raises(asyncio.CancelledError):
        await loading
    await storage.close()
    await loaded(path)


async def test_a_failed_load_unlocks_the_file(path: Path) -> None:
    await written(path, [b"first", b"second"])
    replace_bytes(path, b"second", b"sekond")
    storage = SqliteStorage(path, cluster_name=CLUSTER)
    with pytest.raises(JournalDamaged, match="record 2 has a wrong checksum"):
        await storage.load()
    assert is_refusal(await append(storage, b"x"), "not loaded yet")
    replace_bytes(path, b"sekond", b"second")
    assert (await loaded(path)).records == [b"first", b"second"]
    await storage.close()


def test_a_forgotten_storage_warns_and_closes(path: Path) -> None:
    async def forget(*, load: bool) -> None:
        storage = SqliteStorage(path, cluster_name=CLUSTER)
        if load:
            await storage.load()
            storage.append(b"record", lambda _: None)
        held = [storage]
        del storage
        with pytest.warns(ResourceWarning, match=r"unclosed journal .*member.db"):
            held.clear()

    asyncio.run(forget(load=False))
    asyncio.run(forget(load=True))
    while threads():
        pass
    assert asyncio.run(loaded(path)).records == [b"record"]


def test_a_storage_that_its_callbacks_refer_to_is_closed_too(path: Path) -> None:
    async def forget() -> None:
        storage = SqliteStorage(path, cluster_name=CLUSTER)
        await storage.load()
        done = asyncio.Event()
        storage.append(b"record", lambda _, owner=storage: done.set())  # type: ignore[misc]
        await done.wait()

    def collect() -> None:
        asyncio.run(forget())  # Python may collect it here already.
        while threads():  # The thread may hold the callback for a moment after passing it on.
            gc.collect()

    with pytest.warns(ResourceWarning, match=r"unclosed journal .*member.db"):
        collect()
    assert asyncio.run(loaded(path)).records == [b"record"]


def test_a_storage_can_be_closed_after_its_event_loop(path: Path) -> None:
    async def start() -> SqliteStorage:
        storage = SqliteStorage(path, cluster_name=CLUSTER)
        await storage.load()
        storage.append(b"record", lambda _: None)
        return storage

    storage = asyncio.run(start())
    asyncio.run(storage.close())
    assert not threads()
    assert asyncio.run(loaded(path)).records == [b"record"]


def test_it_works_on_uvloop(path: Path) -> None:
    uvloop.run(written(path, [b"first"], before=b"checkpoint"))
    assert asyncio.run(loaded(path)).records == [b"first"]


async def test_a_large_checkpoint_leaves_a_small_log(path: Path) -> None:
    large = os.urandom(12 * 1024 * 1024)
    async with opened(path) as storage:
        assert await checkpoint(storage, large) is None
        for _ in range(2):
            assert await append(storage, b"record") is None
        assert size(path.with_name("member.db-wal")) <= 4 * 1024 * 1024
    assert (await loaded(path)).checkpoint == large
    assert size(path) < 13 * 1024 * 1024


async def test_a_checkpoint_needs_space_in_the_log_and_in_the_file(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with opened(path) as storage:
        assert await checkpoint(storage, bytes(5_000_000)) is None
        await append(storage, b"now the checkpoint is in the file")
        monkeypatch.setattr(storage, "free_space", lambda: 6_000_000)
        assert storage.can_store_checkpoint(5_000_000), "it replaces the last one in the file"
        assert not storage.can_store_checkpoint(5_800_000)
    async with opened(path.with_name("empty.db")) as storage:
        monkeypatch.setattr(storage, "free_space", lambda: 6_000_000)
        assert not storage.can_store_checkpoint(5_000_000), "the file grows as well"
