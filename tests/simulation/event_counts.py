"""Counts the events in simulated histories, to check that the intended faults occurred."""

from collections import Counter
from collections.abc import Iterable

from wraft.testing import Profile, simulate


def total_counts(seeds: Iterable[int], profile: Profile | None = None) -> Counter[str]:
    """Run these histories, and return how often each event has occurred.

    :raises SimulationFailed: a history broke an invariant
    """
    counts: Counter[str] = Counter()
    for seed in seeds:
        counts.update(simulate(seed, profile=profile).counts)
    return counts


def require(counts: Counter[str], events: Iterable[str]) -> None:
    """Without faults a history would prove nothing."""
    missing = [event for event in events if not counts[event]]
    assert not missing, f"never occurred: {missing}"
