"""Changes that wait are kept in local storage, or in the tab's storage if that is full."""

from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from wraft.web._shell.storage.catalogue import delete_cluster
from wraft.web._shell.storage.cluster_store import ClusterStore
from wraft.web._shell.storage.pending_changes import PendingChangeStore

KEY = "0123456789abcdef" * 2


def store(area: FakeArea, app: str = "todo") -> ClusterStore:
    return ClusterStore(area, fake_browser(FakeIndexedDb()), app, KEY)


async def test_changes_outlive_the_page_and_can_be_cleared() -> None:
    area = FakeArea()
    fragile: list[bool] = []
    changes = PendingChangeStore(store(area), FakeArea(), fragile.append)
    records = {number: bytes([number, 0, 255]) for number in (3, 20)}
    for number, record in records.items():
        changes[number] = record
    changes[4] = b"x"
    del changes[4]
    again = PendingChangeStore(store(area), FakeArea(), fragile.append)
    assert dict(again.items()) == records
    PendingChangeStore(store(area, "other"), FakeArea(), fragile.append)[1] = b"y"
    await delete_cluster(area, store(area).browser, "todo", store(area).name)
    assert not dict(again.items())
    assert (sum("queue" in key for key in area.items), fragile) == (1, [])


def test_changes_that_do_not_fit_outlive_a_reload_and_move_when_there_is_space() -> None:
    area, tab = FakeArea(quota=10), FakeArea()
    fragile: list[bool] = []
    changes = PendingChangeStore(store(area), tab, fragile.append)
    changes[1], changes[2] = b"one", b"two"
    del changes[1]
    assert dict(PendingChangeStore(store(area), tab, fragile.append).items()) == {2: b"two"}
    area.quota = 1000
    assert dict(PendingChangeStore(store(area), tab, fragile.append).items()) == {2: b"two"}
    assert (area.length, tab.length, fragile) == (1, 0, [True] * 4)


def test_changes_of_two_tabs_do_not_replace_each_other() -> None:
    area, tab = FakeArea(quota=10), FakeArea()
    changes = PendingChangeStore(store(area), tab, lambda _: None)
    changes[0], changes[1] = b"one", b"two"
    area.quota = 1000
    PendingChangeStore(store(area), FakeArea(), lambda _: None)[0] = b"other"
    found = sorted(PendingChangeStore(store(area), tab, lambda _: None).items())
    assert [record for _, record in found] == [b"other", b"one", b"two"]


def test_damaged_changes_are_left_out() -> None:
    area = FakeArea()
    changes = PendingChangeStore(store(area), FakeArea(), lambda _: None)
    changes[1] = b"one"
    (key,) = area.items
    area.setItem(f"{key}x", "no number")
    area.setItem(f"{key}0", "€")
    assert dict(changes.items()) == {1: b"one"}
