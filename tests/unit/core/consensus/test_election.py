"""Elections: candidates collect votes, and voters grant them."""

from collections.abc import Callable

import pytest

from tests.unit.core.roles import ROLES, follower, learner, whole_state
from tests.unit.core.support import ABC, Member, append, only, request_vote, sent
from wraft.core import Config, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import PeersChanged, Persisted
from wraft.core._wire.messages import RequestVote, TimeoutNow, VoteReply
from wraft.core._wire.records import Incarnation

GRANTED = VoteReply(4, granted=True, pre=False)
REFUSED = VoteReply(4, granted=False, pre=False)
PRE_GRANTED = VoteReply(4, granted=True, pre=True)
PRE_REFUSED = VoteReply(3, granted=False, pre=True)
RECOVERING = Incarnation(1, recovering=True, configuration_index=1)


def voter(configuration: Configuration = ABC, *, slow: bool = False) -> Member:
    """Return a member in term 3, whose log has three entries."""
    return Member([1, 2], term=3, configuration=configuration, slow=slow)


# --- candidates ---------------------------------------------------------------------------------


def test_a_candidates_own_vote_counts_once_it_is_durable() -> None:
    member = voter(slow=True)
    member.receive("b", append(3, 3, 2, [3]))
    member.become_candidate()
    member.receive("b", GRANTED)
    member.step(Persisted(1))
    assert member.raft.role is Role.CANDIDATE, "that was the write before its vote"
    assert member.step(Persisted(2)).role is Role.LEADER
    member = voter(slow=True).become_candidate()
    member.receive("b", GRANTED)
    assert member.receive("c", GRANTED).role is Role.LEADER, "two of three are others"


def test_the_only_voter_elects_itself_once_its_vote_is_durable() -> None:
    member = voter(Configuration.of("a", "l"), slow=True)
    for _ in range(3):
        assert member.wait().sends == []
        assert (member.raft.role, member.raft.term) == (Role.CANDIDATE, 4)
    assert member.persist().role is Role.LEADER


@pytest.mark.parametrize(
    "role, reply",
    [
        ("follower", VoteReply(3, granted=True, pre=True)),
        ("pre-candidate", VoteReply(3, granted=True, pre=False)),
        ("pre-candidate", VoteReply(5, granted=True, pre=True)),
        ("pre-candidate", VoteReply(3, granted=True, pre=True)),
        ("candidate", PRE_GRANTED),
        ("leader", GRANTED),
        ("leader", REFUSED),
    ],
)
def test_replies_to_other_elections_are_ignored(role: str, reply: VoteReply) -> None:
    member = ROLES[role]()
    before = whole_state(member.raft)
    member.receive("b", reply)
    assert whole_state(member.raft) == before


@pytest.mark.parametrize("pre", [True, False], ids=["pre-votes", "votes"])
def test_the_first_reply_of_each_voter_counts(pre: bool) -> None:
    member = voter(Configuration.of("abcde"))
    member = member.become_pre_candidate() if pre else member.become_candidate()
    granted, refused = (PRE_GRANTED, PRE_REFUSED) if pre else (GRANTED, REFUSED)
    for peer, reply in (("b", refused), ("b", granted), ("c", granted), ("c", granted)):
        assert member.receive(peer, reply).role is None
    assert member.receive("d", granted).role is not None


def test_only_voters_are_asked_and_only_their_votes_count() -> None:
    member = voter(Configuration.of("abc", "l"))
    assert member.wait().sends[0].to == ("b", "c")
    member.become_candidate()
    for peer in "lx":
        assert member.receive(peer, VoteReply(member.raft.term, True, pre=False)).role is None
    assert member.receive("c", VoteReply(member.raft.term, True, pre=False)).role is Role.LEADER


def test_a_candidate_notes_which_voters_recover() -> None:
    member = voter().become_pre_candidate()
    member.receive("b", VoteReply(3, granted=False, pre=True, recovering=True))
    assert member.raft.amnesia.recovering_members == {"b"}
    member.receive("b", PRE_REFUSED)
    assert member.raft.amnesia.recovering_members == set()


# --- leadership transfer ------------------------------------------------------------------------


