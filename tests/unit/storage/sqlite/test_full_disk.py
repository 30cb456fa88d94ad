"""What a journal does on a full disk."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.small_disk import occupy, small_disk
from tests.unit.storage.sqlite.support import CLUSTER, append, checkpoint, loaded, names, opened
from wraft.core import StorageError
from wraft.core.errors import StorageFull
from wraft.storage.sqlite import SqliteStorage

pytestmark = pytest.mark.real_clock

SIZE = 1024 * 1024


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[Path]:
    """A disk of one megabyte."""
    with small_disk(tmp_path / "disk", SIZE) as disk:
        yield disk


async def test_a_full_disk_fails_writes_and_keeps_acknowledged_data(disk: Path) -> None:
    path = disk / "member.db"
    (ballast := disk / "ballast").write_bytes(bytes(50_000))
    records: list[bytes] = []
    async with opened(path) as storage:
        assert await checkpoint(storage, b"checkpoint") is None
        while (error := await append(storage, record := b"%d " % len(records) * 500)) is None:
            records.append(record)
            assert len(records) * 500 < 2 * SIZE
        assert isinstance(error, StorageFull)
        assert len(records) > 100
        assert storage.free_space() < 100_000
        assert not storage.can_store_checkpoint(100_000)
        ballast.unlink()
        assert isinstance(await append(storage, b"it would follow a gap"), StorageFull)
    for _ in range(2):
        journal = await loaded(path)
        assert (journal.checkpoint, journal.records) == (b"checkpoint", records)


async def test_a_journal_on_a_full_disk_loads_and_continues_when_there_is_space(disk: Path) -> None:
    path = disk / "member.db"
    async with opened(path) as storage:
        await append(storage, b"before")
    ballast = occupy(disk)
    async with opened(path) as storage:
        assert isinstance(await append(storage, b"lost"), StorageFull)
    ballast.unlink()
    async with opened(path) as storage:
        assert await append(storage, b"after") is None
    assert (await loaded(path)).records == [b"before", b"after"]


async def test_a_new_journal_on_a_full_disk_leaves_no_file(disk: Path) -> None:
    occupy(disk)
    with pytest.raises(StorageError):
        SqliteStorage(disk / "member.db", cluster_name=CLUSTER)
    assert names(disk) == ["ballast"]
