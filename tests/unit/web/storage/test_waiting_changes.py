"""Changes that wait are kept in local storage, or in memory if that is full."""

from wraft.storage.localstorage.fake import FakeArea
from wraft.web.storage.waiting_changes import WaitingChanges, clear_waiting_changes

SESSION = "0123456789abcdef"


def test_changes_outlive_the_page_and_can_be_cleared() -> None:
    area = FakeArea()
    errors: list[Exception] = []
    changes = WaitingChanges(area, "todo", SESSION, errors.append)
    records = {number: bytes([number, 0, 255]) for number in (3, 20)}
    for number, record in records.items():
        changes[number] = record
    changes[4] = b"x"
    del changes[4]
    again = WaitingChanges(area, "todo", SESSION, errors.append)
    assert dict(again.items()) == records
    WaitingChanges(area, "other", SESSION, errors.append)[1] = b"y"
    clear_waiting_changes(area, "todo", SESSION)
    assert not dict(again.items())
    assert (area.length, errors) == (1, [])


def test_a_full_storage_is_reported() -> None:
    area = FakeArea(quota=10)
    errors: list[Exception] = []
    changes = WaitingChanges(area, "todo", SESSION, errors.append)
    changes[1] = b"record"
    del changes[1]
    assert len(errors) == 1
