"""Runs the histories of many seeds on all cores, and shrinks the first failure.

A failed history is reduced to fewer steps and to the random events that it needs. Every random
event has a name and its own random generator (`_simulation.schedule`), so a history can be rerun
without some of its events. We drop halves, then quarters, and so on down to single events, as long
as the same invariant still fails. This is greedy delta debugging (Zeller and Hildebrandt, 2002),
and its result is deterministic.

Every remaining event is needed for this seed to fail in the same way. A smaller failure may still
exist, because each change sends the history down a different path.
"""

import logging
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from os import cpu_count
from time import monotonic

from msgspec import Struct, field

from wraft.testing._simulation.profiles import PROFILES, Profile, profile_of
from wraft.testing._simulation.world import STEPS, SimulationFailed, simulate

CHUNK = 25
"""How many seeds a process runs per task."""

REPORT_INTERVAL = 10.0
"""Seconds between progress lines."""


class Order(Struct, frozen=True, kw_only=True):
    """What a campaign runs."""

    first: int = 0
    seeds: int = 100_000
    steps: int = STEPS
    profile: str | None = None
    """If None, each seed uses its default profile."""
    jobs: int = cpu_count() or 1
    """The number of processes."""


class Result(Struct):
    """The combined results of some seeds."""

    seeds: int = 0
    steps: int = 0
    counts: Counter[str] = field(default_factory=Counter)
    """How often each event has occurred."""
    failed: list[int] = []
    """The seeds that broke an invariant."""

    def add(self, other: Result) -> None:
        self.seeds += other.seeds
        self.steps += other.steps
        self.counts += other.counts
        self.failed += other.failed


def run(order: Order, report: Callable[[str], None]) -> Result:
    """Run the seeds until all are done or one fails, and report the progress line by line.

    Then reduce the failure with the lowest seed, and report it with the command that repeats it.
    """
    report(f"{order.seeds} histories of {order.profile or 'all profiles'}, {order.jobs} processes")
    total = Result()
    start = last_report = monotonic()
    seeds = range(order.first, order.first + order.seeds)
    chunks = (seeds[at : at + CHUNK] for at in range(0, len(seeds), CHUNK))
    # Simulated members stop all the time, so their log is only noise.
    pool = ProcessPoolExecutor(order.jobs, initializer=logging.disable)
    try:
        for result in pool.map(partial(run_seeds, order), chunks):
            total.add(result)
            now = monotonic()
            if now - last_report >= REPORT_INTERVAL:
                last_report = now
                report(f"{total.seeds} of {order.seeds}: {_speed(total, now - start)}")
            if total.failed:
                break
    except KeyboardInterrupt:
        report("stopped")
    finally:
        pool.shutdown(cancel_futures=True)
    for line in summary(total, monotonic() - start):
        report(line)
    if total.failed:
        report(explain(min(total.failed), order))
    return total


def summary(total: Result, seconds: float) -> Iterator[str]:
    """Describe the results, line by line."""
    yield f"{total.seeds} histories, {_speed(total, seconds)}, {len(total.failed)} failed"
    yield "events:"
    width = max(map(len, total.counts), default=0)
    for event, count in sorted(total.counts.items()):
        yield f"  {event:{width}} {count:>12,}"


def explain(seed: int, order: Order) -> str:
    """Run a failed seed again, and describe the failure and the events that it needs."""
    try:
        simulate(seed, profile=_profile(order, seed), steps=order.steps)
    except SimulationFailed as failure:
        return f"{failure}\n{shrink(failure)}"
    return f"seed {seed} failed, but not when rerun: please report this as a bug in the simulator"


def _speed(total: Result, seconds: float) -> str:
    speed = total.steps / seconds if seconds else 0
    return f"{total.steps:,} steps, {speed:,.0f} per second"


def _profile(order: Order, seed: int) -> Profile:
    return PROFILES[order.profile] if order.profile else profile_of(seed)


def run_seeds(order: Order, seeds: Sequence[int]) -> Result:
    """Run these seeds in this process."""
    result = Result()
    for seed in seeds:
        result.seeds += 1
        try:
            world = simulate(seed, profile=_profile(order, seed), steps=order.steps)
        except SimulationFailed as failure:
            result.failed.append(seed)
            world = failure.world
        result.steps += world.cluster.steps
        result.counts.update(world.counts)
    return result


# --- reducing a failure ---------------------------------------------------------------------------


ATTEMPTS = 600
"""The maximum number of histories to run for one failure."""

_DETAILS = ("step", "send", "peers")
"""Events in a trace that describe the reactions of the members."""

_MESSAGE_DOTS = 3
"""Dots in the name of a message fault: `lost.a.b.17`."""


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


def shrink(failure: SimulationFailed) -> Shrunk:
    """Reduce a failure. Run at most `ATTEMPTS` histories for it."""
    search = _Search(failure)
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
    """Select the lines of a trace that are not reactions of members, without duplicates.

    Message faults appear only under the names of their random events. All other faults also have a
    detailed line, which is the one selected.
    """
    selected = []
    for line in dict.fromkeys(line.rstrip() for line in trace):
        event, *details = line.split()[1:]
        is_message_fault = event == "event" and details[0].count(".") == _MESSAGE_DOTS
        if is_message_fault or event not in (*_DETAILS, "event"):
            selected.append(line)
    return selected


def minimize[Item](
    items: Sequence[Item], holds: Callable[[Sequence[Item]], bool]
) -> Sequence[Item]:
    """Return a subset of `items` that satisfies `holds`, but not if any item is removed.

    `holds` must be true for `items` as a whole. If it starts returning False because of a
    limit, the result is the smallest subset found so far.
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


def _leave_out[Item](
    items: Sequence[Item], size: int, holds: Callable[[Sequence[Item]], bool]
) -> tuple[Sequence[Item], bool]:
    """Leave out each run of `size` items that is not needed, starting with the last one."""
    smaller = False
    for end in range(len(items), 0, -size):
        rest = [*items[: max(end - size, 0)], *items[end:]]
        if holds(rest):
            items = rest
            smaller = True
    return items, smaller


class _Search:
    """Runs histories of one seed, and keeps the smallest failure."""

    def __init__(self, failure: SimulationFailed) -> None:
        self.best = failure
        self.attempts = 0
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
        if self.attempts == ATTEMPTS:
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
