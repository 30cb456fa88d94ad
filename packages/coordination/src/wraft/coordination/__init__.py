"""A replicated key/value store with leases, watches, locks, leader election and queues.

Run the members with the `Coordination` State, then use `Cluster(client)` or `Cluster(member.node)`.
"""

from wraft.coordination._client.blocking import BlockingCluster
from wraft.coordination._client.claims import Lock, Queue, TakenItem
from wraft.coordination._client.cluster import Cluster
from wraft.coordination._client.connection import MemberConnection
from wraft.coordination._client.leases import Lease
from wraft.coordination._errors import (
    Compacted,
    Conflict,
    CoordinationError,
    LeaseLost,
    LockLost,
    PermissionDenied,
)
from wraft.coordination._state.commands import Check, Delete, Holds, Put
from wraft.coordination._state.coordination import Coordination
from wraft.coordination._state.queries import Entries, Holder
from wraft.coordination._state.store import Entry

__all__ = [
    "BlockingCluster",
    "Check",
    "Cluster",
    "Compacted",
    "Conflict",
    "Coordination",
    "CoordinationError",
    "Delete",
    "Entries",
    "Entry",
    "Holder",
    "Holds",
    "Lease",
    "LeaseLost",
    "Lock",
    "LockLost",
    "MemberConnection",
    "PermissionDenied",
    "Put",
    "Queue",
    "TakenItem",
]
