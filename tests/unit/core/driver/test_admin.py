"""Requests of an operator, at the leader and at other members."""

from typing import Any

import pytest
from msgspec.structs import replace

from tests.unit.core.rig import Rig
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import HeaderReceived, PeersChanged
from wraft.core.errors import NoLeader, OperationRefused, Stopped
from wraft.core.types import Role
from wraft.core.wire.messages import (
    DONE,
    ForwardedChange,
    Header,
    LogSurvey,
    MembersChange,
    OperationReply,
    TimeoutNow,
    TransferRequest,
)

CHANGE = MembersChange(learn=("d",))


def test_the_leader_changes_the_members() -> None:
    rig, answers = Rig("abc").lead(), list[Any]()
    rig.driver.change_members(CHANGE, 0, 10.0, answers.append)
    assert (rig.raft.configuration.learners, answers) == (("d",), [])
    rig.accept()
    assert answers == [rig.raft.configuration_index]


def test_a_follower_asks_the_leader_to_change_the_members() -> None:
    rig, answers = Rig("abc").follow(), list[Any]()
    name = rig.driver.change_members(CHANGE, 7, 10.0, answers.append)
    assert rig.to("b") == [ForwardedChange(name, 1, CHANGE, "", 7)]
    rig.deliver("b", OperationReply(name, 1, DONE, "", 8))
    assert answers == [8]


def with_other_cluster(precedence: int) -> Rig:
    """Return a leader of "c1" whose peer "x" is a member of "c2"."""
    rig = Rig(configuration=replace(Configuration.of("abc"), cluster="c1")).lead()
    rig.driver.put(HeaderReceived("x", Header("c2", precedence=precedence)))
    rig.driver.put(PeersChanged(frozenset("bcx")))
    return rig


def test_another_cluster_is_replaced_with_a_higher_precedence_than_it_has() -> None:
    rig, answers = with_other_cluster(4), list[Any]()
    rig.driver.replace_cluster("c2", 10.0, answers.append)
    rig.accept()
    assert answers == [rig.raft.configuration_index]
    configuration = rig.raft.configuration
    assert (configuration.replaced_clusters, configuration.precedence) == (("c2",), 5)
    rig.driver.put(PeersChanged(frozenset("bc")))
    rig.driver.replace_cluster("c2", 10.0, answers.append)
    assert answers == [rig.raft.configuration_index] * 2, "it may be repeated when all are gone"


@pytest.mark.parametrize("cluster, reason", [("c1", "in the cluster c1 itself"), ("c3", "no mem")])
def test_only_a_cluster_that_is_seen_can_be_replaced(cluster: str, reason: str) -> None:
    rig = with_other_cluster(0)
    with pytest.raises(OperationRefused, match=reason):
        rig.driver.replace_cluster(cluster, 10.0, lambda _: None)


def test_the_leader_transfers_its_leadership() -> None:
    rig, answers = Rig("abc").lead(), list[Any]()
    rig.driver.put(PeersChanged(frozenset("bc")))
    rig.driver.transfer_leadership(None, 10.0, answers.append)
    assert TimeoutNow(rig.raft.term) in rig.to("b")
    rig.follow_in_next_term("b")
    assert answers == ["b"]


def test_a_follower_asks_the_leader_to_transfer_its_leadership() -> None:
    rig = Rig("abc").follow()
    name = rig.driver.transfer_leadership("c", 10.0, lambda _: None)
    assert rig.to("b") == [TransferRequest(name, 1, "c")]


def test_a_transfer_to_the_leader_is_done_at_once() -> None:
    rig, answers = Rig("abc").follow(), list[Any]()
    rig.driver.transfer_leadership("b", 10.0, answers.append)
    assert (answers, rig.to("b"), len(rig.driver.operations)) == (["b"], [], 0)


def test_a_leader_steps_down_if_another_voter_is_connected() -> None:
    rig = Rig("abc").lead()
    assert not rig.driver.step_down()
    rig.driver.put(PeersChanged(frozenset("b")))
    assert rig.driver.step_down()
    assert TimeoutNow(rig.raft.term) in rig.to("b")
    assert rig.raft.role is Role.FOLLOWER
    assert not rig.driver.step_down()


def test_connected_peers_get_the_log_survey() -> None:
    rig = Rig("abc")
    rig.driver.put(PeersChanged(frozenset("c")))
    rig.sent.clear()
    rig.driver.survey_logs()
    assert rig.sent == [("c", LogSurvey())]


def test_a_stopped_member_refuses_operations() -> None:
    rig = Rig("abc").follow()
    rig.driver.halt(Stopped("over"))
    with pytest.raises(Stopped, match="over"):
        rig.driver.change_members(CHANGE, 0, 10.0, lambda _: None)
    with pytest.raises(Stopped, match="over"):
        rig.driver.transfer_leadership(None, 10.0, lambda _: None)
    assert not rig.driver.step_down()


def test_without_a_cluster_an_error_says_how_to_start_one() -> None:
    error = NoLeader("no leader was found in time")
    assert "start it once, with `wraft init`" in str(Rig("").driver.add_advice(error))
    assert Rig("abc").driver.add_advice(error) is error
    other = OperationRefused("too slow")
    assert Rig("").driver.add_advice(other) is other
