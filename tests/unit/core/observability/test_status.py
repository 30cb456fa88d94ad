"""The status of members in various roles and situations."""

import pytest

from tests.unit.core.roles import ROLES, follower
from tests.unit.core.support import Member
from wraft.core import Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import HeaderReceived, PeersChanged, Proposed
from wraft.core._wire.messages import AppendReply, Header
from wraft.core._wire.records import Incarnation
from wraft.core.status import PeerStatus, status_of


def test_a_leader_shows_the_progress_of_its_followers() -> None:
    member = Member([1], configuration=Configuration.of("abc", "l")).lead()
    member.accept("b")
    member.slow = True
    member.step(Proposed(1, b"x"))
    status = status_of(member.raft, None)
    assert (status.role, status.leader, status.learners) == (Role.LEADER, "a", ("l",))
    assert status.peers.progress == {
        "b": PeerStatus(3, 5, 1, "replicate"),
        "c": PeerStatus(0, 3, 0, "probe"),
        "l": PeerStatus(0, 3, 0, "probe"),
    }


@pytest.mark.parametrize(
    "situation,role",
    [("new member", Role.LEARNER), ("learner", Role.LEARNER), ("follower", Role.FOLLOWER)],
)
def test_a_follower_without_a_vote_is_a_learner(situation: str, role: Role) -> None:
    assert status_of(ROLES[situation]().raft, None).role is role


@pytest.mark.parametrize(
    "connected,error,tolerance",
    [("bc", None, 1), ("b", None, 0), ("", None, 0), ("bc", "the storage is full", 0)],
)
def test_the_fault_tolerance_counts_connected_and_running_voters(
    connected: str, error: str | None, tolerance: int
) -> None:
    member = follower()
    member.step(PeersChanged(frozenset(connected)))
    assert status_of(member.raft, error).fault_tolerance == tolerance


def test_one_voter_that_can_apply_the_log_must_remain() -> None:
    member = Member([1]).lead().settle()
    member.step(PeersChanged(frozenset("bc")), HeaderReceived("b", Header(can_apply=False)))
    assert status_of(member.raft, None).fault_tolerance == 1
    member.step(HeaderReceived("c", Header(can_apply=False)))
    status = status_of(member.raft, None)
    assert (status.fault_tolerance, status.state.outdated_members) == (0, ("b", "c"))


def test_the_fault_tolerance_does_not_count_recovering_voters() -> None:
    member = Member([1]).lead().settle()
    member.step(PeersChanged(frozenset("bc")))
    assert status_of(member.raft, None).fault_tolerance == 1
    reply = AppendReply(member.raft.term, True, 3, memory_epoch=1, recovering=True)
    member.receive("b", reply)
    status = status_of(member.raft, None)
    assert (status.recovery.recovering_members, status.fault_tolerance) == (("b",), 0)


def test_the_only_member_does_not_need_to_recover() -> None:
    incarnation = Incarnation(1, recovering=True, configuration_index=1)
    member = Member([1], configuration=Configuration.of("a"), incarnation=incarnation)
    status = status_of(member.raft, None)
    assert (status.recovering, status.recovery.recovered_alone) == (False, True)
