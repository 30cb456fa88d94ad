"""The data of a window that has joined another part of its session."""

from __future__ import annotations

import pytest

from wraft.storage.indexeddb.fake import FakeIndexedDb, fake_browser
from wraft.storage.localstorage.fake import FakeArea
from wraft.transport.common.cluster_key import Durability, new_key
from wraft.web.storage.replaced_data import (
    delete_replaced_data,
    replaced_data_url,
    save_replaced_data,
)
from wraft.web.storage.storage_choice import SessionStore


@pytest.fixture
def store() -> SessionStore:
    browser = fake_browser(FakeIndexedDb())
    return SessionStore(FakeArea(), browser, "todo", new_key(Durability.DISK))


def test_a_state_is_a_file_until_it_is_deleted(store: SessionStore) -> None:
    assert save_replaced_data(store, ["a"], [])
    assert replaced_data_url(store) == "data:application/json;base64,WyJhIl0="
    delete_replaced_data(store.area, store.app, store.session)
    assert replaced_data_url(store) == ""


def test_an_empty_state_is_not_stored(store: SessionStore) -> None:
    assert save_replaced_data(store, [], [])
    assert replaced_data_url(store) == ""


def test_a_state_that_cannot_be_stored_is_reported(store: SessionStore) -> None:
    assert not save_replaced_data(store, object(), [])
