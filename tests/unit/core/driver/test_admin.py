"""Requests of an operator, at the leader and at other members."""

from typing import Any

import pytest
from msgspec.structs import replace

from tests.unit.core.rig import Rig
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import HeaderReceived, PeersChanged
from wraft.core.errors import OperationRefused, Stopped
from wraft.core.wire.messages import (
    Header,
    MembersChange,
)

CHANGE = MembersChange(learn=("d",))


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


def test_a_stopped_member_refuses_operations() -> None:
    rig = Rig("abc").follow()
    rig.driver.halt(Stopped("over"))
    with pytest.raises(Stopped, match="over"):
        rig.driver.change_members(CHANGE, 0, 10.0, lambda _: None)
    with pytest.raises(Stopped, match="over"):
        rig.driver.transfer_leadership(None, 10.0, lambda _: None)
    assert not rig.driver.step_down()
