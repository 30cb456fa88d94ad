"""Removed members, and members of another generation."""

from collections.abc import Callable
from math import inf

import pytest
from msgspec.structs import replace

from tests.unit.core.roles import follower
from tests.unit.core.support import Member, append, configured, sent
from wraft.core import Config, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Output
from wraft.core._types import next_generation
from wraft.core._wire.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Message,
    Removal,
    RequestVote,
    TimeoutNow,
    VoteReply,
)

of = Configuration.of
TIMEOUT = Config().election_timeout
NEW = next_generation(3)


def follower_without(removed: str, configuration: Configuration) -> Member:
    """Return a follower of "b" that has committed the removal of a member."""
    member = follower()
    entry = configured(4, 3, replace(configuration, tombstones=tuple(removed)))
    member.receive("b", AppendEntries(3, 3, 1, 0, (entry,)))
    assert member.raft.tombstones == frozenset()
    member.receive("b", append(3, 4, 3, commit=4))
    assert member.raft.tombstones == frozenset(removed)
    return member


def removals(out: Output) -> list[str]:
    """Return the receivers of all removal notices. There must be no other messages."""
    assert len(sent(out, Removal)) == len(out.sends)
    return [peer for send in out.sends for peer in send.to]


# --- messages from removed members --------------------------------------------------------------


def test_a_removed_member_is_notified_and_its_messages_are_ignored() -> None:
    member = follower_without("c", of("ab"))
    assert removals(member.receive("c", RequestVote(9, 99, 99, False, transfer=True))) == ["c"]
    assert member.raft.term == 3


def test_a_removed_leader_counts_until_it_has_handed_over() -> None:
    member = follower_without("b", of("ac"))
    assert member.receive("b", TimeoutNow(3)).role is Role.CANDIDATE


def test_two_members_that_removed_each_other_do_not_notify_each_other_forever() -> None:
    """The survivor of a recovery may have been removed by entries that it never got."""
    survivor = Member([1], configuration=replace(of("a"), tombstones=("b", "c")), term=NEW)
    survivor.wait()
    old = Member([1], node_id="b", configuration=replace(of("bc"), tombstones=("a",)))
    old.follow("c", commit=2)
    (notice,) = sent(survivor.receive("b", *sent(old.wait(), RequestVote)), Removal)
    assert old.receive("a", notice).sends == []
    old.receive("a", notice, after=TIMEOUT)
    assert old.raft.removed
    assert survivor.receive("b", Removal(99, 1)).sends == []
    assert not survivor.raft.removed


# --- removal notices ----------------------------------------------------------------------------


def test_a_removed_member_never_campaigns_again() -> None:
    member = Member([1]).become_pre_candidate()
    member.receive("b", Removal(5))
    assert member.raft.removed
    member.step(after=1e6)
    assert (member.raft.role, member.out.deadline) == (Role.FOLLOWER, inf)


@pytest.mark.parametrize(
    "notice, removed",
    [
        (Removal(3, 3), False),
        (Removal(2, 9), False),
        (Removal(4, 3), True),
        (Removal(2, NEW), True),
    ],
    ids=["known to be committed", "of a later term", "a new entry", "a new generation"],
)
def test_a_notice_must_be_news(notice: Removal, removed: bool) -> None:
    member = follower()
    member.follow("b", commit=3)
    member.receive("b", notice)
    assert member.raft.removed is removed


def test_while_a_member_hears_a_leader_no_other_member_has_news() -> None:
    member = follower()
    member.receive("c", Removal(2**62, 3))
    assert not member.raft.removed
    member.receive("c", Removal(2**62, 3), after=TIMEOUT)
    assert member.raft.removed


def test_a_notice_of_an_older_generation_is_ignored() -> None:
    member = Member([1], term=NEW)
    member.receive("b", Removal(99, 7))
    assert not member.raft.removed


def test_a_member_that_knows_its_removal_believes_every_notice() -> None:
    member = Member([1]).lead().settle()
    member.raft.tombstones = frozenset("a")
    member.receive("b", Removal(member.raft.commit_index, member.raft.term + 1))
    assert (member.raft.role, member.raft.removed) == (Role.FOLLOWER, True)


def test_a_member_of_the_previous_configuration_is_believed() -> None:
    member = follower()
    member.receive("b", AppendEntries(3, 3, 1, 0, (configured(4, 3, of("abd")),)))
    member.receive("c", Removal(99, 3), after=TIMEOUT)
    assert member.raft.removed


