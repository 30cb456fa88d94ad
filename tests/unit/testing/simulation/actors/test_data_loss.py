import logging

import pytest
from msgspec.structs import replace

from tests.unit.testing.simulation.support import leader_of, running
from wraft.core import name_of
from wraft.testing import PROFILES, InvariantViolated, simulate

RECOVERY = PROFILES["recovery"]


@pytest.fixture(autouse=True)
def _quiet(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.CRITICAL, logger="wraft.core")


@pytest.mark.slow
def test_a_recovery_starts_a_new_generation_and_old_members_may_return() -> None:
    occurred: set[str] = set()
    for seed in range(6):
        cluster = simulate(seed, profile=RECOVERY).cluster
        occurred.update(cluster.counts)
        assert len(cluster.histories) == cluster.counts["recovery"] + 1
        assert not any(cluster.members[name].running for name in cluster.retired)
    assert occurred >= {
        "recovery",
        "old member lost",
        "old member returns",
        "old member learned of its removal",
    }


def test_a_recovery_within_the_old_generation_is_a_violation(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    world = running(replace(RECOVERY, established=1.0), 0.0)
    survivor = leader_of(world.cluster)
    monkeypatch.setattr("wraft.core.recovery.next_generation", lambda term: term + 1)
    world.cluster.crash(survivor)
    with pytest.raises(InvariantViolated, match="forced new cluster: "):
        world.lost_majorities.recover(world.cluster.members[survivor])


def test_members_return_with_their_names_and_replace_the_old_ones() -> None:
    replaced = 0
    for seed in range(4):
        world = simulate(seed, profile=PROFILES["lost-storages"])
        cluster = world.cluster
        names = [name_of(member) for member in cluster.members]
        assert len(names) == len(set(names)) + cluster.counts["lost storage"]
        assert not any(cluster.members[name].running for name in cluster.retired)
        replaced += world.counts["replaced members"]
    assert replaced
