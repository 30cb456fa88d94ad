"""A member's journal in a browser's localStorage.

`LocalStorage.open` is all that a page needs. The other functions manage what is stored.
"""

from wraft.storage.localstorage._area import QUOTA, Area, is_webkit, keys_under, local_area
from wraft.storage.localstorage._handover import lock_member
from wraft.storage.localstorage._storage import LocalStorage
from wraft.storage.localstorage._stored_clusters import (
    clear,
    clusters,
    find_member,
    free_units,
    usage,
)
from wraft.storage.localstorage._web_locks import MemberLock

__all__ = [
    "QUOTA",
    "Area",
    "LocalStorage",
    "MemberLock",
    "clear",
    "clusters",
    "find_member",
    "free_units",
    "is_webkit",
    "keys_under",
    "local_area",
    "lock_member",
    "usage",
]
