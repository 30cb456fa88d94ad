"""An IndexedDB in memory, for tests: the calls that this package makes, a quota, and failures.

Imports `wraft.storage.indexeddb.browser`.
"""

from wraft.storage.indexeddb.fake.indexed_db import (
    QUOTA,
    FakeDatabase,
    FakeIndexedDb,
    StoredDatabase,
)
from wraft.storage.indexeddb.fake.javascript import FakeJsError, FakeUint8Array
from wraft.storage.indexeddb.fake.page import FakePage, fake_browser
from wraft.storage.indexeddb.fake.transaction import FakeRequest, FakeTransaction

__all__ = [
    "QUOTA",
    "FakeDatabase",
    "FakeIndexedDb",
    "FakeJsError",
    "FakePage",
    "FakeRequest",
    "FakeTransaction",
    "FakeUint8Array",
    "StoredDatabase",
    "fake_browser",
]
