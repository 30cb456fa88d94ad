"""How a leader replicates entries to its followers, and commits them."""

import pytest

from tests.unit.core.support import Member, indexes, leadership_of, replicated, sent, terms
from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import (
    Applied,
    PeersChanged,
    Proposed,
    ReadRequested,
    SnapshotTaken,
    Unreachable,
)
from wraft.core.consensus.progress import REPLICATE, SNAPSHOT
from wraft.core.consensus.replication import COMMIT_NOTICE_DELAY
from wraft.core.errors import InvariantBroken
from wraft.core.types import NodeId
from wraft.core.wire.messages import APPLIED, Answer, AppendEntries, AppendReply

HEARTBEAT = Config().heartbeat_interval


def new_leader(log: list[int] | None = None, config: Config | None = None) -> Member:
    """Return a leader in term 3 that has had no reply. The last of its entries is the no-op."""
    return Member(log or [1, 2], config=config).lead()


def leader(config: Config | None = None) -> Member:
    """Return a leader whose peers have its four entries, and know that they are committed."""
    member = new_leader(config=config).settle()
    member.step(after=COMMIT_NOTICE_DELAY)
    return member


def propose(member: Member, count: int = 1, size: int = 1) -> dict[NodeId, list[list[int]]]:
    """Make proposals in one step, and return the entries in each message, by peer."""
    member.slow = True
    first = member.raft.log.last_index
    member.step(*(Proposed(number, bytes(size)) for number in range(first, first + count)))
    return replicated(member.out)


# --- messages -----------------------------------------------------------------------------------


def test_a_new_leader_waits_for_a_reply_before_it_sends_more() -> None:
    member = new_leader()
    assert propose(member) == {}
    member.step(after=HEARTBEAT)
    assert replicated(member.out) == {"b": [[]], "c": [[]]}
    member.accept("b", 3)
    assert replicated(member.out) == {"b": [[4, 5]]}


def test_a_follower_that_replies_gets_new_entries_at_once() -> None:
    member = leader()
    for index in (5, 6, 7):
        assert propose(member) == {"b": [[index]], "c": [[index]]}
        assert len(member.out.sends) == 1, "both get the same message"


@pytest.mark.parametrize(
    "config, count, size, messages",
    [
        (Config(max_inflight_messages=3, max_append_entries=2), 10, 1, [[5, 6], [7, 8], [9, 10]]),
        (Config(max_inflight_bytes=100, max_append_bytes=80), 10, 50, [[5], [6]]),
        (Config(max_append_bytes=3 * (10 + 34)), 7, 10, [[5, 6, 7], [8, 9, 10], [11]]),
        (Config(max_append_bytes=100), 3, 500, [[5], [6], [7]]),
    ],
    ids=["messages in flight", "bytes in flight", "bytes of a message", "a large entry"],
)
def test_messages_are_limited(
    config: Config, count: int, size: int, messages: list[list[int]]
) -> None:
    member = leader(config)
    assert propose(member, count, size)["b"] == messages
    member.accept("b")
    assert leadership_of(member.raft).progress["b"].inflight_messages == 0


def test_a_reply_makes_room_for_the_next_entries() -> None:
    member = leader(Config(max_inflight_messages=1, max_append_entries=2))
    propose(member, 4)
    member.accept("b", 6)
    assert replicated(member.out)["b"] == [[7, 8]]
    member.step(after=HEARTBEAT)
    assert replicated(member.out) == {"b": [[]], "c": [[]]}, "a heartbeat needs no room"


