"""The status of members in various roles and situations."""

import msgspec
import pytest
from msgspec.structs import replace

from tests.unit.core.rig import Rig
from tests.unit.core.roles import ROLES, follower
from tests.unit.core.support import Member, append
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import HeaderReceived, PeersChanged, Proposed
from wraft.core.driver.peer_headers import OtherCluster
from wraft.core.observability.status import (
    PeerLogSummary,
    PeerStatus,
    Status,
    status_of,
    status_of_member,
)
from wraft.core.types import Role
from wraft.core.wire.messages import AppendReply, Greeting, Header, LogSummary
from wraft.core.wire.records import Incarnation


def test_a_follower() -> None:
    member = follower()
    member.slow = True
    member.receive("b", append(3, 3, 1, [3, 3], commit=4))
    member.step(PeersChanged(frozenset("cb")))
    status = status_of(member.raft, None)
    assert status == Status(
        node_id="a",
        role=Role.FOLLOWER,
        term=3,
        leader="b",
        voted_for=None,
        commit_index=4,
        applied_index=3,
        last_log_index=5,
        last_log_term=3,
        durable_index=3,
        snapshot_index=0,
        first_log_index=1,
        voters=("a", "b", "c"),
        outgoing=(),
        learners=(),
        target_size=3,
        connected=("b", "c"),
        fault_tolerance=1,
        problem=None,
        progress={},
        configuration_index=1,
        cluster="",
        log_terms=((1, 1), (4, 3)),
        state_versions={"a": 0, "b": 0, "c": 0},
        voter_priorities={"a": 2},
    )
    assert msgspec.convert(msgspec.to_builtins(status), Status) == status


def test_a_leader_shows_the_progress_of_its_followers() -> None:
    member = Member([1], configuration=Configuration.of("abc", "l")).lead()
    member.accept("b")
    member.slow = True
    member.step(Proposed(1, b"x"))
    status = status_of(member.raft, None)
    assert (status.role, status.leader, status.learners) == (Role.LEADER, "a", ("l",))
    assert status.progress == {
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


def test_while_the_voters_change_the_old_ones_are_outgoing() -> None:
    status = status_of(Member(configuration=Configuration.of("abc", "", "a")).raft, None)
    assert (status.voters, status.outgoing) == (("a", "b", "c"), ("a",))


@pytest.mark.parametrize(
    "connected,problem,tolerance",
    [("bc", None, 1), ("b", None, 0), ("", None, 0), ("bc", "the storage is full", 0)],
)
def test_the_fault_tolerance_counts_connected_and_running_voters(
    connected: str, problem: str | None, tolerance: int
) -> None:
    member = follower()
    member.step(PeersChanged(frozenset(connected)))
    assert status_of(member.raft, problem).fault_tolerance == tolerance


def test_one_voter_that_can_apply_the_log_must_remain() -> None:
    member = Member([1]).lead().settle()
    member.step(PeersChanged(frozenset("bc")), HeaderReceived("b", Header(can_apply=False)))
    assert status_of(member.raft, None).fault_tolerance == 1
    member.step(HeaderReceived("c", Header(can_apply=False)))
    status = status_of(member.raft, None)
    assert (status.fault_tolerance, status.outdated_members) == (0, ("b", "c"))


def test_the_priorities_are_those_that_the_peers_have_said() -> None:
    member = follower()
    joining = HeaderReceived("x", Header(voter_priority=1))
    member.step(PeersChanged(frozenset("bx")), joining)
    assert status_of(member.raft, None).voter_priorities == {"a": 2, "x": 1}


def test_the_fault_tolerance_does_not_count_recovering_voters() -> None:
    member = Member([1]).lead().settle()
    member.step(PeersChanged(frozenset("bc")))
    assert status_of(member.raft, None).fault_tolerance == 1
    reply = AppendReply(member.raft.term, True, 3, memory_epoch=1, recovering=True)
    member.receive("b", reply)
    status = status_of(member.raft, None)
    assert (status.recovering_members, status.fault_tolerance) == (("b",), 0)


def test_a_recovering_member() -> None:
    status = status_of(Member([1], incarnation=Incarnation(1, recovering=True)).raft, None)
    assert (status.recovering, status.recovering_members) == (True, ("a",))
    assert not status.recovered_alone


def test_the_only_member_does_not_need_to_recover() -> None:
    incarnation = Incarnation(1, recovering=True, configuration_index=1)
    member = Member([1], configuration=Configuration.of("a"), incarnation=incarnation)
    status = status_of(member.raft, None)
    assert (status.recovering, status.recovered_alone) == (False, True)


def test_the_log_summaries_of_connected_peers() -> None:
    member = Member([1])
    member.step(PeersChanged(frozenset("bc")))
    member.receive("c", LogSummary(7, 2, 6, True))
    member.receive("b", LogSummary(5, 2, 5))
    assert status_of(member.raft, None).log_summaries == {
        "b": PeerLogSummary(5, 2, 5, False),
        "c": PeerLogSummary(7, 2, 6, True),
    }
    member.step(PeersChanged(frozenset("b")))
    assert set(status_of(member.raft, None).log_summaries) == {"b"}


def test_peers_of_another_version_or_cluster() -> None:
    rig = Rig(configuration=replace(Configuration.of("abc"), cluster="c1"))
    rig.deliver("b", Greeting(3, 9), Header("c2"))
    rig.driver.deliver("c", b"\x03a later version")
    status = status_of_member(rig.driver)
    assert status.cluster == "c1"
    assert status.other_clusters == {"b": OtherCluster("c2", 3, 9)}
    assert list(status.incompatible) == ["c"]
