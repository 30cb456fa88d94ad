"""After a library's upgrade, what clients were told still holds, or members report an error."""

import pytest

from tests.simulation.event_counts import require, total_counts
from wraft.testing import PROFILES
from wraft.testing._simulation.libraries import UPGRADES


def test_a_write_stays_acknowledged_or_is_loudly_refused() -> None:
    counts = total_counts(range(25), PROFILES["upgrades"])
    require(counts, [f"library: {library.name}" for library in UPGRADES])
    require(counts, ["key stored", "key refused", "keys read", "keys not read", "repaired"])
    require(counts, ["clean stop", "crash", "partition", "empty member", "fetched entries"])


def test_a_harmless_upgrade_with_clean_stops_locks_nobody_out() -> None:
    counts = total_counts(range(10), PROFILES["clean-upgrades"])
    require(counts, ["library: harmless", "library: original", "key refused", "keys read"])
    require(counts, ["read from a copy"])
    assert not counts["replay differed"]


def test_a_member_that_restarts_in_doubt_reports_no_error_before_it_can_connect() -> None:
    assert not total_counts([88696014], PROFILES["clean-upgrades"])["replay differed"]


@pytest.mark.nightly
@pytest.mark.timeout(900)  # It takes minutes on a busy machine.
def test_undoing_an_upgrade_brings_back_all_acknowledged_writes() -> None:
    counts = total_counts(range(300), PROFILES["upgrades"])
    require(counts, ["library reverted", "snapshots installed"])
    assert not counts["stuck"]
