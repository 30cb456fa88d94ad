"""Observers are not consulted after a routine step, so such a step must not change the status."""

import pytest

from wraft.core import NodeId
from wraft.core._driver.driver import Driver
from wraft.core.events import Changes, MessagesDropped
from wraft.testing import PROFILES, simulate
from wraft.testing._simulation.cluster import SimulatedCluster


@pytest.mark.slow
@pytest.mark.parametrize("profile", PROFILES)
def test_a_routine_step_has_no_events(profile: str, monkeypatch: pytest.MonkeyPatch) -> None:
    changes: dict[Driver, Changes] = {}
    statuses: dict[Driver, object] = {}
    missed: list[object] = []
    routine = 0
    pumped = SimulatedCluster.pumped

    def look(cluster: SimulatedCluster, name: NodeId) -> None:
        nonlocal routine
        if (driver := cluster.members[name].driver) is not None:
            events = changes.setdefault(driver, Changes(driver)).poll()
            raft, earlier = driver.raft, statuses.get(driver)
            status = statuses[driver] = (
                (raft.term, raft.configuration_index, raft.removed),
                (driver.audit.index, driver.health.error, driver.parts.findings.corrupt_members),
            )
            # A storage becomes slow by time alone, and the next heartbeat reports that.
            if driver.is_routine and not raft.storage_is_slow():
                routine += 1
                missed.extend(event for event in events if not isinstance(event, MessagesDropped))
                missed.extend([(earlier, status)] * (status != earlier))
        pumped(cluster, name)

    monkeypatch.setattr(SimulatedCluster, "pumped", look)
    simulate(0, profile=PROFILES[profile])
    assert routine
    assert missed == []
