"""Records in Python. `tests/browser/storage` tests those in JavaScript."""

import pytest

from tests.unit.storage.localstorage.support import PREFIX
from wraft.storage.localstorage.fake import FakeArea
from wraft.storage.localstorage.journal import OWNER
from wraft.storage.localstorage.storage import Records, records_of


@pytest.fixture
def area() -> FakeArea:
    return FakeArea()


@pytest.fixture
def records(area: FakeArea) -> Records:
    area.setItem(PREFIX + OWNER, "token")
    return records_of(area, PREFIX, "token")


@pytest.mark.parametrize("owner", ["another token", None])
def test_nothing_is_stored_with_another_owner(
    area: FakeArea, records: Records, owner: str | None
) -> None:
    area.items = {} if owner is None else {PREFIX + OWNER: owner}
    before = dict(area.items)
    assert not records.append(1, b"x")
    assert area.items == before
