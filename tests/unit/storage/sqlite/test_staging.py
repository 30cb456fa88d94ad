"""A staged checkpoint is the same as any other, but its own commit is short."""

import asyncio
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path
from random import Random

import pytest

from tests.unit.storage.sqlite.support import append, checkpoint, loaded, opened, written
from wraft.core import Journal
from wraft.storage.sqlite import SqliteStorage, _journal

pytestmark = pytest.mark.real_clock

CONTENT = Random(1).randbytes(50_500)


@pytest.fixture(autouse=True)
def small_parts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_journal, "PART", 5000)


def stage(storage: SqliteStorage, content: bytes = CONTENT) -> asyncio.Future[Exception | None]:
    answer: asyncio.Future[Exception | None] = asyncio.get_running_loop().create_future()
    storage.stage_checkpoint(content, answer.set_result)
    return answer


@pytest.mark.parametrize("head, tail", [(b"head", b"tail"), (b"", b"")])
async def test_the_commit_of_a_staged_checkpoint_adds_only_its_ends(
    tmp_path: Path, head: bytes, tail: bytes
) -> None:
    path, statements = tmp_path / "journal", list[str]()
    await written(path, [b"old"], before=b"old checkpoint")
    async with opened(path) as storage:
        assert await stage(storage) is None
        assert await append(storage, b"replaced") is None
        assert storage._writer is not None
        storage._writer._database._connection.set_trace_callback(statements.append)
        assert await checkpoint(storage, head + CONTENT + tail) is None
        assert sum(statement.startswith("INSERT") for statement in statements) == 2
        assert await append(storage, b"new") is None
    assert await loaded(path) == Journal([b"new"], head + CONTENT + tail)


@pytest.mark.parametrize(
    "record", [b"other", CONTENT[:-1], CONTENT[:-1] + b"?"], ids=["other", "shorter", "changed"]
)
async def test_a_checkpoint_without_the_staged_bytes_is_stored_as_it_is(
    tmp_path: Path, record: bytes
) -> None:
    async with opened(tmp_path / "journal") as storage:
        assert await stage(storage) is None
        assert await checkpoint(storage, record) is None
    assert await loaded(tmp_path / "journal") == Journal([], record)


async def test_a_checkpoint_need_not_wait_for_its_staging(tmp_path: Path) -> None:
    async with opened(tmp_path / "journal") as storage:
        staged = stage(storage)
        assert await checkpoint(storage, CONTENT) is None
        assert await staged is None
    assert await loaded(tmp_path / "journal") == Journal([], CONTENT)


async def test_closing_ends_the_staging(tmp_path: Path) -> None:
    async with opened(tmp_path / "journal") as storage:
        staged = stage(storage)
    assert staged.result() is None
    assert await loaded(tmp_path / "journal") == Journal([], None)


async def test_after_a_crash_staged_bytes_are_ignored_and_then_removed(tmp_path: Path) -> None:
    path, copy = tmp_path / "journal", tmp_path / "copy"
    await written(path, [b"kept"], before=b"old checkpoint")
    async with opened(path) as storage:
        assert await stage(storage) is None
        for ending in ("", "-wal"):
            shutil.copyfile(f"{path}{ending}", f"{copy}{ending}")
    assert await loaded(copy) == Journal([b"kept"], b"old checkpoint")
    await written(copy, [b"more"] * 20)
    with closing(sqlite3.connect(copy)) as connection:
        tables = {name for (name,) in connection.execute("SELECT name FROM sqlite_master")}
    assert tables == {"member", "life", "journal", "checkpoint"}
