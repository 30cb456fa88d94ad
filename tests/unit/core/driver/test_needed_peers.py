"""To which peers a member must be connected."""

import pytest

from tests.unit.core.support import Member
from wraft.core._consensus.configuration import Configuration
from wraft.core._driver.peers.peers import SMALL_CLUSTER, NeededPeers, needed_peers

LARGE = Configuration.of("abc", "defghijkl")
ALL = NeededPeers(None, accept_others=True)


def test_a_voter_needs_all_members() -> None:
    member = Member(configuration=LARGE)
    assert needed_peers(member.raft) == ALL
    member.follow()
    assert needed_peers(member.raft) == ALL


def test_a_learner_needs_the_voters_and_accepts_others_while_it_hears_no_leader() -> None:
    member = Member(node_id="d", configuration=LARGE)
    assert needed_peers(member.raft) == NeededPeers(frozenset("abc"), accept_others=True)
    member.follow("b")
    assert needed_peers(member.raft) == NeededPeers(frozenset("abc"), accept_others=False)
    member.follow("e", term=2)
    assert needed_peers(member.raft).needed == frozenset("abce"), "a demoted leader leads on"


@pytest.mark.parametrize("outgoing", ["", "xyz"])
def test_while_the_voters_change_both_halves_are_needed(outgoing: str) -> None:
    configuration = Configuration.of("abc", "defghijkl", outgoing)
    member = Member(node_id="d", configuration=configuration)
    assert needed_peers(member.raft).needed == frozenset("abc" + outgoing)


def test_in_a_small_cluster_all_are_connected() -> None:
    learners = "defghijkl"[: SMALL_CLUSTER - 3]
    member = Member(node_id="d", configuration=Configuration.of("abc", learners))
    member.follow("b")
    assert needed_peers(member.raft) == ALL
