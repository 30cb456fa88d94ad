"""A replicated key/value store with locks, leader election and queues.

Run the members with the `Coordination` State, then use `Cluster(client)` or `Cluster(member.node)`.
"""

from wraft.coordination._blocking import BlockingCluster
from wraft.coordination._claims import Lock, Queue, TakenItem
from wraft.coordination._cluster import Cluster
from wraft.coordination._errors import Conflict, LockLost
from wraft.coordination._state import Coordination, Entry, Holder

__all__ = [
    "BlockingCluster",
    "Cluster",
    "Conflict",
    "Coordination",
    "Entry",
    "Holder",
    "Lock",
    "LockLost",
    "Queue",
    "TakenItem",
]
