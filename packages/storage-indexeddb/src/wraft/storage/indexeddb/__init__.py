"""A member's journal in a browser's IndexedDB.

`IndexedDbStorage` stores the journal. `find_member`, `clusters` and `clear` manage the data.
"""

from wraft.storage.indexeddb._browser import Browser, this_browser
from wraft.storage.indexeddb._journal import journal_name
from wraft.storage.indexeddb._storage import IndexedDbStorage
from wraft.storage.indexeddb._stored_clusters import clear, clusters, find_member

__all__ = [
    "Browser",
    "IndexedDbStorage",
    "clear",
    "clusters",
    "find_member",
    "journal_name",
    "this_browser",
]
