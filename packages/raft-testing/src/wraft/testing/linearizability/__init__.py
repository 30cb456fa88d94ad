"""Checks whether a history of client operations is linearizable.

Record the operations, choose a ``Model`` of the data, and ``check``:

    recorder = Recorder()
    call = recorder.called("client 1", "x", Put("x", "1"))
    recorder.returned(call, None)
    verdict = check(KeyValueModel(), recorder.operations)
    assert verdict.result is Result.LINEARIZABLE, verdict

``picture_of(verdict)`` draws a history that is not linearizable, as an HTML file.

This package may import the interfaces, and ``state_machine.keyvalue``.
"""

from wraft.testing.linearizability.checker import Verdict, check
from wraft.testing.linearizability.models import (
    Append,
    CounterModel,
    Get,
    KeyValueModel,
    ListModel,
    Model,
    ReadAll,
    SequentialModel,
    StateModel,
)
from wraft.testing.linearizability.operations import UNKNOWN, Operation, Recorder, Unknown
from wraft.testing.linearizability.picture import picture_of
from wraft.testing.linearizability.search import Result

__all__ = [
    "UNKNOWN",
    "Append",
    "CounterModel",
    "Get",
    "KeyValueModel",
    "ListModel",
    "Model",
    "Operation",
    "ReadAll",
    "Recorder",
    "Result",
    "SequentialModel",
    "StateModel",
    "Unknown",
    "Verdict",
    "check",
    "picture_of",
]
