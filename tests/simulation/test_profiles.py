"""Histories of the profiles that no seed selects by default: keepers, and States with timers."""

import pytest
from msgspec.structs import replace

from wraft.testing import PROFILES, simulate
from wraft.testing._simulation import world

pytestmark = pytest.mark.slow

SEEDS = range(15)


@pytest.mark.parametrize(
    "name, event",
    [
        ("stranded-keepers", "stranded keeper"),
        ("full-keepers", "no room"),
        ("keepers", "clones that lead"),
        ("keeper-changes", "replace keepers: done"),
    ],
)
def test_a_kept_cluster_breaks_no_invariant(name: str, event: str) -> None:
    assert sum(simulate(seed, profile=PROFILES[name]).counts[event] for seed in SEEDS)


def test_a_member_that_is_removed_during_its_candidacy_does_not_prevent_progress(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """It stops with a higher term than the leader's. That is too rare to leave to a seed."""
    has_converged, verdicts = world.has_converged, []

    def also_with_higher_terms(cluster):
        if not has_converged(cluster):
            return False
        rafts = [member.raft for member in cluster.members.values() if member.raft]
        for removed in (raft for raft in rafts if raft.removed):
            with monkeypatch.context() as patch:
                patch.setattr(removed, "term", max(raft.term for raft in rafts) + 1)
                verdicts.append(has_converged(cluster))
        return True

    monkeypatch.setattr(world, "has_converged", also_with_higher_terms)
    for seed in SEEDS:
        simulate(seed, profile=PROFILES["keeper-changes"])
    assert set(verdicts) == {True}


def test_all_members_give_a_command_the_same_context_and_run_each_timer_once() -> None:
    """Without trailing entries, running members often get a snapshot that replaces their timers."""
    profile = PROFILES["context"]
    config = replace(profile.config, trailing_entries=0)
    profile = replace(profile, config=config, snapshot_every=0.1)
    assert sum(simulate(seed, profile=profile).counts["state timers"] for seed in SEEDS)


def test_no_invariant_breaks_if_sessions_exceed_the_limit_on_outcomes(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("wraft.core._state_machine.sessions.MAX_OUTCOMES", 2)
    # Only that limit expires sessions here. A lossy queue needs its session: see `QueueStorage`.
    profile = replace(PROFILES["queues"], few_sessions=0, lossy_queues=False)
    assert sum(simulate(seed, profile=profile).counts["queued command expired"] for seed in SEEDS)
