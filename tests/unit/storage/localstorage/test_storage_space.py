"""Checkpoints that fit only after the records that they replace are packed."""

import pytest

from tests.fakes.localstorage import FakeArea
from tests.unit.storage.localstorage.support import (
    APP,
    MEMBER,
    OTHER_CLUSTER,
    PREFIX,
    append,
    checkpoint,
    fail,
    loaded,
    opened,
)
from wraft.core.errors import JournalDamaged, StorageFull
from wraft.storage.indexeddb.unstable import journal_prefix
from wraft.storage.localstorage import QUOTA
from wraft.storage.localstorage._journal import is_packed
from wraft.storage.localstorage._unsynced import UnsyncedJournal


def full(records: int = 40, size: int = 100) -> tuple[FakeArea, UnsyncedJournal]:
    """A storage without any free space."""
    area = FakeArea()
    storage = opened(area)
    for number in range(records):
        append(storage, bytes([number]) * size)
    area.quota = area.used
    return area, storage


def test_packed_records_remain_the_same() -> None:
    area, _ = full()
    before = loaded(area).records
    storage = opened(area)
    fail(area, "set", "checkpoint", "QuotaExceededError")
    assert isinstance(checkpoint(storage, b"\xff" * 1000), StorageFull)
    assert any(map(is_packed, area.items.values()))
    assert storage.used == area.used
    area.before_change = None
    assert loaded(area).records == before
    storage = opened(area)
    assert storage.used == area.used
    assert append(storage, b"more") is None
    assert checkpoint(storage, b"\xff" * 1900) is None, "the other records are packed now"
    assert loaded(area).checkpoint == b"\xff" * 1900


@pytest.mark.parametrize("size", [3, 100])
def test_a_checkpoint_that_does_not_fit_changes_no_record(size: int) -> None:
    area, _ = full(size=size)
    before = loaded(area).records
    storage = opened(area)
    refused = checkpoint(storage, b"\xff" * 20_000)
    assert isinstance(refused, StorageFull)
    assert append(storage, b"") is refused
    assert (loaded(area).checkpoint, loaded(area).records) == (None, before)
    assert any(map(is_packed, area.items.values())) == (size > 3), "short ones are not packed"


def test_a_missing_record_is_found_while_records_are_packed() -> None:
    area, storage = full()
    area.removeItem(f"{PREFIX}r000000000001")
    refused = checkpoint(storage, b"\xff" * 1000)
    assert isinstance(refused, JournalDamaged)
    assert append(storage, b"") is refused


def test_free_space_is_the_quota_minus_this_journal_and_all_others() -> None:
    area = FakeArea()
    area.setItem("theirs", "x" * 1000)
    storage, other = opened(area), opened(area, journal_prefix(APP, OTHER_CLUSTER, MEMBER))
    before = storage.free_space()
    assert before == QUOTA - area.used
    for _ in range(30):
        append(other, bytes(100_000))
    for _ in range(11):
        append(storage, bytes(100_000))
    assert before - storage.free_space() > 4_100_000


def test_the_largest_checkpoint_that_fits_is_known() -> None:
    """Also if some records were packed before, for a checkpoint that was refused."""
    area = FakeArea()
    storage = opened(area)
    for _ in range(30):
        append(storage, bytes(100_000))
    fail(area, "set", "checkpoint", "QuotaExceededError")
    assert isinstance(checkpoint(storage, bytes(1_000_000)), StorageFull)
    area.before_change = None
    stored = dict(area.items)
    assert 0 < sum(map(is_packed, stored.values())) < 30
    size = 2 * QUOTA
    storage = opened(area)
    while not storage.can_store_checkpoint(size):
        size -= 1000
    assert checkpoint(storage, bytes(size)) is None
    area.items = stored
    assert isinstance(checkpoint(opened(area), bytes(size + 10_000)), StorageFull)


def test_a_checkpoint_can_use_the_whole_quota_after_another_one() -> None:
    area = FakeArea()
    storage = opened(area)
    append(storage, bytes(3_000_000))
    assert checkpoint(storage, bytes(5_000_000)) is None
    append(storage, bytes(100_000))
    size = 2 * QUOTA - 110_000
    assert storage.can_store_checkpoint(size)
    assert checkpoint(storage, bytes(size)) is None
