"""Runs the histories of many seeds on all cores, and reduces the first failure."""

import logging
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ProcessPoolExecutor, wait
from contextlib import contextmanager
from itertools import islice
from os import cpu_count
from time import monotonic

from msgspec import Struct, field

from wraft.testing.shrinking import shrink
from wraft.testing.simulation.profiles import PROFILES, Profile, profile_of
from wraft.testing.simulation.run import STEPS, SimulationFailed, simulate

CHUNK = 25
"""Seeds that a process runs at a time."""

REPORT_INTERVAL = 10.0
"""Seconds between two lines of progress."""


class Order(Struct, frozen=True, kw_only=True):
    """What a campaign runs."""

    first: int = 0
    """The first seed."""
    seeds: int = 100_000
    """The number of seeds."""
    steps: int = STEPS
    profile: str | None = None
    """None: the default profile of each seed."""
    jobs: int = 0
    """The number of processes; 0: one per core."""


class Result(Struct):
    """The combined results of some seeds."""

    seeds: int = 0
    steps: int = 0
    counts: Counter[str] = field(default_factory=Counter)
    """How often each event has occurred."""
    by_profile: Counter[str] = field(default_factory=Counter)
    """The number of histories of each profile."""
    failed: list[int] = []
    """The seeds that broke an invariant."""

    def add(self, other: "Result") -> None:
        """Add the results of other seeds."""
        self.seeds += other.seeds
        self.steps += other.steps
        self.counts += other.counts
        self.by_profile += other.by_profile
        self.failed += other.failed


def run(order: Order, report: Callable[[str], None]) -> Result:
    """Run the seeds until all are done or one fails, and report the progress line by line.

    Then reduce the failure with the lowest seed, and report it with the command that repeats it.
    """
    jobs = order.jobs or cpu_count() or 1
    report(f"{order.seeds} histories of {order.profile or 'all profiles'}, {jobs} processes")
    total = Result()
    start = last_report = monotonic()
    try:
        for result in _results(order, jobs):
            total.add(result)
            now = monotonic()
            if now - last_report >= REPORT_INTERVAL:
                last_report = now
                report(f"{total.seeds} of {order.seeds}: {_speed(total, now - start)}")
            if total.failed:
                break
    except KeyboardInterrupt:
        report("stopped")
    for line in summary(total, monotonic() - start):
        report(line)
    if total.failed:
        report(explain(min(total.failed), order))
    return total


def summary(total: Result, seconds: float) -> Iterator[str]:
    """Describe the results, line by line."""
    yield f"{total.seeds} histories, {_speed(total, seconds)}, {len(total.failed)} failed"
    profiles = (f"{count} {name}" for name, count in sorted(total.by_profile.items()))
    yield f"profiles: {', '.join(profiles)}"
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
    return f"seed {seed} failed, and does not fail again: please report this bug of the simulator"


def _speed(total: Result, seconds: float) -> str:
    speed = total.steps / seconds if seconds else 0
    return f"{total.steps:,} steps, {speed:,.0f} per second"


def _profile(order: Order, seed: int) -> Profile:
    return PROFILES[order.profile] if order.profile else profile_of(seed)


def _results(order: Order, jobs: int) -> Iterator[Result]:
    """Yield results as they complete. Few tasks are submitted at a time, so that it can stop."""
    starts = iter(range(order.first, order.first + order.seeds, CHUNK))
    with ProcessPoolExecutor(jobs) as pool:
        pending: set[Future[Result]] = set()
        try:
            while True:
                for start in islice(starts, 2 * jobs - len(pending)):
                    stop = min(start + CHUNK, order.first + order.seeds)
                    pending.add(pool.submit(run_seeds, order, range(start, stop)))
                if not pending:
                    return
                done, pending = wait(pending, return_when=FIRST_COMPLETED)
                for future in done:
                    yield future.result()
        finally:
            pool.shutdown(cancel_futures=True)


@contextmanager
def quiet() -> Iterator[None]:
    """Suppress the log of ``wraft.core``, since simulated members stop all the time."""
    log = logging.getLogger("wraft.core")
    level = log.level
    log.setLevel(logging.CRITICAL + 1)
    try:
        yield
    finally:
        log.setLevel(level)


def run_seeds(order: Order, seeds: Sequence[int]) -> Result:
    """Run these seeds in this process."""
    result = Result()
    with quiet():
        for seed in seeds:
            profile = _profile(order, seed)
            result.seeds += 1
            result.by_profile[profile.name] += 1
            try:
                world = simulate(seed, profile=profile, steps=order.steps)
            except SimulationFailed as failure:
                result.failed.append(seed)
                world = failure.world
            result.steps += world.cluster.steps
            result.counts.update(world.counts)
    return result
