"""Without faults a simulated cluster must serve its clients; otherwise the history fails."""

from collections.abc import Callable, Sequence
from typing import Any

import pytest
from msgspec.structs import replace

from wraft.core._consensus import election
from wraft.core._consensus.effects import Input, Output
from wraft.core.errors import InvariantBroken, NoLeader
from wraft.testing import PROFILES, SimulationFailed, simulate
from wraft.testing._simulation.member import ObservedRaft, SimulatedMember

CRASHES = PROFILES["crashes"]


def test_a_history_without_a_possible_leader_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(election, "may_start_election", lambda _: False)
    with pytest.raises(SimulationFailed, match="progress: not reached"):
        simulate(0, profile=CRASHES, steps=100)


@pytest.mark.parametrize(
    "request_name,goal", [("submit", "a write at every member"), ("read", "a read at every member")]
)
def test_a_cluster_that_refuses_all_requests_at_the_end_fails(
    request_name: str, goal: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    original = getattr(SimulatedMember, request_name)

    def refuse(member: SimulatedMember, *arguments: Any) -> None:
        if member._hooks.events.active:  # type: ignore[attr-defined] # it is a SimulatedCluster
            original(member, *arguments)
        else:
            done: Callable[[NoLeader], None] = arguments[-1]
            done(NoLeader("not today"))

    monkeypatch.setattr(SimulatedMember, request_name, refuse)
    with pytest.raises(SimulationFailed, match=goal):
        simulate(0, profile=CRASHES, steps=100)


def test_a_member_with_a_full_storage_may_stop_only_because_of_that(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    step = ObservedRaft.step

    def broken(raft: ObservedRaft, now: float, inputs: Sequence[Input], time: int) -> Output:
        if raft.hooks.members[raft.node_id].storage.full:  # type: ignore[attr-defined] # it is a SimulatedCluster
            raise InvariantBroken("the log has a gap")
        return step(raft, now, inputs, time)

    monkeypatch.setattr(ObservedRaft, "step", broken)
    with pytest.raises(SimulationFailed, match="the log has a gap"):
        simulate(0, profile=replace(PROFILES["calm"], full_storage_every=0.2), steps=300)