@pytest.mark.parametrize(
    "make, sender, term",
    [
        (follower, "b", 2),
        (follower, "c", 3),
        (follower, "c", 4),
        (learner, "b", 1),
        (lambda: Member([1], incarnation=RECOVERING), "b", 1),
    ],
    ids=["of an old term", "not the leader", "of a newer term", "to a learner", "while recovering"],
)
def test_other_timeout_now_messages_are_ignored(
    make: Callable[[], Member], sender: str, term: int
) -> None:
    member = make()
    assert sent(member.receive(sender, TimeoutNow(term)), RequestVote) == []
    assert member.raft.role is Role.FOLLOWER


def test_voters_replace_a_leader_that_disconnects_one_after_the_other() -> None:
    for node_id, intervals in (("a", 1), ("c", 2)):
        member = Member([1, 2], node_id=node_id, term=3)
        member.step(PeersChanged(frozenset("abc") - {node_id}))
        member.follow("b")
        out = member.step(PeersChanged(frozenset("ac") - {node_id}))
        wait = intervals * member.raft.config.heartbeat_interval
        assert out.deadline == pytest.approx(member.now + wait)
        assert not member.raft.hears_leader(), "it grants a pre-vote from now on"
        assert member.wait().role is Role.PRE_CANDIDATE


@pytest.mark.parametrize(
    "node_id, lost", [("a", "c"), ("l", "b")], ids=["another member", "a learner"]
)
def test_other_disconnections_cause_no_early_election(node_id: str, lost: str) -> None:
    member = Member(node_id=node_id, configuration=Configuration.of("abc", "l"))
    member.step(PeersChanged(frozenset("bc")))
    member.follow("b")
    deadline = member.raft.election_deadline
    member.step(PeersChanged(frozenset("bc") - {lost}))
    assert member.raft.election_deadline == deadline
    assert member.raft.hears_leader() == (node_id == "a")


# --- voters -------------------------------------------------------------------------------------


def test_a_member_votes_for_one_candidate_in_a_term() -> None:
    member = Member([1, 1], term=3)
    request = request_vote(member.raft)
    out = member.receive("b", request)
    assert only(out, VoteReply) == GRANTED
    assert out.write is not None
    assert out.sends[0].after == out.write.id, "the vote is durable first"
    assert only(member.receive("c", request), VoteReply) == REFUSED
    deadline = member.raft.election_deadline
    out = member.receive("b", request, after=0.3)
    assert (only(out, VoteReply), out.write) == (GRANTED, None)
    assert member.raft.election_deadline == deadline
    restarted = Member([1, 1], term=4, voted_for="b")
    assert only(restarted.receive("c", request), VoteReply) == REFUSED
    assert only(restarted.receive("c", request_vote(restarted.raft)), VoteReply).granted


@pytest.mark.parametrize("role", ["follower", "candidate", "leader"])
def test_in_the_term_of_a_leader_or_its_own_candidacy_a_member_votes_for_nobody(role: str) -> None:
    member = ROLES[role]()
    request = request_vote(member.raft, newer_by=0)
    assert not only(member.receive("c", request), VoteReply).granted


def test_a_pre_vote_promises_nothing() -> None:
    member = Member([1, 1], term=3)
    before = whole_state(member.raft)
    for candidate in "bc":
        request = request_vote(member.raft, pre=True)
        assert only(member.receive(candidate, request), VoteReply) == PRE_GRANTED
    request = request_vote(member.raft, newer_by=0, pre=True)
    assert only(member.receive("b", request), VoteReply) == PRE_REFUSED
    assert whole_state(member.raft) == before


def test_a_member_without_a_configuration_votes() -> None:
    """It may be a voter in an entry that it has not received."""
    member = Member(configuration=None)
    assert only(member.receive("b", RequestVote(1, 0, 0, pre=False)), VoteReply).granted


def test_election_timeouts_are_random_within_the_limits() -> None:
    member = Member(config=Config(election_timeout=1.0))
    timeouts = set()
    for _ in range(50):
        member.raft.reset_election_timer()
        timeouts.add(member.raft.election_deadline - member.now)
    assert 1.0 <= min(timeouts) < 1.2
    assert 1.8 < max(timeouts) <= 2.0
