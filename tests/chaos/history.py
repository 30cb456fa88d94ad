"""The history of a run: which operations clients started, when, and what they were answered.

Times are in seconds since the start of the run. An operation is "refused" only if it will never be
applied. A write with an unknown outcome may be applied at any later time.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from pathlib import Path
from types import TracebackType
from typing import Any, Literal, Self

import msgspec

from tests.chaos.app.src.chaos.answers import Answer
from tests.keyvalue import KeyValue
from wraft.core import Call
from wraft.testing import linearizability
from wraft.testing.linearizability import CompareAndSet, Delete, Get, Put

Operation = Get | Put | CompareAndSet


def as_command(write: Put | Delete | CompareAndSet) -> Call[KeyValue, str | None]:
    """Return the command that performs a write of the model."""
    if isinstance(write, Put):
        return KeyValue.put(write.key, write.value)
    if isinstance(write, Delete):
        return KeyValue.delete(write.key)
    return KeyValue.compare_and_set(write.key, write.expected, write.value)


QUEUED = "queued."
"""Begins the keys that windows write through their durable queue."""
KEPT = f"{QUEUED}kept."
"""Begins those of them that are written once."""


class Entry(msgspec.Struct, frozen=True):
    """One operation of one client."""

    client: str
    member: str
    operation: Operation
    called: float
    returned: float
    """When the answer came. Without an answer: when the history was closed."""
    outcome: Literal["done", "refused", "unknown"]
    output: str | None = None
    """The value that was read. For a write it is the old one."""
    why: str = ""

    @property
    def key(self) -> str:
        return self.operation.key

    @property
    def written(self) -> str | None:
        """The value that was certainly written."""
        operation = self.operation
        if self.outcome != "done" or isinstance(operation, Get):
            return None
        if isinstance(operation, CompareAndSet) and self.output != operation.expected:
            return None
        return operation.value

    @property
    def possibly_written(self) -> str | None:
        """The value that was written, or may have been, or may still be."""
        if self.outcome == "unknown" and not isinstance(self.operation, Get):
            return self.operation.value
        return self.written


class History:
    """Collects entries, and appends each to a file as a line of JSON."""

    def __init__(self, path: Path) -> None:
        self.entries: list[Entry] = []
        self._start = time.monotonic()
        self._file = path.open("wb")
        self._open: dict[int, Entry] = {}
        self._calls = 0

    def now(self) -> float:
        """Return the seconds since the start of the run."""
        return time.monotonic() - self._start

    def called(self, client: str, member: str, operation: Operation) -> int:
        """Record the start of an operation; return its number for `answered`."""
        self._calls += 1
        self._open[self._calls] = Entry(client, member, operation, self.now(), 0.0, "unknown")
        return self._calls

    def answered(self, call: int, answer: Answer) -> None:
        """Record the answer. It is ignored when the history is closed."""
        entry = self._open.pop(call, None)
        if entry is not None:
            self._add(entry, answer)

    def not_started(self, call: int) -> None:
        """Drop an operation that did not reach its member."""
        self._open.pop(call, None)

    def close(self) -> None:
        """Record an unknown outcome for all operations without an answer, and close the file."""
        for entry in self._open.values():
            self._add(entry, Answer("unknown", why="no answer before the end"))
        self._open.clear()
        self._file.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    def _add(self, entry: Entry, answer: Answer) -> None:
        complete = msgspec.structs.replace(
            entry,
            returned=self.now(),
            outcome=answer.outcome,
            output=answer.value,
            why=answer.why,
        )
        self.entries.append(complete)
        self._file.write(msgspec.json.encode(complete) + b"\n")
        self._file.flush()


def for_checker(entries: Iterable[Entry]) -> list[linearizability.Operation[Any, Any]]:
    """Convert entries for the linearizability checker.

    Refused operations and reads without a result are left out: they say nothing about the data.
    """
    return [
        linearizability.Operation(
            entry.client,
            entry.key,
            entry.operation,
            entry.output,
            entry.called,
            entry.returned if entry.outcome == "done" else None,
        )
        for entry in entries
        if entry.outcome == "done" or entry.possibly_written is not None
    ]
