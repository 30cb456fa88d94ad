"""Which members of other clusters are ignored."""

from tests.unit.core.changes import HEARTBEAT, appended, connect, members_of, of, single_voter
from tests.unit.core.support import Member, append
from wraft.core._consensus.effects import HeaderReceived
from wraft.core._consensus.membership.other_clusters import are_separate, may_join, own_header
from wraft.core._types import next_generation
from wraft.core._wire.messages import Header


def test_clusters_recovered_from_two_survivors_are_separate() -> None:
    assert are_separate(Header("c1", 1, "a"), Header("c1", 1, "b"))
    assert not are_separate(Header("c1", 1, "a"), Header("c1", 1)), "it is behind"
    assert not are_separate(Header("c1", 1, "a"), Header("c1", 2, "b")), "the terms decide"
    assert Header("c1", 1, "a").cluster_id == "c1/a"


def test_a_leader_adds_no_member_of_another_cluster() -> None:
    member = single_voter(cluster="c1")
    member.step(HeaderReceived("b", Header("c2")), HeaderReceived("c", Header("")))
    assert [members_of(entry) for entry in appended(connect(member, "bc"))] == [of("a", "c")]
    assert not may_join(member.raft, "b", own_header(member.raft))


def test_a_leader_drops_a_learner_that_turns_out_to_be_of_another_cluster() -> None:
    member = single_voter("bc", cluster="c1")
    member.accept("b")
    out = member.step(HeaderReceived("b", Header("c2")), after=HEARTBEAT)
    assert [members_of(entry) for entry in appended(out)] == [of("a", "c")]


def test_a_new_member_is_in_the_cluster_of_its_leader() -> None:
    member = Member(configuration=None)
    member.step(HeaderReceived("b", Header("c1")), HeaderReceived("c", Header("c2", 1, "d")))
    assert own_header(member.raft).cluster_id == ""
    member.receive("b", append(1))
    assert own_header(member.raft).cluster_id == "c1"
    member.receive("c", append(next_generation(0)), after=9 * member.raft.config.election_timeout)
    assert own_header(member.raft).cluster_id == ""
