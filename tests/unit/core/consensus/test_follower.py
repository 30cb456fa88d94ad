"""Followers: entries from the leader, and proposals to it."""

import pytest

from tests.unit.core.roles import ROLES, follower, whole_state
from tests.unit.core.support import ABC, Member, append, configured, only, sent, terms
from wraft.core import Config, Role
from wraft.core._consensus.effects import Proposed, SnapshotTaken
from wraft.core._types import CONFIGURATION, Entry
from wraft.core._wire.messages import (
    APPLIED,
    FAILED,
    NOT_LEADER,
    OVERLOADED,
    UNKNOWN,
    Answer,
    AppendEntries,
    AppendReply,
    Forward,
    ForwardReply,
)
from wraft.core._wire.records import Incarnation

# --- entries ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "ours, message, result",
    [
        ([], append(3, 1, 1, [3, 3]), [1, 3, 3]),
        ([1, 1], append(3, 3, 1), [1, 1, 1]),
        # Entries that are present stay, and so do those after them: the message may be late.
        ([1, 1], append(3, 1, 1, [1]), [1, 1, 1]),
        ([1, 1], append(3, 2, 1), [1, 1, 1]),
        ([1, 1], append(3, 1, 1, [1, 1, 3]), [1, 1, 1, 3]),
        # Only a conflict truncates the log.
        ([1, 1], append(3, 1, 1, [2]), [1, 2]),
        ([1, 1, 1], append(3, 1, 1, [1, 3]), [1, 1, 3]),
        ([1, 1, 1], append(3, 1, 1, [1, 3, 3, 3]), [1, 1, 3, 3, 3]),
    ],
)
def test_missing_entries_are_appended(
    ours: list[int], message: AppendEntries, result: list[int]
) -> None:
    member = Member(ours, term=3)
    last = message.prev_log_index + len(message.entries)
    assert only(member.receive("b", message), AppendReply) == AppendReply(3, True, last)
    assert terms(member.raft) == result


def test_a_new_member_gets_its_configuration_from_the_leader() -> None:
    member = Member(configuration=None)
    message = AppendEntries(1, 0, 0, 1, (configured(1, 1),))
    assert only(member.receive("b", message), AppendReply) == AppendReply(1, True, 1)
    assert member.raft.configuration == ABC


@pytest.mark.parametrize(
    "ours, prev, prev_term, hint, hint_term",
    [
        ([1], 9, 3, 2, 1),
        ([1, 2, 2], 4, 1, 2, 1),
        ([1, 1, 1], 4, 3, 4, 1),
        ([1, 3, 3, 3], 9, 2, 2, 1),
    ],
    ids=["too short", "a later term there", "an earlier term there", "too short, of later terms"],
)
def test_a_refusal_says_where_the_logs_may_agree(
    ours: list[int], prev: int, prev_term: int, hint: int, hint_term: int
) -> None:
    member = Member(ours, term=3, incarnation=Incarnation(2, True, 1))
    before = terms(member.raft)
    message = AppendEntries(3, prev, prev_term, 9, (), read_round=5)
    expected = AppendReply(3, False, prev, hint, hint_term, 5, 2, True)
    assert only(member.receive("b", message), AppendReply) == expected
    assert (terms(member.raft), member.raft.commit_index) == (before, 0)


@pytest.mark.parametrize("role", ["follower without a leader", "pre-candidate", "candidate"])
def test_every_member_follows_the_leader_of_its_term(role: str) -> None:
    member = ROLES[role]()
    deadline = member.raft.election_deadline
    member.follow("c")
    assert (member.raft.role, member.raft.leader) == (Role.FOLLOWER, "c")
    assert member.raft.election_deadline != deadline


INVALID = {
    "a gap": (Entry(5, 3, 1, b""),),
    "a repeated index": (Entry(4, 3, 1, b""), Entry(4, 3, 1, b"")),
    "a decreasing term": (Entry(4, 2, 1, b""), Entry(5, 1, 1, b"")),
    "a future term": (Entry(4, 4, 1, b""),),
    "an invalid configuration": (configured(4, 3), Entry(5, 3, CONFIGURATION, b"invalid")),
}


@pytest.mark.parametrize("entries", INVALID.values(), ids=INVALID.keys())
def test_invalid_entries_are_ignored(entries: tuple[Entry, ...]) -> None:
    member = Member([1, 1], term=3)
    before = whole_state(member.raft)
    assert member.receive("b", AppendEntries(3, 3, 1, 3, entries)).sends == []
    assert whole_state(member.raft) == before


def test_a_leader_ignores_entries_of_its_own_term() -> None:
    member = Member([1, 1]).lead()
    before = whole_state(member.raft)
    assert member.receive("c", append(member.raft.term, 1, 1, [2])).sends == []
    assert whole_state(member.raft) == before


def test_compacted_entries_are_skipped() -> None:
    member = Member([1, 1, 1], config=Config(trailing_entries=0))
    member.follow(commit=3)
    member.step(SnapshotTaken(3, b"state"))
    out = member.receive("b", append(1, 1, 1, [1, 1, 1, 1]))
    assert only(out, AppendReply) == AppendReply(1, True, 5)
    assert (member.raft.log.first_index, member.raft.log.last_index) == (4, 5)


# --- proposals ----------------------------------------------------------------------------------


def test_large_proposals_need_several_messages() -> None:
    member = Member([1, 1], config=Config(max_append_bytes=100))
    member.follow()
    out = member.step(*(Proposed(number, bytes(40)) for number in range(3)))
    assert [len(message.proposals) for message in sent(out, Forward)] == [1, 1, 1]


def test_without_a_leader_proposals_are_refused() -> None:
    out = Member([1, 1]).step(Proposed(7, b"x"))
    assert (out.answers, out.sends) == ([Answer(7, NOT_LEADER)], [])


@pytest.mark.parametrize("sender, term", [("b", 3), ("c", 3), ("b", 2), ("c", 4)])
def test_results_are_final_and_refusals_are_not(sender: str, term: int) -> None:
    """A refused proposal may have arrived twice, and be in the log."""
    results = [Answer(1, APPLIED, b"r"), Answer(2, FAILED)]
    refusals = [Answer(3, NOT_LEADER), Answer(4, OVERLOADED), Answer(5, UNKNOWN)]
    out = follower().receive(sender, ForwardReply(term, 0, (*results, *refusals)))
    assert out.answers == results


@pytest.mark.parametrize(
    "sender, term, commit", [("b", 3, 3), ("c", 3, 0), ("b", 2, 0), ("b", 4, 0)]
)
def test_a_reply_contains_the_commit_index_of_the_present_leader(
    sender: str, term: int, commit: int
) -> None:
    member = follower()
    member.receive(sender, ForwardReply(term, 9, ()))
    assert member.raft.commit_index == commit
