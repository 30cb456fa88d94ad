"""Members compare their states: they find and repair a corrupt one, and never a correct one."""

import pytest
from msgspec.structs import replace

from tests.simulation.event_counts import require, total_counts
from wraft.testing import PROFILES
from wraft.testing._simulation.profiles import COMPARE_INTERVAL


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        pytest.param(name, marks=() if name == "rolling-updates" else pytest.mark.nightly)
        for name in sorted(PROFILES.keys() - {"corruption", "edits", "upgrades"})
    ],
)
def test_no_other_fault_causes_an_alarm(name: str) -> None:
    profile = PROFILES[name]
    config = replace(profile.config, compare_interval=COMPARE_INTERVAL)
    counts = total_counts(range(10), replace(profile, config=config))
    require(counts, ["states agreed"])
    assert not counts["states differed"]


@pytest.mark.nightly
def test_corrupt_states_are_found_and_repaired() -> None:
    counts = total_counts(range(60), PROFILES["corruption"])
    require(counts, ["nobody was right", "replay differed", "crash", "snapshots installed"])
    assert counts["repaired"] > 60
    assert not counts["stuck"]


@pytest.mark.slow
def test_no_edit_or_release_loses_an_acknowledged_write() -> None:
    counts = total_counts(range(15), PROFILES["edits"])
    require(counts, ["edit", "release", "rollback", "deployment abandoned", "outdated member"])


@pytest.mark.nightly
@pytest.mark.timeout(900)  # It takes minutes on a busy machine.
def test_edits_and_releases_lose_nothing_in_many_histories() -> None:
    counts = total_counts(range(400), PROFILES["edits"])
    require(counts, ["applied by release 2", "state timers", "crash", "snapshots installed"])
    assert counts["edit"] > 300
    assert not counts["stuck"]