def test_non_members_are_believed_after_an_election_timeout_without_a_leader() -> None:
    member = Member([1])
    for _ in range(30):
        member.receive("b", append(1, 2, 1), after=TIMEOUT / 10)
        member.receive("x", Removal(99, 9))
    member.receive("x", Removal(99, 9), after=TIMEOUT)
    assert not member.raft.removed
    member.receive("y", Removal(99, 9), after=TIMEOUT)
    assert member.raft.removed


@pytest.mark.parametrize("hear", [Member.follow, lambda member: member.lead().settle()])
def test_a_leader_makes_earlier_notices_of_non_members_invalid(
    hear: Callable[[Member], object],
) -> None:
    member = Member([1])
    member.receive("x", Removal(99, 9))
    hear(member)
    member.step(after=9 * TIMEOUT)
    member.receive("y", Removal(99, 9))
    assert not member.raft.removed


# --- generations --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "message, notified",
    [
        (RequestVote(9, 99, 99, False, transfer=True), ["c"]),
        (append(9, 3, 1, [9]), ["c"]),
        (InstallSnapshot(9, 9, 9, 1, b"digest", 0, b"x"), ["c"]),
        (VoteReply(9, granted=True, pre=False), []),
    ],
)
def test_candidates_and_leaders_of_an_older_generation_are_removed(
    message: Message, notified: list[str]
) -> None:
    member = Member([1, 1], term=NEW)
    member.follow()
    assert removals(member.receive("c", message)) == notified
    assert (member.raft.term, member.raft.leader, member.raft.log.last_index) == (NEW, "b", 3)


@pytest.mark.parametrize(
    "message",
    [
        RequestVote(NEW + 1, 99, 99, False, transfer=True),
        VoteReply(NEW + 1, granted=False, pre=False),
        AppendReply(NEW + 1, False, 3),
        TimeoutNow(NEW + 1),
    ],
    ids=lambda message: type(message).__name__,
)
def test_only_a_leader_moves_a_member_into_a_newer_generation(message: Message) -> None:
    """Otherwise an old member could depose the new leader."""
    member = Member([1], term=3)
    member.receive("c", message)
    assert (member.raft.term, member.raft.removed) == (3, False)


@pytest.mark.parametrize(
    "message",
    [append(NEW, 3, 1, [NEW]), InstallSnapshot(NEW, 9, NEW, 1, b"digest", 0, b"x")],
    ids=["entries", "a snapshot"],
)
@pytest.mark.parametrize("has_entries", [True, False])
def test_an_old_member_cannot_join_a_newer_generation(message: Message, has_entries: bool) -> None:
    """The new cluster may lack entries that the member has committed or read."""
    member = follower() if has_entries else Member(configuration=None, term=3)
    out = member.receive("e", message)
    assert (out.sends, out.write) == ([], None)
    assert not member.raft.removed, "one message of a non-member stops nobody"
    for _ in range(2):
        member.receive("e", message, after=TIMEOUT)
    assert (member.raft.removed, member.raft.term) == (True, 3)


def test_a_survivor_that_the_others_removed_cannot_stop_them() -> None:
    """Otherwise any removed member could, by recovering a cluster from itself."""
    without_x = replace(of("bcd"), tombstones=("x",))
    member = Member([1], configuration=without_x, node_id="b")
    for _ in range(30):
        member.receive("c", append(1, 2, 1, commit=2), after=TIMEOUT / 10)
        member.receive("x", Removal(99, NEW))
        member.receive("x", append(NEW, 1, 1, [NEW]))
        assert not member.raft.removed
    for _ in range(2):
        member.receive("x", Removal(99, NEW), after=TIMEOUT)
    assert member.raft.removed, "there is no leader any more"


def test_a_new_member_without_a_configuration_removes_nobody() -> None:
    """It may have heard the leader of another cluster first, one that was recovered."""
    member = Member(configuration=None, term=NEW)
    assert removals(member.receive("c", append(9, 3, 1))) == []


def test_a_leader_of_an_older_generation_is_notified_and_removes_nobody() -> None:
    member = Member([1], configuration=of("abc"), term=NEW)
    assert removals(member.receive("b", append(3, 1, 1))) == ["b"]
    assert (member.raft.removed, member.raft.term, member.raft.leader) == (False, NEW, None)
