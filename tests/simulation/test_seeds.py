"""The same random histories in every run. `make nightly` and `make sim` try new ones."""

from collections.abc import Mapping
from typing import NamedTuple

import pytest

from tests.simulation.event_counts import require, total_counts
from wraft.testing import PROFILES

SEEDS = 150
CHUNK = 50


@pytest.mark.parametrize(
    "first", [0, *(pytest.param(n, marks=pytest.mark.slow) for n in range(CHUNK, SEEDS, CHUNK))]
)
def test_no_history_breaks_an_invariant(first: int) -> None:
    counts = total_counts(range(first, first + CHUNK))
    require(counts, ["leaders", "acknowledged", "proposed again", "seen", "crash", "partition"])
    require(counts, ["lost", "duplicate", "reorder", "lost writes", "stalled storage"])
    require(counts, ["damage found", "clock jump", "steps of idle leaders"])
    # Histories without a verdict, and those that end early, prove nothing either.
    assert counts["histories not judged"] <= 1
    assert counts["stuck"] <= 2


@pytest.mark.slow
@pytest.mark.parametrize("name", PROFILES)
def test_every_profile_has_leaders_and_acknowledged_writes(name: str) -> None:
    counts = total_counts(range(5), PROFILES[name])
    assert counts["acknowledged"] > 20
    assert counts["leaders"] >= 5


class Expected(NamedTuple):
    """What must occur in some histories of a profile."""

    events: tuple[str, ...]
    more_than: Mapping[str, int] = {}
    """Least numbers in all histories together."""
    stuck: int = 0
    """The greatest number of histories that end without a possible leader."""
    histories: int = 50


EXPECTED = {
    "amnesia": Expected(
        ("acknowledged", "checkpoints", "snapshots installed", "change: done", "transfer: done"),
        {"lost records": 200},
        stuck=3,
    ),
    "clones": Expected(
        (
            "clone of a leader",
            *("clone detected at its start", "clone detected by a peer", "clone detected in time"),
            *("lost records", "snapshots installed", "change: done", "transfer: done"),
        ),
        {"clone": 80, "clone stopped": 40},
        stuck=3,
        histories=60,
    ),
    "crowds": Expected(
        ("crash", "shutdown", "partition", "snapshots installed", "change: done"),
        {"exchanged voters": 40},
    ),
    "everything": Expected(
        (
            *("crash", "pause", "clock jump", "reload while writing", "shutdown"),
            *("partition", "partition ends", "lost", "slow", "duplicate", "reorder", "full"),
            *("slow storage", "stalled storage", "full storage", "bit flip", "damage found"),
            *("change: done", "transfer: done"),
        )
    ),
    "keeper-changes": Expected(
        ("joint leaders", "keeper lost its disk", "fetched chunks", "one member alone"),
        {"first keepers: done": 74, "replace keepers: done": 54, "keeper deleted its copy": 67},
        stuck=2,
        histories=80,
    ),
    "keepers": Expected(
        (
            *("keeper crash", "keeper lost its disk", "slow keeper", "replace keepers: done"),
            *("clones that lead", "recovering leaders", "non-members that lead", "fetched chunks"),
        ),
        {"one member alone": 35, "fetched entries": 1000},
        stuck=2,
    ),
    "lost-storages": Expected(
        ("lost storage of a leader", "old storage returns", "snapshots installed", "change: done"),
        {"lost storage": 100, "replaced members": 30},
        stuck=2,
    ),
    "queues": Expected(
        ("crash", "partition", "snapshots installed", "queued command expired"),
        {"queued command applied": 3000},
    ),
    "recovery": Expected(
        (
            *("recovery", "acknowledged, and lost with a majority", "snapshots installed"),
            *("old member lost", "old member returns", "old member learned of its removal"),
        )
    ),
    "rolling-updates": Expected(("outdated member", "snapshots installed", "update")),
    "shutdowns": Expected(("shutdown", "leader stops immediately")),
    "timers": Expected(("crash", "partition", "pause", "isolated leader"), {"state timers": 1000}),
    "context": Expected(("crash", "snapshots installed", "clock jump"), {"state timers": 500}),
    "thrifty": Expected(("pause", "partition", "slow storage", "change: done", "full", "crash")),
}


@pytest.mark.nightly
@pytest.mark.parametrize("name", EXPECTED)
def test_the_faults_of_a_profile_occur(name: str) -> None:
    expected = EXPECTED[name]
    counts = total_counts(range(expected.histories), PROFILES[name])
    require(counts, expected.events)
    for event, number in expected.more_than.items():
        assert counts[event] > number
    assert counts["histories not judged"] <= 1
    assert counts["stuck"] <= expected.stuck
