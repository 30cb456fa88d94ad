"""A command or a query costs what it does, however large the state is.

The cost is the number of lines of Python that run, which does not depend on the machine.
"""

from __future__ import annotations

import gc
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

import pytest

from wraft.coordination import Coordination
from wraft.core import Context


def lines_run(work: Callable[[], object]) -> int:
    count = 0

    def trace(_frame: FrameType, _event: str, _argument: object) -> Any:
        nonlocal count
        count += 1
        return trace

    before = sys.gettrace()
    gc.disable()  # It would run the finalizers of what other tests have left.
    sys.settrace(trace)
    try:
        work()
    finally:
        sys.settrace(before)
        gc.enable()
    return count


def filled(count: int) -> Coordination:
    """Return a state with so many of each thing, and ten keys with the prefix "few/"."""
    state, context = Coordination(), Context()
    for number in range(10):
        state.put(context, f"few/{number}", "v")
    for number in range(count):
        state.put(context, f"a/{number}", "v")
        state.put(context, f"z/{number}", "v", ttl=5)
        state.enqueue(context, "busy", "v")
        state.claim(context, f"lock {number}", "lock", "lock", ttl=5)
        state.claim(context, f"idle {number}", "queue", "idle", ttl=5)
    return state


WORK: dict[str, Callable[[Coordination], object]] = {
    "read a prefix": lambda state: state.entries("few/"),
    "put": lambda state: state.put(Context(), "b", "v", ttl=5),
    "delete": lambda state: state.delete(Context(), "z/0"),
    "delete a prefix": lambda state: state.delete_prefix(Context(), "few/"),
    "wait for a lock": lambda state: state.claim(Context(), "new", "lock", "lock", ttl=5),
    "find the holder": lambda state: state.holder("lock"),
    "renew": lambda state: state.renew(Context(), "lock 0"),
    "hand over a lock": lambda state: state.release(Context(), "lock 0"),
    "enqueue": lambda state: state.enqueue(Context(), "idle", "v"),
    "take": lambda state: state.claim(Context(), "new", "queue", "busy", ttl=5),
}


@pytest.mark.parametrize("name", WORK)
def test_the_cost_does_not_follow_the_size_of_the_state(name: str) -> None:
    small, large = filled(10), filled(1000)
    bisection = 3 * 7  # Seven more steps, each of which calls a key function.
    assert lines_run(lambda: WORK[name](large)) <= lines_run(lambda: WORK[name](small)) + bisection
