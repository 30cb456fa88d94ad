"""Checks whether a history of client operations is linearizable.

Each key is checked alone, which is sufficient (Herlihy and Wing 1990, section 3.2).
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Sequence
from typing import Any, TypeVar

from msgspec import Struct

from wraft.testing.linearizability.models import Model
from wraft.testing.linearizability.operations import Operation
from wraft.testing.linearizability.search import Result, Search

S = TypeVar("S")
Input = TypeVar("Input")
Output = TypeVar("Output")

LIMIT = 1_000_000
"""Default for the greatest number of states that are visited for a key."""


class Verdict(Struct, frozen=True):
    """The result of a check. The fields after ``explored`` describe the key without an order."""

    result: Result
    explored: int
    """How many states were visited, for all keys."""
    key: Hashable = None
    operations: Sequence[Operation[Any, Any]] = ()
    """All operations of this key, in the order of their calls."""
    order: Sequence[Operation[Any, Any]] = ()
    """An order that explains everything before the return of ``stuck``."""
    states: Sequence[Any] = ()
    """The state after each operation of ``order``."""
    stuck: Operation[Any, Any] | None = None
    """The first operation whose return no order explains. It or an earlier one is wrong."""

    def __str__(self) -> str:
        if self.result is Result.LINEARIZABLE:
            return f"linearizable ({self.explored} states)"
        if self.result is Result.GAVE_UP:
            return (
                f"gave up on key {self.key!r} with {len(self.operations)} operations after "
                f"{self.explored} states, without a result: raise the limit, or split the history"
            )
        stuck = self.stuck
        assert stuck is not None
        state = self.states[-1] if self.states else "the initial one"
        return (
            f"not linearizable: key {self.key!r}, {len(self.order)} of {len(self.operations)} "
            f"operations placed, state then {state}; no place for {stuck.client}: "
            f"{stuck.input} -> {stuck.output!r}, called {stuck.called}, returned {stuck.returned}"
        )


def check(
    model: Model[S, Input, Output],
    operations: Iterable[Operation[Input, Output]],
    *,
    limit: int = LIMIT,
) -> Verdict:
    """Check whether a single copy of the data could have caused this history.

    :param limit: the greatest number of states to visit for each key. The result is ``GAVE_UP`` if
        it is reached, unless another key is not linearizable
    :raises ValueError: an operation returned before it was called
    """
    by_key: dict[Hashable, list[Operation[Input, Output]]] = defaultdict(list)
    for operation in operations:
        if operation.returned is not None and operation.returned < operation.called:
            raise ValueError(f"returned before it was called: {operation}")
        by_key[operation.key].append(operation)
    explored = 0
    gave_up: Verdict | None = None
    for key, own in by_key.items():
        own.sort(key=lambda each: each.called)
        search = Search(model, own)
        result = search.run(limit)
        explored += search.explored
        if result is Result.LINEARIZABLE:
            continue
        if result is Result.NOT_LINEARIZABLE:
            search, stuck = _smallest_failure(model, own, search, limit)
            return Verdict(result, explored, key, own, search.order, search.states, stuck)
        gave_up = gave_up or Verdict(result, explored, key, own, search.order, search.states)
    return gave_up or Verdict(Result.LINEARIZABLE, explored)


def _smallest_failure(
    model: Model[S, Input, Output],
    operations: Sequence[Operation[Input, Output]],
    failed: Search[S, Input, Output],
    limit: int,
) -> tuple[Search[S, Input, Output], Operation[Input, Output]]:
    """Find the first return that no order explains.

    Returns the search up to there, and the operation. If a search reaches ``limit``, it may be a
    later return.
    """
    ends = sorted(
        (each.returned, number)
        for number, each in enumerate(operations)
        if each.returned is not None
    )
    assert failed.reached is not None
    # The failed search has explained all earlier returns, although it considered more of them.
    holding = [number for _, number in ends].index(failed.reached)
    failing = len(ends)
    probe = holding + 1
    while failing - holding > 1:
        if Search(model, operations, ends[:probe]).run(limit) is Result.NOT_LINEARIZABLE:
            failing = probe
        else:
            holding = probe
        probe = (holding + failing) // 2
    search = Search(model, operations, ends[:holding])
    search.run(limit)
    return search, operations[ends[holding][1]]
