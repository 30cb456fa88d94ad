"""How a leader replicates entries to its followers, and commits them."""

from itertools import pairwise

import pytest

from tests.unit.core.changes import settled
from tests.unit.core.support import Member, leadership_of, replicated, sent
from wraft.core import Config, NodeId
from wraft.core._consensus.effects import (
    Applied,
    PeersChanged,
    Proposed,
    SnapshotTaken,
    Unreachable,
)
from wraft.core._consensus.progress import REPLICATE, SNAPSHOT
from wraft.core._consensus.replication import COMMIT_NOTICE_DELAY
from wraft.core._wire.messages import APPLIED, Answer, AppendEntries, AppendReply
from wraft.core.errors import InvariantBroken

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


@pytest.mark.parametrize(
    "config, count, size, messages",
    [
        (Config(max_inflight_messages=3, max_append_entries=2), 10, 1, [[5, 6], [7, 8], [9, 10]]),
        (Config(max_append_bytes=3 * (10 + 34)), 7, 10, [[5, 6, 7], [8, 9, 10], [11]]),
        (Config(max_append_bytes=100), 3, 500, [[5], [6], [7]]),
    ],
    ids=["messages in flight", "bytes of a message", "a large entry"],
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


# --- links --------------------------------------------------------------------------------------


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


# --- What a leader sends to learners: less than to voters, because there can be many -------------


def test_learners_get_fewer_heartbeats_but_two_in_each_election_timeout() -> None:
    member = settled()
    times = []
    for number in range(20):
        member.accept("b")
        peers = replicated(member.step(after=HEARTBEAT)).keys()
        assert peers >= {"b", "c"}
        if "d" in peers:
            times.append(number * HEARTBEAT)
    assert len(times) <= 5
    longest = max(later - earlier for earlier, later in pairwise(times))
    assert longest <= Config().election_timeout / 2
