"""Records in Python. `tests/browser/storage` tests those in JavaScript."""

import pytest

from tests.unit.storage.localstorage.support import PREFIX
from wraft.storage.indexeddb.fake import FakeJsError
from wraft.storage.localstorage.fake import FakeArea
from wraft.storage.localstorage.journal import OWNER, record_name
from wraft.storage.localstorage.records import Records, records_of


@pytest.fixture
def area() -> FakeArea:
    return FakeArea()


@pytest.fixture
def records(area: FakeArea) -> Records:
    area.setItem(PREFIX + OWNER, "token")
    return records_of(area, PREFIX, "token")


def test_records_are_stored_and_removed_by_number(area: FakeArea, records: Records) -> None:
    for sequence in range(1, 6):
        assert records.append(sequence, bytes(range(256)))
    records.remove(2, 4)
    records.remove(3, 2)
    value = bytes(range(256)).decode("latin-1")
    first, last = PREFIX + record_name(1), PREFIX + record_name(5)
    assert area.items == {PREFIX + OWNER: "token", first: value, last: value}


@pytest.mark.parametrize("owner", ["another token", None])
def test_nothing_is_stored_with_another_owner(
    area: FakeArea, records: Records, owner: str | None
) -> None:
    area.items = {} if owner is None else {PREFIX + OWNER: owner}
    before = dict(area.items)
    assert not records.append(1, b"x")
    assert area.items == before


def test_errors_of_the_area_reach_the_caller(area: FakeArea, records: Records) -> None:
    area.quota = area.used
    with pytest.raises(FakeJsError):
        records.append(1, b"x")
