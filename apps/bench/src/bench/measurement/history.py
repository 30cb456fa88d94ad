"""A sample of a run's operations, for the linearizability check.

The sample is bounded and spread over the whole run. An operation is included if the lowest bits of
its number, which also select its key, are those of operation 1, so even the shortest run has a
sample. Each time the history fills up, it drops half of the keys, or half of the operations once
only one key is left.
"""

from __future__ import annotations

from enum import StrEnum
from itertools import count
from typing import Final

from msgspec import Struct

from bench.state import Register

MAX_OPERATIONS: Final = 8192
"""The size of the sample. A page checks it in some tens of milliseconds."""


class Outcome(StrEnum):
    """What is known of an operation."""

    DONE = "done"
    UNKNOWN = "unknown"
    """A write that may have taken effect, or may still do so."""
    REFUSED = "refused"
    """A write that has not taken effect and never will."""


class Operation(Struct, frozen=True, gc=False):
    """One operation. Its times are numbers of events, in the order in which the client saw them."""

    number: int
    key: int
    called: int
    returned: int
    outcome: Outcome
    value: str | None
    """The value written; None for a read."""
    writes: int
    """If done: the number of a write among all writes, or the number of writes that a read saw."""
    seen: Register | None = None
    """The register that a read returned."""


class History:
    """Records the operations whose number is selected by `mask`.

    :param mask: the first mask. For runs of many operations start with a sparse sample: recording
        all costs 5 % of the throughput, and most would be dropped soon
    """

    def __init__(self, limit: int = MAX_OPERATIONS, *, mask: int = 0) -> None:
        self.mask = mask
        """Record an operation if `(number - 1) & mask == 0`. The mask only ever gains bits."""
        self.operations: list[Operation] = []
        self._limit = limit
        self.next_event = count(1).__next__
        """Returns the number of an event that happens now."""

    def add(self, operation: Operation) -> None:
        """Record an operation that has ended."""
        if (operation.number - 1) & self.mask:
            return
        self.operations.append(operation)
        if len(self.operations) > self._limit:
            self.mask = mask = self.mask * 2 + 1
            self.operations = [
                operation for operation in self.operations if not (operation.number - 1) & mask
            ]
