"""A read lease needs clocks that run at almost the same speed; see ``Config.read_lease``."""

from collections import Counter

import pytest
from msgspec.structs import replace

from tests.simulation.lease_bugs import STALE
from wraft.testing import PROFILES, SimulationFailed, simulate

LEASES = PROFILES["leases"]


def test_the_profile_has_the_greatest_drift_that_its_lease_allows() -> None:
    lease = LEASES.config
    fast, slow = 1 + LEASES.clock_drift, 1 - LEASES.clock_drift
    assert lease.read_lease / slow < lease.election_timeout / fast


@pytest.mark.nightly
def test_clocks_with_more_drift_cause_stale_reads_and_no_other_violation() -> None:
    violations: Counter[str] = Counter()
    for seed in range(400):
        try:
            simulate(seed, profile=replace(LEASES, clock_drift=0.3))
        except SimulationFailed as failure:
            violations[failure.invariant] += 1
        if violations.total() == 2:
            break
    assert violations
    assert set(violations) <= set(STALE)
