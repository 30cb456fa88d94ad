"""Raft consensus in plain Python, for CPython and for Pyodide in the browser.

Start with `Node`, your own `State`, and a storage and a transport from `wraft.core.memory` or
another WRaft package. The algorithm itself, free of I/O, is in `wraft.core._consensus.raft`.
"""

from importlib import import_module
from typing import TYPE_CHECKING

import msgspec

# Pyodide comes with an older msgspec, which nothing compares with our requirements.
if tuple(map(int, msgspec.__version__.split(".")[:2])) < (0, 22):
    raise ImportError(
        f"WRaft does not support msgspec {msgspec.__version__}, which can crash the interpreter or "
        'fail to migrate data. Install "msgspec>=0.22" from PyPI. In a page, do not load '
        "Pyodide's own msgspec first: see examples/plain_page"
    )

from wraft.core._commands import NEW_ID, Call, Query, QueryOf, command, is_call, query
from wraft.core._config import STABLE, Config
from wraft.core._context import Context, StableRandom
from wraft.core._types import NodeId, Role, is_keeper, name_of
from wraft.core.errors import (
    CommandFailed,
    InvalidConfig,
    NoLeader,
    OperationRefused,
    OutcomeUnknown,
    Overloaded,
    QueryFailed,
    RaftError,
    Refused,
    ResultLost,
    Stopped,
    StorageError,
    TimedOut,
    TooLarge,
    Unavailable,
)
from wraft.core.interfaces import Journal, State, Storage, Transport

if TYPE_CHECKING:
    from wraft.core._api.admin import Admin
    from wraft.core._api.node import BlockingNode, Environment, Node
    from wraft.core._api.viewer import Viewer
    from wraft.core._local_state.checks import StateChecks
    from wraft.core._wire.decoding import MsgpackDecoder
    from wraft.core.status import Status
else:
    _LAZY = {
        "Admin": "_api.admin",
        "BlockingNode": "_api.node",
        "Environment": "_api.node",
        "MsgpackDecoder": "_wire.decoding",
        "Node": "_api.node",
        "StateChecks": "_local_state.checks",
        "Status": "status",
        "Viewer": "_api.viewer",
    }

    def __getattr__(name: str) -> object:
        """Import lazily, so that a client such as `wraft get` does not load the algorithm."""
        if name in _LAZY:
            return getattr(import_module(f"{__name__}.{_LAZY[name]}"), name)
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")

    def __dir__() -> list[str]:
        return [*globals(), *__all__]


__all__ = [
    "NEW_ID",
    "STABLE",
    "Admin",
    "BlockingNode",
    "Call",
    "CommandFailed",
    "Config",
    "Context",
    "Environment",
    "InvalidConfig",
    "Journal",
    "MsgpackDecoder",
    "NoLeader",
    "Node",
    "NodeId",
    "OperationRefused",
    "OutcomeUnknown",
    "Overloaded",
    "Query",
    "QueryFailed",
    "QueryOf",
    "RaftError",
    "Refused",
    "ResultLost",
    "Role",
    "StableRandom",
    "State",
    "StateChecks",
    "Status",
    "Stopped",
    "Storage",
    "StorageError",
    "TimedOut",
    "TooLarge",
    "Transport",
    "Unavailable",
    "Viewer",
    "command",
    "is_call",
    "is_keeper",
    "name_of",
    "query",
]
