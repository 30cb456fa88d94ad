"""Helpers of the tests of wraft.storage.sqlite."""

import asyncio
import shutil
import sqlite3
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from pathlib import Path

from wraft.core import Journal
from wraft.storage.sqlite import SqliteStorage

CLUSTER = "0123456789abcdef"


@asynccontextmanager
async def opened(path: Path) -> AsyncIterator[SqliteStorage]:
    """A loaded storage, closed at the end."""
    storage = SqliteStorage(path, cluster_name=CLUSTER)
    try:
        await storage.load()
        yield storage
    finally:
        await storage.close()


async def loaded(path: Path) -> Journal:
    """What a new storage loads."""
    storage = SqliteStorage(path, cluster_name=CLUSTER)
    try:
        return await storage.load()
    finally:
        await storage.close()


async def append(storage: SqliteStorage, *records: bytes) -> Exception | None:
    """Append all records concurrently. Return the first error."""
    answers = [asyncio.get_running_loop().create_future() for _ in records]
    for record, answer in zip(records, answers, strict=True):
        storage.append(record, answer.set_result)
    errors = await asyncio.gather(*answers)
    return next((error for error in errors if error is not None), None)


async def checkpoint(storage: SqliteStorage, record: bytes) -> Exception | None:
    answer: asyncio.Future[Exception | None] = asyncio.get_running_loop().create_future()
    storage.checkpoint(record, answer.set_result)
    return await answer


async def written(path: Path, records: Iterable[bytes], before: bytes | None = None) -> None:
    """Write a journal: a checkpoint if given, then each record in a commit of its own."""
    async with opened(path) as storage:
        if before is not None:
            assert await checkpoint(storage, before) is None
        for record in records:
            assert await append(storage, record) is None


async def killed(path: Path, records: Iterable[bytes]) -> None:
    """Leave the files of a member that was killed after these commits, one a record.

    They are copies of the files of a running storage.
    """
    running = path.with_name(f"running-{path.name}")
    async with opened(running) as storage:
        for record in records:
            assert await append(storage, record) is None
        for ending in ("", "-wal"):
            shutil.copyfile(f"{running}{ending}", f"{path}{ending}")


def connection_of(storage: SqliteStorage) -> sqlite3.Connection:
    """The connection that a loaded storage writes with."""
    assert storage._writer is not None
    return storage._writer._database._connection


def files(path: Path) -> dict[str, bytes]:
    """The contents of all files in the directory of `path`, except the lock."""
    found = (file for file in path.parent.iterdir() if not file.name.endswith("-lock"))
    return {file.name: file.read_bytes() for file in found if file.is_file()}


def size(path: Path) -> int:
    return path.stat().st_size


def names(folder: Path) -> list[str]:
    return sorted(file.name for file in folder.iterdir())


def replace_bytes(path: Path, old: bytes, new: bytes) -> None:
    content = path.read_bytes()
    assert old in content
    path.write_bytes(content.replace(old, new))


def flip(path: Path, offset: int) -> None:
    """Change one byte of a file."""
    with path.open("r+b") as file:
        file.seek(offset)
        (old,) = file.read(1)
        file.seek(offset)
        file.write(bytes([old ^ 0x5A]))
