"""A thrifty leader sends new entries to a fast quorum immediately, and to the others in batches."""

from math import inf

import pytest

from tests.unit.core.support import Member, leadership_of, replicated
from tests.unit.core.thrifty import (
    DELAY,
    HEARTBEAT,
    MOMENT,
    THRIFTY,
    acknowledge,
    fast_quorum,
    leader,
    propose,
)
from wraft.core import Config, NodeId
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Output, Proposed, ReadRequested, Received, Unreachable
from wraft.core._consensus.extension_state import ResponseTime
from wraft.core._consensus.extensions.thrifty import TOLERANCE
from wraft.core._wire.messages import AppendReply, Forward, ForwardedProposal

# --- entries ------------------------------------------------------------------------------------


def test_a_new_leader_sends_all_entries_to_all() -> None:
    member = Member([1], config=THRIFTY).lead()
    for peer in "bc":
        member.accept(peer, 2)
    assert propose(member) == {"b": [[4]], "c": [[4]]}


def test_the_only_voter_sends_to_its_learners_in_batches() -> None:
    member = Member(configuration=Configuration.of("a", "b"), config=THRIFTY)
    member.step()
    member.settle()
    for _ in range(2):
        member.step(after=DELAY)
        acknowledge(member, "b")
    assert propose(member) == {}
    member.step(after=DELAY)
    assert replicated(member.out) == {"b": [[3]]}


def test_only_the_first_commit_after_a_pause_is_announced_immediately() -> None:
    member = leader("ab")
    member.step(after=HEARTBEAT)
    for messages in 1, 0, 0:
        propose(member)
        assert len(member.accept("b").sends) == messages


def test_a_cluster_of_two_has_nobody_to_delay() -> None:
    member = leader("ab")
    assert propose(member) == {"b": [[5]]}
    assert leadership_of(member.raft).batch_deadline == inf


# --- the choice of the fast quorum --------------------------------------------------------------


def test_the_fastest_voters_are_chosen() -> None:
    member = leader("abcde")
    propose(member)
    acknowledge(member, "d", "e")
    member.step(after=DELAY)
    assert fast_quorum(member) == "ade"


@pytest.mark.parametrize("factor, quorum", [(1 / TOLERANCE * 1.1, "ab"), (1 / 8, "ac")])
def test_a_member_is_replaced_only_by_a_much_faster_one(factor: float, quorum: str) -> None:
    member = leader()
    for _ in range(20):
        if fast_quorum(member) == "ac":
            break
        propose(member)
        member.now += MOMENT
        acknowledge(member, "b")
        member.step(after=DELAY)
        member.now += MOMENT * factor
        acknowledge(member, "c")
        member.step(after=DELAY)
    assert fast_quorum(member) == quorum


def write(member: Member, *, proposers: str = "", **moments: float) -> None:
    """Send a write to all with a heartbeat. Each member stores it so many moments later."""
    member.slow = True
    index = member.raft.log.last_index + 1
    member.now = leadership_of(member.raft).heartbeat_deadline
    forward = Forward((ForwardedProposal(index, b"x"),))
    member.step(*[Received(peer, forward) for peer in proposers] or [Proposed(index, b"x")])
    start = member.now
    for voter in sorted(moments, key=moments.__getitem__):
        member.now = start + moments[voter] * MOMENT
        if voter == "a":
            member.persist()
        else:
            acknowledge(member, voter)


@pytest.mark.parametrize("own_time", [0.5, 1, 1.5])
def test_the_leader_is_left_out_only_while_its_storage_is_slow(own_time: float) -> None:
    member = leader()
    for _ in range(30):
        write(member, a=4, b=1, c=1)
    assert fast_quorum(member) == "bc"
    for _ in range(30):
        write(member, a=own_time, b=1, c=1)
    assert fast_quorum(member) == "ab"


def test_a_leader_whose_storage_stalls_is_left_out_with_the_next_batch() -> None:
    member = leader()
    write(member, b=1, c=1)
    propose(member, durable=False)
    acknowledge(member, "b")
    member.step(after=DELAY)
    assert fast_quorum(member) == "bc"


@pytest.mark.parametrize("own_time, quorum", [(1.5, "ac"), (4, "ab")])
def test_a_follower_that_proposes_is_chosen_unless_it_is_slow(own_time: float, quorum: str) -> None:
    member = leader()
    for _ in range(30):
        write(member, a=1, b=1, c=own_time)
    assert fast_quorum(member) == "ab"
    write(member, proposers="c", a=1, b=1, c=own_time)
    assert fast_quorum(member) == quorum
    write(member, a=1, b=1, c=own_time)
    assert fast_quorum(member) == quorum


def test_two_followers_that_propose_do_not_displace_each_other_or_the_leader() -> None:
    member = leader()
    for _ in range(10):
        write(member, proposers="bc", a=1.5, b=1.2, c=1)
        assert fast_quorum(member) == "ab"


def test_a_member_slower_than_the_heartbeat_interval_is_never_chosen() -> None:
    member = leader()
    for _ in range(60):
        propose(member)
        member.step(after=DELAY)  # Now both have been sent the entry.
        member.step(after=1.1 * HEARTBEAT)
        acknowledge(member, "b", "c")
    assert fast_quorum(member) == ""


# --- members that cannot take new entries -------------------------------------------------------


def test_an_unsent_message_to_the_fast_quorum_goes_to_all() -> None:
    member = leader()
    propose(member)
    member.step(Unreachable("b", 5))
    assert replicated(member.out) == {"c": [[5]]}
    assert propose(member) == {"c": [[6]]}


# --- read rounds --------------------------------------------------------------------------------


def acknowledge_round(member: Member, peer: NodeId) -> Output:
    raft = member.raft
    match_index = leadership_of(raft).progress[peer].match_index
    return member.receive(
        peer, AppendReply(raft.term, True, match_index, read_round=leadership_of(raft).read_round)
    )


def test_a_round_goes_to_all_if_the_fast_quorum_cannot_take_all_entries() -> None:
    member = leader(config=Config(thrifty_delay=0.005, max_inflight_messages=1))
    propose(member)
    member.step(Proposed(7, b"x"), ReadRequested(1))
    assert replicated(member.out)["c"] == [[5, 6]]
    assert acknowledge_round(member, "b").reads == [1]


# --- How long members take to reply --------------------------------------------------------------


def test_a_reply_to_several_messages_counts_for_the_last_one() -> None:
    time = ResponseTime()
    for last_index, now in ((3, 7.0), (5, 8.0), (6, 8.5)):
        time.on_sent(last_index, now)
    time.on_acknowledged(5, 8.25)
    assert time.expected(8.5) == 0.25
    assert time.expected(9.5) == 1.0


def test_a_repeated_message_counts_from_its_first_time() -> None:
    time = ResponseTime()
    for last_index, now in ((3, 7.0), (3, 9.0), (2, 9.0)):
        time.on_sent(last_index, now)
    time.on_acknowledged(3, 9.5)
    assert time.expected(100.0) == 2.5
