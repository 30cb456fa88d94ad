"""Reduces a failed history to the random events that it needs, and to fewer steps.

Every random event has a name and its own random generator (``simulation.random_events``), so the
history can be run again without some of its events. First halves are left out, then quarters, down
to single events, as long as the same invariant breaks: delta debugging (Zeller and Hildebrandt,
2002) in its greedy form. The result is always the same for the same failure.

Without any one of the remaining events this seed does not fail in the same way. But a changed
history takes another course, so a smaller failure may exist.
"""

from collections.abc import Callable, Sequence
from typing import TypeVar

from msgspec import Struct

from wraft.testing.simulation.run import SimulationFailed, simulate

Item = TypeVar("Item")

ATTEMPTS = 600
"""Default for the greatest number of histories to run."""

_DETAILS = ("step", "send", "peers")
"""Events in a trace that describe the reactions of the members."""

_MESSAGE_DOTS = 3
"""Dots in the name of a message fault: ``lost.a.b.17``."""


class Shrunk(Struct, frozen=True):
    """A reduced failure."""

    failure: SimulationFailed
    only: Sequence[str]
    """The random events that the failure needs."""
    before: int
    """How many random events the original history had."""
    attempts: int
    """How many histories were run."""
    schedule: Sequence[str]
    """The trace of the reduced history, without the reactions of the members."""

    def __str__(self) -> str:
        steps = self.failure.world.cluster.steps
        return (
            f"reduced in {self.attempts} attempts to {len(self.only)} of {self.before} events and "
            f"{steps} steps\n{self.failure}\nevents:\n"
            + "\n".join(f"  {line}" for line in self.schedule)
        )


def shrink(failure: SimulationFailed, *, attempts: int = ATTEMPTS) -> Shrunk:
    """Reduce a failure. Run at most ``attempts`` histories for it."""
    search = _Search(failure, attempts)
    only = minimize(search.by_kind(), search.fails)
    search.shorten(only)
    failure = search.best
    lines: list[str] = []
    try:
        simulate(
            failure.seed,
            profile=failure.profile,
            steps=failure.steps,
            trace=lines.append,
            only=only,
        )
    except SimulationFailed as again:
        failure = again
    return Shrunk(failure, only, search.before, search.attempts, _schedule(lines))


def _schedule(trace: Sequence[str]) -> Sequence[str]:
    """Select the lines of a trace that are no reactions of members.

    Message faults appear only under the names of their random events, and all other faults also
    with details. The latter are selected, without duplicates.
    """
    selected = []
    for line in dict.fromkeys(line.rstrip() for line in trace):
        event, *details = line.split()[1:]
        is_message_fault = event == "event" and details[0].count(".") == _MESSAGE_DOTS
        if is_message_fault or event not in (*_DETAILS, "event"):
            selected.append(line)
    return selected


def minimize(items: Sequence[Item], holds: Callable[[Sequence[Item]], bool]) -> Sequence[Item]:
    """Return a part of ``items`` for which ``holds`` is true, and false without any one item.

    ``holds`` must be true for all items. If it returns False because of a limit, the result is the
    smallest part until then.
    """
    size = len(items)
    while size > 1 and items:
        size = max(1, (size + 1) // 2)
        items, smaller = _leave_out(items, size, holds)
        while smaller and size == 1:
            items, smaller = _leave_out(items, size, holds)
    if len(items) == 1 and holds(()):
        return ()
    return items


def _leave_out(
    items: Sequence[Item], size: int, holds: Callable[[Sequence[Item]], bool]
) -> tuple[Sequence[Item], bool]:
    """Leave out each run of ``size`` items that is not needed, starting with the last one."""
    smaller = False
    for end in range(len(items), 0, -size):
        rest = [*items[: max(end - size, 0)], *items[end:]]
        if holds(rest):
            items = rest
            smaller = True
    return items, smaller


class _Search:
    """Runs histories of one seed, and keeps the smallest failure."""

    def __init__(self, failure: SimulationFailed, limit: int) -> None:
        self.best = failure
        self.attempts = 0
        self._limit = limit
        self._invariant = failure.invariant
        self._names = list(failure.world.cluster.events.occurred)
        self.before = len(self._names)
        self._drop_steps_after_failure()

    def by_kind(self) -> Sequence[str]:
        """Return all events, grouped by kind, so that whole kinds can be left out together."""
        kinds = dict.fromkeys(name.partition(".")[0] for name in self._names)
        order = {kind: place for place, kind in enumerate(kinds)}
        return sorted(self._names, key=lambda name: order[name.partition(".")[0]])

    def fails(self, only: Sequence[str]) -> bool:
        """Whether the same invariant breaks with only these events."""
        return self._try(only, self.best.steps)

    def shorten(self, only: Sequence[str]) -> None:
        """Reduce the number of steps with faults, for a failure that comes after them."""
        steps = self.best.steps
        while steps > 1 and self._try(only, steps // 2):
            steps = self.best.steps

    def _drop_steps_after_failure(self) -> None:
        failure = self.best
        failure.steps = min(failure.steps, failure.world.cluster.steps)

    def _try(self, only: Sequence[str], steps: int) -> bool:
        if self.attempts == self._limit:
            return False
        self.attempts += 1
        failure = self.best
        try:
            simulate(failure.seed, profile=failure.profile, steps=steps, only=only)
        except SimulationFailed as found:
            if found.invariant == self._invariant:
                self.best = found
                self._drop_steps_after_failure()
                return True
        return False
