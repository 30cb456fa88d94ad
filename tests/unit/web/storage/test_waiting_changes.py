"""Changes that wait are kept in local storage, or in memory if that is full."""

from wraft.storage.indexeddb.fake import FakeIndexedDb, fake_browser
from wraft.storage.localstorage.fake import FakeArea
from wraft.web.storage.cluster_store import ClusterStore, WaitingChanges, delete_cluster

KEY = "0123456789abcdef" * 2


def store(area: FakeArea, app: str = "todo") -> ClusterStore:
    return ClusterStore(area, fake_browser(FakeIndexedDb()), app, KEY)


async def test_changes_outlive_the_page_and_can_be_cleared() -> None:
    area = FakeArea()
    errors: list[Exception] = []
    changes = WaitingChanges(store(area), errors.append)
    records = {number: bytes([number, 0, 255]) for number in (3, 20)}
    for number, record in records.items():
        changes[number] = record
    changes[4] = b"x"
    del changes[4]
    again = WaitingChanges(store(area), errors.append)
    assert dict(again.items()) == records
    WaitingChanges(store(area, "other"), errors.append)[1] = b"y"
    await delete_cluster(area, store(area).browser, "todo", store(area).name)
    assert not dict(again.items())
    assert (area.length, errors) == (1, [])


def test_a_full_storage_is_reported() -> None:
    area = FakeArea(quota=10)
    errors: list[Exception] = []
    changes = WaitingChanges(store(area), errors.append)
    changes[1] = b"record"
    del changes[1]
    assert len(errors) == 1
