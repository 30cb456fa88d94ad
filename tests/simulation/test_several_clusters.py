"""Operators choose between clusters, perhaps several at once: exactly one goes on."""

from collections import Counter
from collections.abc import Iterable

import pytest

from tests.simulation.cluster_bugs import CLUSTER_BUGS
from tests.simulation.known_bugs import Bug, inserted
from tests.simulation.several_clusters import simulate_choice

CHUNK = 50
SEEDS = 2000


def simulate_all(seeds: Iterable[int]) -> Counter[str]:
    counts: Counter[str] = Counter()
    for seed in seeds:
        counts.update(simulate_choice(seed))
    return counts


@pytest.mark.parametrize(
    "first",
    [0, *(pytest.param(first, marks=pytest.mark.nightly) for first in range(CHUNK, SEEDS, CHUNK))],
)
def test_one_cluster_goes_on(first: int) -> None:
    counts = simulate_all(range(first, first + CHUNK))
    assert counts["replaced"] > CHUNK
    for event in ("crash", "partition", "done", "failed", "chosen again", "not chosen"):
        assert counts[event], event


@pytest.mark.nightly
@pytest.mark.parametrize("bug", CLUSTER_BUGS, ids=lambda bug: bug.name)
def test_a_history_shows_each_bug(bug: Bug) -> None:
    with inserted(bug), pytest.raises(AssertionError, match=r"lost|remain"):
        simulate_all(range(SEEDS))
