"""A running member starts a cluster when it is asked to, unless it knows of one."""

import pytest

from tests.unit.core.support import Member, request_vote
from wraft.core._consensus.effects import Bootstrap, HeaderReceived, PeersChanged
from wraft.core._consensus.membership.bootstrap import check_no_cluster
from wraft.core._types import Release
from wraft.core._wire.messages import Header
from wraft.core.errors import OperationRefused


def test_the_cluster_begins_with_the_release_of_its_first_member() -> None:
    member = Member(configuration=None)
    member.raft.releases.release = Release(3, "c")
    member.step(PeersChanged(frozenset("b")), HeaderReceived("b", Header(release=2)))
    member.slow = True
    member.step(Bootstrap("c1"))
    assert member.raft.configuration.release == Release(3, "c")


def test_a_member_of_a_cluster_starts_no_other_one() -> None:
    member = Member()
    before = member.raft.configuration
    member.step(Bootstrap("c2"))
    assert member.raft.configuration == before
    with pytest.raises(OperationRefused, match="is in the cluster"):
        check_no_cluster(member.raft)


@pytest.mark.parametrize("sign", ["a connected member", "an election", "lost records"])
def test_a_new_member_that_knows_of_a_cluster_starts_none(sign: str) -> None:
    member = Member(configuration=None)
    if sign == "a connected member":
        member.step(PeersChanged(frozenset("b")), HeaderReceived("b", Header("c1")))
    elif sign == "an election":
        member.receive("b", request_vote(member.raft))
    else:
        member.raft.amnesia.recovering = True
    member.step(Bootstrap("c2"))
    assert member.raft.log.last_index == 0
