"""Raft consensus in plain Python, for CPython and for Pyodide in the browser.

Start with ``Node``, your own ``State``, and a storage and a transport from ``wraft.core.memory`` or
another WRaft package. The algorithm itself, free of I/O, is in ``wraft.core.consensus.raft``.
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
    JournalDamaged,
    NoLeader,
    OperationRefused,
    OutcomeUnknown,
    Overloaded,
    QuotaExceeded,
    RaftError,
    Refused,
    Removed,
    StateFailed,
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
    ComparedState,
    ForcedState,
    Journal,
    SizedState,
    SnapshotState,
    State,
    Storage,
    TimedState,
    Transport,
    VersionedState,
)
from wraft.core.state_machine.commands import NEW_ID, Call, command
from wraft.core.types import NodeId, Role, is_keeper, name_of

if TYPE_CHECKING:
    from wraft.core.admin import Admin
    from wraft.core.driver.corruption import CorruptState
    from wraft.core.driver.durable_queue import QueuedCommand
    from wraft.core.journal.startup import prepare_bootstrap
    from wraft.core.node import BlockingNode, Node
    from wraft.core.observability.status import Status
    from wraft.core.viewer import Viewer
    from wraft.core.wire.decoding import MsgpackDecoder
else:
    _LAZY_MODULES = (
        "wire.decoding",
        "admin",
        "node",
        "observability.status",
        "driver.durable_queue",
        "driver.corruption",
        "journal.startup",
        "viewer",
    )

    def __getattr__(name: str) -> object:
        """Import lazily, so that a client such as `wraft get` does not load the algorithm."""
        if name in __all__:
            for module in _LAZY_MODULES:
                if found := getattr(import_module(f"{__name__}.{module}"), name, None):
                    return found
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


__all__ = [
    "NEW_ID",
    "PROCESS",
    "Admin",
    "BlockingNode",
    "Call",
    "ClusterVersionTooLow",
    "CommandFailed",
    "ComparedState",
    "Config",
    "Context",
    "CorruptState",
    "Diverged",
    "ForcedState",
    "InvalidConfig",
    "InvalidState",
    "Journal",
    "JournalDamaged",
    "MsgpackDecoder",
    "NoLeader",
    "Node",
    "NodeId",
    "OperationRefused",
    "OutcomeUnknown",
    "Overloaded",
    "QueuedCommand",
    "QuotaExceeded",
    "RaftError",
    "Refused",
    "Removed",
    "Role",
    "SizedState",
    "SnapshotState",
    "State",
    "StateFailed",
    "Status",
    "Stopped",
    "Storage",
    "StorageError",
    "StorageFailed",
    "StorageFull",
    "StorageInUse",
    "Superseded",
    "TimedState",
    "TooLarge",
    "Transport",
    "UnsupportedVersion",
    "VersionedState",
    "Viewer",
    "WrongApp",
    "WrongJournal",
    "command",
    "is_keeper",
    "name_of",
    "prepare_bootstrap",
]
