"""Several new members start one cluster together."""

from tests.unit.core.support import ABC, Member, only, sent
from wraft.core.consensus.configuration import Configuration, decode_configuration
from wraft.core.consensus.effects import HeaderReceived, Output, PeersChanged
from wraft.core.consensus.membership.bootstrap import missing_members
from wraft.core.consensus.state import ExpectedBootstrap
from wraft.core.types import Role
from wraft.core.wire.messages import Header, RequestVote, VoteReply


def new_member(connected: str = "bc", count: int = 3) -> Member:
    """Return the member a, which has no cluster and is connected to these peers."""
    member = Member(configuration=None)
    member.raft.expected_bootstrap = ExpectedBootstrap(count, "c1")
    member.step(PeersChanged(frozenset(connected)))
    return member


def candidate(peers: str = "bc") -> Member:
    """Return the member a, after these peers have granted their pre-votes."""
    member = new_member(peers)
    assert only(member.wait(), RequestVote) == RequestVote(1, 0, 0, True, bootstrap_expect=3)
    for peer in peers:
        assert member.raft.role is Role.PRE_CANDIDATE
        member.receive(peer, VoteReply(1, granted=True, pre=True))
    assert member.raft.role is Role.CANDIDATE
    return member


def request(member: Member, count: int, *, pre: bool = False) -> Output:
    return member.receive("b", RequestVote(1, 0, 0, pre, bootstrap_expect=count))


def test_the_first_leader_needs_the_votes_of_all() -> None:
    member = candidate()
    for role, voter in ((Role.CANDIDATE, "b"), (Role.LEADER, "c")):
        member.receive(voter, VoteReply(1, granted=True, pre=False))
        assert member.raft.role is role
    first = member.raft.log.entry(1)
    assert (first.term, decode_configuration(first.data)) == (1, member.raft.configuration)
    assert member.raft.configuration == Configuration(("a", "b", "c"), cluster="c1")


def test_a_member_waits_until_all_are_ready() -> None:
    member = new_member()
    for granted in (False, True):
        member.wait()
        member.receive("b", VoteReply(1, granted=True, pre=True))
        member.receive("c", VoteReply(int(granted), granted, pre=True))
        assert (member.raft.role is Role.CANDIDATE) == granted


def test_the_cluster_starts_with_the_state_version_that_all_can_apply() -> None:
    member = candidate()
    member.raft.state_version = 3
    member.step(
        *(HeaderReceived(peer, Header(state_version=v)) for peer, v in (("b", 2), ("c", 4)))
    )
    for peer in "bc":
        member.receive(peer, VoteReply(1, granted=True, pre=False))
    assert member.raft.configuration.state_version == 2


def test_one_refusal_ends_the_election() -> None:
    member = candidate()
    member.receive("b", VoteReply(1, granted=False, pre=False))
    assert (member.raft.role, member.raft.log.last_index) == (Role.FOLLOWER, 0)


def test_only_the_chosen_voters_are_asked_for_votes() -> None:
    """Of more members that are ready, those with the lowest ids."""
    member = new_member("bcd")
    member.wait()
    replies = [VoteReply(1, granted=True, pre=True)]
    member.receive("d", *replies)
    out = member.receive("c", *replies)
    assert [send.to for send in out.sends] == [("c", "d")]
    assert sent(out, RequestVote) == [RequestVote(1, 0, 0, False, bootstrap_expect=3)]


def test_a_cluster_of_one_needs_nobody() -> None:
    member = new_member("", count=1)
    member.wait()
    assert member.raft.configuration.voters == ("a",)
    assert member.raft.commit_index == 2


def test_members_that_expect_the_same_number_vote_for_each_other() -> None:
    assert only(request(new_member(), 3), VoteReply).granted
    out = request(new_member(), 5)
    assert not only(out, VoteReply).granted
    ((peer, reason),) = out.incompatible
    assert peer == "b"
    assert "a cluster of 5 servers, this member one of 3" in reason


def test_a_member_that_does_not_expect_others_does_not_vote() -> None:
    assert not only(request(Member(configuration=None), 3), VoteReply).granted


def test_a_member_of_a_cluster_starts_no_other_one() -> None:
    member = Member(configuration=ABC)
    member.raft.expected_bootstrap = ExpectedBootstrap(3, "c1")
    assert missing_members(member.raft) is None
    assert not only(request(member, 3, pre=True), VoteReply).granted
    assert only(member.wait(), RequestVote).bootstrap_expect == 0


def test_a_member_that_is_connected_to_a_cluster_waits_for_its_leader() -> None:
    member = new_member()
    member.step(HeaderReceived("c", Header("c2")))
    assert missing_members(member.raft) is None
    assert not only(request(member, 3), VoteReply).granted
    assert member.wait().sends == []
    out = member.step(PeersChanged(frozenset("b")))
    assert only(out, RequestVote).pre, "it can start a cluster again"


def test_a_member_knows_how_many_it_waits_for() -> None:
    member = new_member("b", count=5)
    assert missing_members(member.raft) == 4, "b may not wait for the same"
    request(member, 5, pre=True)
    assert missing_members(member.raft) == 3
    member.step(PeersChanged(frozenset("bc")))
    member.wait()
    member.receive("c", VoteReply(member.raft.term + 1, granted=True, pre=True))
    assert missing_members(member.raft) == 2
    member.step(PeersChanged(frozenset("c")))
    assert missing_members(member.raft) == 3
