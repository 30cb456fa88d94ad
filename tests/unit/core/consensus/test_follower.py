"""Followers: entries from the leader, and proposals to it."""

import pytest

from tests.unit.core.roles import follower, whole_state
from tests.unit.core.support import Member, append, configured, only, sent
from wraft.core import Config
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

# --- entries ------------------------------------------------------------------------------------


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
