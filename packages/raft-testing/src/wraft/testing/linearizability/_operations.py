"""Client operations, and a recorder for them."""

from collections.abc import Hashable, Sequence
from enum import Enum
from typing import Final, Generic, TypeVar

from msgspec import Struct
from msgspec.structs import replace

Input = TypeVar("Input")
Output = TypeVar("Output")


class Unknown(Enum):
    """The type of `UNKNOWN`, for annotations."""

    UNKNOWN = "?"


UNKNOWN: Final = Unknown.UNKNOWN
"""The output of an operation that did not return."""


class Operation(Struct, Generic[Input, Output], frozen=True):
    """A single operation, as its client observed it.

    Times come from one monotonic clock, such as seconds or an event counter. An operation precedes
    another if it returned before the other was called; with equal times they are concurrent.

    An operation that never returned, for example after a timeout, may take effect at any later time
    or never. Omit operations that cannot have had an effect.
    """

    client: str
    key: Hashable
    """Operations on different keys are independent."""
    input: Input
    output: Output | None
    """Ignored if the operation did not return."""
    called: float
    returned: float | None
    """None if it is unknown whether the operation took effect."""


class Recorder(Generic[Input, Output]):
    """Records operations as they happen, using a counter of its own calls as the clock."""

    def __init__(self) -> None:
        self._events = 0
        self._open: dict[int, Operation[Input, Output]] = {}
        self._done: list[Operation[Input, Output]] = []

    def called(self, client: str, key: Hashable, wanted: Input) -> int:
        """Record a call, and return its number for the methods below."""
        self._events += 1
        self._open[self._events] = Operation(client, key, wanted, None, self._events, None)
        return self._events

    def returned(self, call: int, output: Output) -> None:
        """Record the return of a call.

        :raises KeyError: there is no open call with this number
        """
        operation = self._open.pop(call)
        self._events += 1
        self._done.append(replace(operation, output=output, returned=self._events))

    def refused(self, call: int) -> None:
        """Discard a call that had no effect and never will.

        :raises KeyError: there is no open call with this number
        """
        del self._open[call]

    @property
    def operations(self) -> Sequence[Operation[Input, Output]]:
        """All operations in call order, including those that have not returned."""
        return sorted([*self._done, *self._open.values()], key=lambda operation: operation.called)
