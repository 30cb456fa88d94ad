"""Raft consensus in plain Python, the same in CPython and in a browser's Pyodide.

Start with ``Node``, a ``State`` of your own, and the adapters of ``wraft.core.memory`` or of the
packages beside this one. ``wraft.core.consensus.raft`` is the algorithm without any of it.
"""

from importlib import import_module
from typing import TYPE_CHECKING

from wraft.core.config import PROCESS, Config
from wraft.core.context import Context
from wraft.core.errors import (
    ClusterVersionTooLow,
    CommandFailed,
    Diverged,
    InvalidConfig,
    InvalidState,
    InvariantBroken,
    JournalDamaged,
    MalformedMessage,
    NoLeader,
    OperationRefused,
    OutcomeUnknown,
    Overloaded,
    QuotaExceeded,
    RaftError,
    Refused,
    Removed,
    StateFailed,
    StateMistake,
    Stopped,
    StorageError,
    StorageFailed,
    StorageFull,
    StorageInUse,
    Superseded,
    TooLarge,
    UnsupportedVersion,
    WrongApp,
    WrongJournal,
)
from wraft.core.interfaces import (
    ApplyState,
    BoundedStorage,
    ComparedState,
    ContextState,
    FencingTransport,
    ForcedState,
    Journal,
    ManyTimersState,
    QueueStorage,
    SelectiveTransport,
    SizedState,
    SnapshotState,
    State,
    Storage,
    TearingStorage,
    TimedState,
    Transport,
    VersionedState,
)
from wraft.core.state_machine.commands import Call, command
from wraft.core.types import CLOSED, NodeId, Role, generation_of, is_keeper, name_of

if TYPE_CHECKING:
    from wraft.core.admin import Admin
    from wraft.core.driver.corruption import Comparison, CorruptState, Mismatch
    from wraft.core.driver.durable_queue import QueuedCommand
    from wraft.core.driver.quota import QuotaUsage
    from wraft.core.journal.startup import prepare_bootstrap
    from wraft.core.node import BlockingNode, Node
    from wraft.core.observability.status import PeerLogSummary, PeerStatus, Status
    from wraft.core.viewer import Viewer
    from wraft.core.wire.decoding import MsgpackDecoder
else:
    _LOADED_LATE = (
        "wire.decoding",
        "admin",
        "node",
        "observability.status",
        "driver.durable_queue",
        "driver.corruption",
        "journal.startup",
        "wire.codec",
        "viewer",
    )

    def __getattr__(name: str) -> object:
        """Import the names above on first use: a client, like `wraft get`, needs no algorithm."""
        if name in __all__:
            for module in _LOADED_LATE:
                if found := getattr(import_module(f"{__name__}.{module}"), name, None):
                    return found
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


__all__ = [
    "CLOSED",
    "PROCESS",
    "Admin",
    "ApplyState",
    "BlockingNode",
    "BoundedStorage",
    "Call",
    "ClusterVersionTooLow",
    "CommandFailed",
    "ComparedState",
    "Comparison",
    "Config",
    "Context",
    "ContextState",
    "CorruptState",
    "Diverged",
    "FencingTransport",
    "ForcedState",
    "InvalidConfig",
    "InvalidState",
    "InvariantBroken",
    "Journal",
    "JournalDamaged",
    "MalformedMessage",
    "ManyTimersState",
    "Mismatch",
    "MsgpackDecoder",
    "NoLeader",
    "Node",
    "NodeId",
    "OperationRefused",
    "OutcomeUnknown",
    "Overloaded",
    "PeerLogSummary",
    "PeerStatus",
    "QueueStorage",
    "QueuedCommand",
    "QuotaExceeded",
    "QuotaUsage",
    "RaftError",
    "Refused",
    "Removed",
    "Role",
    "SelectiveTransport",
    "SizedState",
    "SnapshotState",
    "State",
    "StateFailed",
    "StateMistake",
    "Status",
    "Stopped",
    "Storage",
    "StorageError",
    "StorageFailed",
    "StorageFull",
    "StorageInUse",
    "Superseded",
    "TearingStorage",
    "TimedState",
    "TooLarge",
    "Transport",
    "UnsupportedVersion",
    "VersionedState",
    "Viewer",
    "WrongApp",
    "WrongJournal",
    "command",
    "generation_of",
    "is_keeper",
    "name_of",
    "prepare_bootstrap",
]
