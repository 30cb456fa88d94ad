"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from wraft.storage.indexeddb._browser import storage_error
from wraft.storage.indexeddb._callbacks import call_each
from wraft.storage.indexeddb._journal import (
    BACKUP,
    JOURNAL,
    SYNCED,
    app_prefix,
    cluster_prefix,
    journal_prefix,
    only_member,
    synced_name,
)
from wraft.storage.indexeddb._shared_store import SharedStore, Update
from wraft.storage.indexeddb._storage import SyncedRecordStore
