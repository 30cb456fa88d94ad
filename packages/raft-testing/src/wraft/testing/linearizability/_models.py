"""Models: what a single copy of the data does, one operation after another."""

from abc import ABC, abstractmethod
from typing import Generic, TypeAlias, TypeVar

from msgspec import Struct

from wraft.testing.linearizability._operations import UNKNOWN, Unknown

S = TypeVar("S")
Input = TypeVar("Input")
Output = TypeVar("Output")


class Model(ABC, Generic[S, Input, Output]):
    """A sequential specification. States must be hashable and immutable, and not None."""

    initial: S
    """The state of a key before its first operation."""

    @abstractmethod
    def apply(self, state: S, wanted: Input, /) -> tuple[S, Output]:
        """Return the state after an operation, and its output."""

    def step(self, state: S, wanted: Input, output: Output | Unknown, /) -> S | None:
        """Return the state after an operation, or None if the operation cannot have this output.

        :param output: `UNKNOWN` if the operation did not return, which allows any output
        """
        after, right = self.apply(state, wanted)
        return after if output is UNKNOWN or output == right else None


class Get(Struct, frozen=True, tag="get"):
    """Read `key`. Returns its value, or None."""

    key: str


class Put(Struct, frozen=True, tag="put"):
    """Set `key` to `value`."""

    key: str
    value: str


class Delete(Struct, frozen=True, tag="delete"):
    """Remove `key` if it exists."""

    key: str


class CompareAndSet(Struct, frozen=True, tag="cas"):
    """Set `key` to `value` if it currently equals `expected`, where None means absent."""

    key: str
    expected: str | None
    value: str


KeyValueInput: TypeAlias = Get | Put | Delete | CompareAndSet
Value: TypeAlias = tuple[str, ...]


class KeyValueModel(Model[Value, KeyValueInput, str | None]):
    """Models one key of a key/value store. Each operation returns the previous value.

    The state is `(value,)`, or `()` without a value.
    """

    initial: Value = ()

    def apply(self, state: Value, wanted: KeyValueInput, /) -> tuple[Value, str | None]:
        before = state[0] if state else None
        if isinstance(wanted, Put):
            return (wanted.value,), before
        if isinstance(wanted, Delete):
            return (), before
        if isinstance(wanted, CompareAndSet) and before == wanted.expected:
            return (wanted.value,), before
        return state, before


class CounterModel(Model[int, int, int]):
    """A counter. The input is added to it, and the output is the sum. A read adds 0."""

    def __init__(self, initial: int = 0) -> None:
        self.initial = initial

    def apply(self, state: int, wanted: int, /) -> tuple[int, int]:
        return state + wanted, state + wanted