@pytest.mark.parametrize(
    "theirs",
    [
        [1, 1, 1, 4, 4, 5, 5, 6, 6],
        [1, 1, 1, 4],
        [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
        [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
        [1, 1, 1, 4, 4, 4, 4],
        [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
    ],
    ids="abcdef",
)
def test_the_logs_of_figure_7_are_repaired_in_three_round_trips(theirs: list[int]) -> None:
    ours = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6]
    leading = Member(ours[1:], term=7).lead()
    following = Member(theirs[1:], node_id="b", term=7)
    out = leading.step(after=HEARTBEAT)
    for _ in range(3):
        for message in [send.message for send in out.sends if "b" in send.to]:
            (reply,) = following.receive("a", message).sends
            out = leading.receive("b", reply.message)
    assert terms(following.raft) == [*ours, 8]
    assert leadership_of(leading.raft).progress["b"].match_index == 11


def test_replies_of_non_members_or_about_missing_entries_are_ignored() -> None:
    member = new_leader()
    member.accept("x")
    member.accept("b", 99)
    assert (member.raft.commit_index, leadership_of(member.raft).progress["b"].match_index) == (
        0,
        0,
    )


def test_an_index_outside_the_log_stops_the_member() -> None:
    member = leader()
    leadership_of(member.raft).progress["b"].probe(99)
    with pytest.raises(InvariantBroken, match="next_index 99 of"):
        member.step(after=HEARTBEAT)


def test_a_peer_gets_no_snapshot_if_the_log_has_all_that_it_needs() -> None:
    member = new_leader([1] * 8, Config(trailing_entries=2))
    member.accept("b")
    member.step(SnapshotTaken(10, b"state"))
    progress = leadership_of(member.raft).progress["c"]
    member.receive("c", AppendReply(2, False, progress.next_index - 1, 1, 1))
    assert progress.state is SNAPSHOT
    member.accept("c", 9)
    assert progress.state is REPLICATE


# --- commits ------------------------------------------------------------------------------------


def test_an_entry_is_committed_when_a_majority_has_it_durably() -> None:
    member = leader()
    propose(member)
    member.accept("b")
    assert member.raft.commit_index == 4, "the leader's own entry is not durable"
    member.persist()
    assert member.raft.commit_index == 5
    propose(member)
    member.accept("b")
    member.accept("c")
    assert member.raft.commit_index == 6, "two of three are followers"


def test_entries_of_earlier_terms_are_committed_with_one_of_this_term() -> None:
    """Figure 8 of the paper."""
    member = new_leader()
    for peer in "bc":
        member.accept(peer, 3)
    assert member.raft.commit_index == 0
    assert indexes(member.accept("b", 4).apply) == [1, 2, 3, 4]


def test_followers_learn_the_commit_index_with_the_next_entries() -> None:
    member = leader()
    propose(member)
    member.persist()
    member.accept("b")
    propose(member)
    assert {message.commit_index for message in sent(member.out, AppendEntries)} == {5}
    assert member.step(after=COMMIT_NOTICE_DELAY).sends == []


def test_without_new_entries_followers_get_the_commit_index_soon() -> None:
    member = leader()
    propose(member)
    member.persist()
    assert member.accept("b").deadline == pytest.approx(member.now + COMMIT_NOTICE_DELAY)
    member.accept("c")
    member.step(Applied((("b", Answer(1, APPLIED)),)))  # This tells "b" as well.
    out = member.step(after=COMMIT_NOTICE_DELAY)
    assert [(send.to, send.message) for send in out.sends] == [
        (("c",), AppendEntries(3, 5, 3, 5, ()))
    ]


def test_entries_on_a_clone_count_as_soon_as_it_has_recovered() -> None:
    """It sends no other reply, and perhaps no other member does."""
    member = leader()
    member.receive("b", AppendReply(3, True, 4, memory_epoch=1, recovering=True, cloned=True))
    member.accept("c", 5)
    propose(member)
    member.persist()
    member.receive("b", AppendReply(3, True, 6, memory_epoch=1, recovering=True, cloned=True))
    assert member.raft.commit_index == 5
    member.receive("b", AppendReply(3, True, 6, memory_epoch=1))
    assert member.raft.commit_index == 6


def test_replies_of_an_earlier_memory_epoch_do_not_count() -> None:
    member = leader()
    propose(member)
    member.persist()
    member.receive("b", AppendReply(3, False, 4, memory_epoch=1, recovering=True))
    member.receive("b", AppendReply(3, True, 5))
    assert member.raft.commit_index == 4


def test_a_reply_confirms_its_read_round() -> None:
    member = leader()
    member.step(ReadRequested(7))
    assert member.receive("b", AppendReply(3, True, 4, read_round=1)).reads == [7]


# --- links --------------------------------------------------------------------------------------


def test_an_unsent_message_is_repeated_with_the_next_heartbeat() -> None:
    member = leader()
    propose(member)
    member.step(Unreachable("b"))
    assert propose(member) == {"c": [[6]]}
    member.step(after=HEARTBEAT)
    assert replicated(member.out)["b"] == [[5, 6]]


def test_a_new_link_starts_with_the_entries_without_a_reply() -> None:
    member = leader()
    propose(member)
    member.step(PeersChanged(frozenset("b")))
    assert replicated(member.out) == {"b": [[5]]}
    member.accept("b")
    member.step(PeersChanged(frozenset()))
    member.step(PeersChanged(frozenset("b")))
    assert replicated(member.out) == {}, "it has all entries"


def test_an_unsent_chunk_is_repeated_after_the_next_probe() -> None:
    member = new_leader(config=Config(trailing_entries=0))
    member.accept("b")
    member.step(SnapshotTaken(4, bytes(100)))
    snapshot = leadership_of(member.raft).progress["c"].snapshot
    assert snapshot is not None
    snapshot.on_reply(0, 1)
    snapshot.next_chunk(40, 80)
    for peer in "bcx":  # Only "c" gets a snapshot, and "x" is not a member.
        member.step(Unreachable(peer, offset=0))
    assert (snapshot.sent, snapshot.paused) == (0, True)


# --- thrifty leaders ----------------------------------------------------------------------------


def thrifty_leader() -> Member:
    """Return a leader whose fast quorum is "abc"."""
    config = Config(thrifty=True, max_inflight_messages=1)
    member = Member([1, 2], configuration=Configuration.of("abcde"), config=config).lead().settle()
    member.step(after=config.thrifty_delay)
    return member


def test_a_thrifty_leader_sends_to_the_fast_quorum_first() -> None:
    member = thrifty_leader()
    assert propose(member) == {"b": [[5]], "c": [[5]]}
    member.step(after=Config().thrifty_delay)
    assert replicated(member.out) == {"d": [[5]], "e": [[5]]}


def test_if_the_fast_quorum_has_no_room_the_others_get_entries_at_once() -> None:
    member = thrifty_leader()
    propose(member)
    assert propose(member) == {"d": [[5, 6]], "e": [[5, 6]]}


def test_the_reply_times_decide_who_is_in_the_fast_quorum() -> None:
    member = thrifty_leader()
    propose(member)
    member.persist()
    member.accept("b")
    member.step(after=Config().thrifty_delay)
    member.accept("d")
    assert propose(member) == {"b": [[6]], "d": [[6]]}
