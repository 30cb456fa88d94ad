"""How long members take to reply."""

from math import inf

import pytest

from wraft.core.consensus.leadership import SMOOTHING, FastQuorum, ResponseTime
from wraft.core.consensus.progress import PeerProgress


def replied(after: float) -> ResponseTime:
    """Return the response time of a member with one reply."""
    time = ResponseTime()
    time.on_sent(3, 7.0)
    time.on_acknowledged(3, 7.0 + after)
    return time


def test_without_a_reply_no_time_is_expected() -> None:
    time = ResponseTime()
    time.on_acknowledged(3, 7.0)
    assert time.expected(7.0) == inf
    time.on_sent(3, 7.0)
    time.on_acknowledged(2, 7.5)
    assert time.expected(9.0) == inf


def test_later_replies_change_the_average_a_little() -> None:
    time = replied(after=0.5)
    assert time.expected(100.0) == 0.5
    time.on_sent(4, 8.0)
    time.on_acknowledged(4, 9.5)
    assert time.expected(100.0) == pytest.approx(0.5 + SMOOTHING * 1.0)


def test_an_overdue_reply_counts_with_the_time_so_far() -> None:
    time = replied(after=0.5)
    time.on_sent(4, 8.0)
    assert time.expected(8.25) == 0.5
    assert time.expected(10.0) == 2.0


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


def test_only_new_entries_are_held_back_and_only_from_others() -> None:
    fast = FastQuorum(0.1)
    fast.sent_to_all = 4
    progress = PeerProgress(5, 0.0)
    progress.on_accepted(4)
    assert not fast.holds_back_from("c", progress), "there is no fast quorum"
    fast.members = frozenset("ab")
    assert fast.holds_back_from("c", progress)
    assert not fast.holds_back_from("b", progress)
    fast.sent_to_all = 5
    assert not fast.holds_back_from("c", progress)
