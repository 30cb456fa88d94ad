"""The names of members are known while they are away."""

from __future__ import annotations

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from wraft.web._shell.storage.catalogue import delete_cluster
from wraft.web._shell.storage.cluster_store import MAX_NAMES, ClusterStore, MemberNames


@pytest.fixture
def store() -> ClusterStore:
    return ClusterStore(FakeArea(), fake_browser(FakeIndexedDb()), "todo", "0123456789abcdef" * 2)


async def test_names_replace_ids_also_after_a_reload(store: ClusterStore) -> None:
    MemberNames(store).learn({"1a-2b": "Ada", "3c-4d": "Bo"})
    names = MemberNames(store)
    assert names.put_into("Missing: 1a-2b, 3c-4d, 5e-6f.") == "Missing: Ada, Bo, 5e-6f."
    await delete_cluster(store.area, store.browser, store.app, store.name)
    assert MemberNames(store).put_into("1a-2b") == "1a-2b"


def test_who_was_seen_last_is_remembered(store: ClusterStore) -> None:
    names = MemberNames(store)
    for number in range(MAX_NAMES + 1):
        names.learn({f"id-{number:02}": f"Name {number:02}"})
    assert names.put_into("id-00, id-01") == "id-00, Name 01"
