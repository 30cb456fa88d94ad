"""Checks whether a history of client operations is linearizable.

Each key is checked separately, which is sufficient (Herlihy and Wing 1990, section 3.2).

The search for an order that explains all operations of one key follows Wing and Gong, "Testing and
verifying concurrent objects" (1993), with memoization from Lowe, "Testing for linearizability"
(2017):

1. Place any operation that no other unplaced one precedes, if the model permits it.
2. If there is none, backtrack and try the next candidate.
3. Skip a set of placed operations that leads to a state seen before.

Three rules make it fast:

- Operations without a return are tried last, and only where they change the state.
- Of several equal operations without a return, the first one is placed first.
- An operation that fits and changes nothing is placed immediately. No alternative is tried,
  unless it would change another state seen so far: a write that returns nothing may have an effect
  later.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from enum import StrEnum
from itertools import islice
from typing import Any, Generic, TypeVar

from msgspec import Struct

from wraft.testing.linearizability._models import Model
from wraft.testing.linearizability._operations import UNKNOWN, Operation, Unknown

S = TypeVar("S")
Input = TypeVar("Input")
Output = TypeVar("Output")

_KNOWN = 0
"""The head of the list of events of operations with a return."""
_END = -1


class Result(StrEnum):
    """The result of a search."""

    LINEARIZABLE = "linearizable"
    """Some order of the operations explains every output."""
    NOT_LINEARIZABLE = "not linearizable"
    """No order does."""
    GAVE_UP = "gave up"
    """The search reached its limit without a result."""


class Search(Generic[S, Input, Output]):
    """A search over the operations of one key, in the order of their calls.

    Their calls and returns are events, numbered from 1 in chronological order. Two doubly linked
    lists contain the events of the unplaced operations: one for operations with a return, and one
    for those without.

    :param ends: the returns to consider, as time and position of the operation; default: all. Other
        operations count as if they had not returned
    """

    def __init__(
        self,
        model: Model[S, Input, Output],
        operations: Sequence[Operation[Input, Output]],
        ends: Iterable[tuple[float, int]] | None = None,
    ) -> None:
        self.explored = 0
        """How many states were visited."""
        self._model = model
        self._operations = operations
        if ends is None:
            ends = ((o.returned, n) for n, o in enumerate(operations) if o.returned is not None)
        returns = [(time, 1, number) for time, number in ends]
        self._known = {number for _, _, number in returns}
        self._link_events(sorted([*((o.called, 0, n) for n, o in enumerate(operations)), *returns]))
        self._earlier_equal = self._find_equal()
        self._left = len(self._known)
        """The number of completed operations that have not been placed yet."""
        self._trail: list[tuple[int, S]] = []
        """The placed operations, each with the state before it."""
        self._states: dict[S, None] = {model.initial: None}
        """All states seen so far, in that order."""
        self._harmless: dict[object, int] = {}
        """By input, or by operation: how many of `_states` it is known not to change."""
        self._furthest: tuple[int, int, int] = (0, 0, 0)
        self._best: list[tuple[int, S]] = []

    def run(self, limit: int) -> Result:
        """Search until there is an order, or none is possible, or `limit` states were seen."""
        known = self._known
        trail = self._trail
        state = self._model.initial
        placed = 0
        seen: set[tuple[int, S]] = set()
        levels = [self._moves(state, placed)]
        while self._left:
            move = next(levels[-1], None)
            if move is None:
                levels.pop()
                if not trail:
                    return Result.NOT_LINEARIZABLE
                number, state = trail.pop()
                placed ^= 1 << number
                if number in known:
                    self._left += 1
                self._put_back(number)
                continue
            number, after = move
            memory = (placed | 1 << number, after)
            if memory in seen:
                continue
            if len(seen) >= limit:
                return Result.GAVE_UP
            seen.add(memory)
            self._states.setdefault(after)
            self.explored += 1
            trail.append((number, state))
            placed, state = memory
            if number in known:
                self._left -= 1
            self._take_out(number)
            levels.append(self._moves(state, placed))
        self._save_if_best(len(self._next), state)
        return Result.LINEARIZABLE

    # --- the longest order ------------------------------------------------------------------------

    @property
    def order(self) -> Sequence[Operation[Input, Output]]:
        """The longest order found."""
        return [self._operations[number] for number, _ in self._best]

    @property
    def states(self) -> Sequence[S]:
        """The state after each operation of `order`."""
        return [state for _, state in self._best]

    @property
    def reached(self) -> int | None:
        """The position of the operation whose return no order could get past."""
        event = self._furthest[0]
        return self._operation_at[event] if 0 < event < len(self._operation_at) else None

    def _save_if_best(self, event: int, state: S) -> None:
        """Save the placed operations if they reach the latest return so far.

        Ties go to the order with the most completed operations, then the fewest incomplete ones.
        """
        reached = (event, -self._left, -len(self._trail))
        if reached > self._furthest:
            self._furthest = reached
            numbers = [number for number, _ in self._trail]
            before = [state for _, state in self._trail]
            after = [*before[1:], state][: len(before)]
            self._best = list(zip(numbers, after, strict=True))

    # --- the next operation -----------------------------------------------------------------------

    def _moves(self, state: S, placed: int) -> Iterator[tuple[int, S]]:
        """Yield the operations that can come next, each with the state after it."""
        step = self._model.step
        operations = self._operations
        following = self._next
        changing: list[tuple[int, S]] = []
        event = following[_KNOWN]
        while not self._is_return[event]:
            number = self._operation_at[event]
            operation = operations[number]
            after = step(state, operation.input, operation.output)  # type: ignore[arg-type] # None may be an output
            if after == state:
                yield number, state
                if not self._may_change(number):
                    return
            elif after is not None:
                changing.append((number, after))
            event = following[event]
        yield from changing
        self._save_if_best(event, state)
        first_return = event
        event = following[self._unknown]
        while event != _END and event < first_return:
            number = self._operation_at[event]
            if not self._earlier_equal[number] & ~placed:
                after = step(state, operations[number].input, UNKNOWN)
                if after is not None and after != state:
                    yield number, after
            event = following[event]

    def _may_change(self, number: int) -> bool:
        """Whether an operation fits another state seen so far, and changes it.

        Most such operations are reads, so all with the same input are checked together first.
        """
        operation = self._operations[number]
        wanted = operation.input
        output = operation.output
        if _has_hash(wanted) and not self._changes((wanted,), wanted, UNKNOWN):
            return False
        return self._changes(number, wanted, output)  # type: ignore[arg-type] # None may be an output

    def _changes(self, key: object, wanted: Input, output: Output | Unknown) -> bool:
        checked = self._harmless.get(key, 0)
        for state in islice(self._states, checked, None):
            if self._model.step(state, wanted, output) not in (None, state):
                return True
            checked += 1
        self._harmless[key] = checked
        return False

    def _find_equal(self) -> list[int]:
        """Find the previous operation with an equal input, for each one without a return.

        Returns the bits of those operations, or 0.
        """
        bits = [0] * len(self._operations)
        latest: dict[Input, int] = {}
        for number, operation in enumerate(self._operations):
            wanted = operation.input
            if number not in self._known and _has_hash(wanted):
                if wanted in latest:
                    bits[number] = 1 << latest[wanted]
                latest[wanted] = number
        return bits

    # --- the lists of events ----------------------------------------------------------------------

    def _link_events(self, events: Sequence[tuple[float, int, int]]) -> None:
        """Build both lists from events: time, whether it is a return, and the operation."""
        self._unknown = len(events) + 1
        """The head of the list of operations without a return."""
        self._operation_at = [_END, *(number for _, _, number in events)]
        self._is_return = [False, *(bool(kind) for _, kind, _ in events)]
        self._call = [0] * len(self._operations)
        self._return = [0] * len(self._operations)
        self._next = [_END] * (len(events) + 2)
        self._previous = [_END] * (len(events) + 2)
        last = {True: _KNOWN, False: self._unknown}
        for event, (_, kind, number) in enumerate(events, 1):
            (self._return if kind else self._call)[number] = event
            known = number in self._known
            self._join(last[known], event)
            last[known] = event

    def _join(self, before: int, after: int) -> None:
        self._next[before] = after
        if after != _END:
            self._previous[after] = before

    def _take_out(self, number: int) -> None:
        for event in (self._call[number], self._return[number]):
            if event:
                self._join(self._previous[event], self._next[event])

    def _put_back(self, number: int) -> None:
        """Undo the latest `_take_out`. Removed events still know their neighbours."""
        for event in (self._return[number], self._call[number]):
            if event:
                self._next[self._previous[event]] = event
                if self._next[event] != _END:
                    self._previous[self._next[event]] = event


def _has_hash(wanted: object) -> bool:
    """Whether an input can be hashed. `hash` raises for a Struct that is not frozen."""
    try:
        hash(wanted)
    except TypeError:
        return False
    return True


# --- the check of a history -----------------------------------------------------------------------


LIMIT = 1_000_000
"""The default maximum number of states to visit per key."""


class Verdict(Struct, frozen=True):
    """The result of a check. The fields after `explored` describe the key that failed."""

    result: Result
    explored: int
    """How many states were visited, for all keys."""
    key: Hashable = None
    operations: Sequence[Operation[Any, Any]] = ()
    """All operations of this key, in the order of their calls."""
    order: Sequence[Operation[Any, Any]] = ()
    """An order that explains everything before the return of `stuck`."""
    states: Sequence[Any] = ()
    """The state after each operation of `order`."""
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


def check[S, Input, Output](
    model: Model[S, Input, Output],
    operations: Iterable[Operation[Input, Output]],
    *,
    limit: int = LIMIT,
) -> Verdict:
    """Check whether a single copy of the data could have produced this history.

    :param limit: the maximum number of states to visit per key. If it is reached, the result is
        `GAVE_UP`, unless another key is not linearizable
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
        own.sort(key=lambda operation: operation.called)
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


def _smallest_failure[S, Input, Output](
    model: Model[S, Input, Output],
    operations: Sequence[Operation[Input, Output]],
    failed: Search[S, Input, Output],
    limit: int,
) -> tuple[Search[S, Input, Output], Operation[Input, Output]]:
    """Find the first return that no order explains.

    Returns the search up to there, and the operation. If a search reaches `limit`, it may be a
    later return.
    """
    ends = sorted(
        (operation.returned, number)
        for number, operation in enumerate(operations)
        if operation.returned is not None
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
