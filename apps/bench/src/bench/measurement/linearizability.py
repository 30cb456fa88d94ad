"""Checks whether the recorded operations are linearizable.

A general checker has to search for an order of the operations. Here the order is known: each write
returns its position among all writes, and each read the number of writes that it saw. The check
therefore costs little more than sorting. The operations are linearizable if and only if

1. no two writes have the same number, and no write has two;
2. an operation called after another one returned comes later: a write has a higher number, a read
   no lower one (real-time order, Herlihy and Wing 1990);
3. a read returns the last write to its register up to the read's own number;
4. no read returns a write that was refused.

The rules hold for any part of a history: a sample can miss a violation, but never reports a false
one. Writes of other clients, whose numbers are missing, do not matter.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Sequence
from operator import attrgetter
from typing import Final

from msgspec import Struct

from bench.measurement.history import Operation, Outcome

LINEARIZABLE: Final = "linearizable"
NOT_LINEARIZABLE: Final = "not linearizable"
NOT_CHECKED: Final = "not checked"


class Verdict(Struct, frozen=True, kw_only=True):
    """The result of the check."""

    result: str = NOT_CHECKED
    """"linearizable", "not linearizable", or "not checked" if there was no operation."""
    checked: int = 0
    """The number of operations that were checked."""
    keys: int = 0
    """The number of registers that they used."""
    total: int = 0
    """The number of operations of the whole run, including the warm-up."""
    violation: str = ""
    """The first violation that was found; "" if there is none."""


class _Violation(Exception):
    """The operations are not linearizable; the message says why."""


def check(operations: Sequence[Operation], total: int | None = None) -> Verdict:
    """Check operations; `total` is the number of all if these are a sample."""
    total = len(operations) if total is None else total
    if not operations:
        return Verdict(total=total)
    violation = ""
    try:
        writes = _Writes(operations)
        _check_order(operations, writes)
        _check_reads(operations, writes)
    except _Violation as error:
        violation = str(error)
    return Verdict(
        result=NOT_LINEARIZABLE if violation else LINEARIZABLE,
        checked=len(operations),
        keys=len({operation.key for operation in operations}),
        total=total,
        violation=violation,
    )


class _Writes:
    """All writes whose numbers are known, from their own results or from reads."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._by_number: dict[int, tuple[int, str]] = {}
        self._number_of: dict[str, int] = {}
        refused = {
            operation.value for operation in operations if operation.outcome is Outcome.REFUSED
        }
        for operation in operations:
            if operation.outcome is not Outcome.DONE:
                continue
            if operation.value is not None:
                self._add(operation.writes, operation.key, operation.value)
            elif operation.seen is not None:
                seen = operation.seen
                if seen.value in refused:  # rule 4
                    raise _Violation(
                        f"a read of key {operation.key} returned a write that was refused"
                    )
                self._add(seen.write, operation.key, seen.value)
        self._numbers: dict[int, list[int]] = defaultdict(list)
        for number in sorted(self._by_number):
            self._numbers[self._by_number[number][0]].append(number)

    def _add(self, number: int, key: int, value: str) -> None:
        """Check rule 1. Values are unique."""
        if self._by_number.setdefault(number, (key, value)) != (key, value):
            raise _Violation(f"two writes have number {number}, one of them to key {key}")
        if self._number_of.setdefault(value, number) != number:
            raise _Violation(
                f"one write to key {key} was applied twice, as numbers "
                f"{self._number_of[value]} and {number}"
            )

    def number_of(self, value: str) -> int | None:
        """Return the number of the write of `value`; None if it is unknown."""
        return self._number_of.get(value)

    def last(self, key: int, number: int) -> int | None:
        """Return the last known write to `key` up to `number`."""
        numbers = self._numbers[key]
        place = bisect_right(numbers, number)
        return numbers[place - 1] if place else None


def _check_order(operations: Sequence[Operation], writes: _Writes) -> None:
    """Check rule 2: for each call, look at all operations that returned before it."""
    returned = sorted(
        (operation for operation in operations if operation.outcome is Outcome.DONE),
        key=lambda operation: operation.returned,
    )
    seen = 0
    highest = 0
    for operation in sorted(operations, key=attrgetter("called")):
        while seen < len(returned) and returned[seen].returned < operation.called:
            highest = max(highest, returned[seen].writes)
            seen += 1
        if operation.value is None:
            if operation.writes < highest:
                raise _Violation(
                    f"a read of key {operation.key} saw {operation.writes} writes after an earlier "
                    f"operation had seen {highest}"
                )
            continue
        number = (
            operation.writes
            if operation.outcome is Outcome.DONE
            else writes.number_of(operation.value)
        )
        if number is not None and number <= highest:
            raise _Violation(
                f"a write to key {operation.key} has number {number}, but was called after an "
                f"earlier operation had seen {highest} writes"
            )


def _check_reads(operations: Sequence[Operation], writes: _Writes) -> None:
    """Check rule 3."""
    for operation in operations:
        if operation.value is not None:
            continue
        seen = None if operation.seen is None else operation.seen.write
        expected = writes.last(operation.key, operation.writes)
        if seen != expected:
            raise _Violation(
                f"a read of key {operation.key} after {operation.writes} writes returned "
                f"{_write(seen)} instead of {_write(expected)}"
            )


def _write(number: int | None) -> str:
    return "no value" if number is None else f"write {number}"
