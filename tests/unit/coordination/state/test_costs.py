"""A command or a query costs what it does, however large the state is.

The cost is the number of lines of Python that run, which does not depend on the machine.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

import pytest

from tests.unit.coordination.state.rules import State
from wraft.coordination.state.commands import Delete, Put
from wraft.coordination.state.queries import GetEntries


def lines_run(work: Callable[[], object]) -> int:
    count = 0

    def trace(_frame: FrameType, _event: str, _argument: object) -> Any:
        nonlocal count
        count += 1
        return trace

    before = sys.gettrace()
    sys.settrace(trace)
    try:
        work()
    finally:
        sys.settrace(before)
    return count


def filled(count: int) -> State:
    """Return a state with so many of each thing, and ten keys with the prefix "few/"."""
    state = State()
    state.do(*(Put(f"few/{number}", "v") for number in range(10)))
    for number in range(count):
        state.do(Put(f"a/{number}", "v"), Put(f"z/{number}", "v", ttl=5.0))
    return state


WORK: dict[str, Callable[[State], object]] = {
    "read a prefix": lambda state: GetEntries("few/").answer(state),
    "put and delete": lambda state: state.do(Put("b", "v"), Delete("b")),
}


@pytest.mark.parametrize("name", WORK)
def test_the_cost_does_not_follow_the_size_of_the_state(name: str) -> None:
    small, large = filled(10), filled(1000)
    assert lines_run(lambda: WORK[name](large)) < 2 * lines_run(lambda: WORK[name](small))


def test_the_index_of_keys_follows_changes_and_snapshots() -> None:
    state, restored = State(), State()
    state.do(*(Put(key, "v") for key in ("b/2", "a", "b/1", "b", "b/3", "b/1", "c")), Delete("b/2"))
    restored.restore(state.snapshot())
    for store in (state.store, restored.store):
        assert [entry.key for entry in store.scan("b/")] == ["b/1", "b/3"]
        assert [entry.key for entry in store.scan("b", after="b/1")] == ["b/3"]
        assert [entry.key for entry in store.scan("c", after="a")] == ["c"]
