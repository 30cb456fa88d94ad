"""Checks whether a history of client operations is linearizable.

Record the operations, choose a model of the data, and `check`:

    recorder = Recorder()
    call = recorder.called("client 1", "x", Put("x", "1"))
    recorder.returned(call, None)
    verdict = check(KeyValueModel(), recorder.operations)
    assert verdict.result is Result.LINEARIZABLE, verdict
"""

from wraft.testing.linearizability._checker import Result, Verdict, check
from wraft.testing.linearizability._models import (
    CompareAndSet,
    Delete,
    Get,
    KeyValueModel,
    Model,
    Put,
)
from wraft.testing.linearizability._operations import UNKNOWN, Operation, Recorder

__all__ = [
    "UNKNOWN",
    "CompareAndSet",
    "Delete",
    "Get",
    "KeyValueModel",
    "Model",
    "Operation",
    "Put",
    "Recorder",
    "Result",
    "Verdict",
    "check",
]
