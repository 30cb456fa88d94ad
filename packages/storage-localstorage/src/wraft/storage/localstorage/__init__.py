"""A member's journal in a browser's localStorage.

`LocalStorage.open` is all that a page needs. The other functions manage what is stored.
"""

from wraft.storage.indexeddb import cluster_prefix, journal_prefix
from wraft.storage.localstorage._area import QUOTA, Area, keys_under, local_area
from wraft.storage.localstorage._storage import LocalStorage
from wraft.storage.localstorage._stored_clusters import (
    MemberLock,
    clear,
    clusters,
    find_member,
    free_space,
    lock_member,
    usage,
)

__all__ = [
    "QUOTA",
    "Area",
    "LocalStorage",
    "MemberLock",
    "clear",
    "cluster_prefix",
    "clusters",
    "find_member",
    "free_space",
    "journal_prefix",
    "keys_under",
    "local_area",
    "lock_member",
    "usage",
]
