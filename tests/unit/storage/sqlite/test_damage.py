"""Random damage to the files is found or harmless, and the damaged files are not changed."""

import random
import shutil
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.support import files, flip, killed, loaded, size, written
from wraft.core import Journal, StorageError
from wraft.core.errors import JournalDamaged, WrongJournal
from wraft.storage.sqlite import _journal as journal

pytestmark = pytest.mark.real_clock

RECORDS = [f"record {number} ".encode() * (1 + number * 3) for number in range(30)]
"""The largest do not fit into one page."""
CHECKPOINT = bytes(range(256)) * 60


@pytest.fixture
async def path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A closed journal that uses all kinds of pages."""
    monkeypatch.setattr(journal, "PART", 5000)
    await written(tmp_path / "good.db", RECORDS, before=CHECKPOINT)
    return tmp_path / "good.db"


async def found(path: Path) -> Journal | StorageError:
    """The journal, or the error of loading it. An error must not change any file."""
    before = files(path)
    try:
        return await loaded(path)
    except StorageError as error:
        result = error
    assert files(path) == before, f"something was changed: {result}"
    return result


def copy_of(path: Path) -> Path:
    """A copy, with its log, in a directory of its own."""
    copy = path.parent / "copy" / path.name
    copy.parent.mkdir(exist_ok=True)
    for ending in ("", "-wal"):
        if Path(f"{path}{ending}").exists():
            shutil.copyfile(f"{path}{ending}", f"{copy}{ending}")
    return copy


@pytest.mark.slow
async def test_a_changed_byte_is_found_or_harmless(path: Path) -> None:
    flips, errors = 200, 0
    for offset in random.Random(1).sample(range(size(path)), flips):
        damaged = copy_of(path)
        flip(damaged, offset)
        result = await found(damaged)
        if isinstance(result, Exception):
            errors += 1
            assert isinstance(result, JournalDamaged | WrongJournal), f"byte {offset}: {result!r}"
        else:
            assert result == Journal(RECORDS, CHECKPOINT), f"byte {offset} changed the journal"
    assert errors > flips // 2


async def test_a_changed_byte_in_the_log_costs_at_most_the_last_commit(tmp_path: Path) -> None:
    """A damaged last commit cannot be told from one that a crash cut off."""
    path = tmp_path / "good.db"
    records = [f"record {number}".encode() for number in range(25)]
    await killed(path, records)
    log = tmp_path / "good.db-wal"
    for offset in random.Random(1).sample(range(size(log)), 80):
        damaged = copy_of(path)
        flip(Path(f"{damaged}-wal"), offset)
        result = await found(damaged)
        if isinstance(result, Exception):
            assert isinstance(result, JournalDamaged), f"byte {offset}: {result!r}"
        else:
            assert result in (Journal(records), Journal(records[:-1])), f"byte {offset}"


@pytest.mark.parametrize("length", [0, 50, 4096, 4096 * 7])
async def test_a_shortened_file_is_found(path: Path, length: int) -> None:
    with path.open("r+b") as file:
        file.truncate(length)
    assert isinstance(await found(path), JournalDamaged | WrongJournal)


async def test_a_wrong_list_of_free_pages_is_found(path: Path) -> None:
    """No record has changed, but the next one could overwrite another."""
    flip(path, 39)
    assert isinstance(await found(path), JournalDamaged)
