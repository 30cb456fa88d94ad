"""What a command gets from its context: random numbers and timers. And what a refusal leaves."""

from __future__ import annotations

from collections import Counter
from math import inf, nan
from typing import Any

import pytest
from msgspec import Struct

from tests.unit.core.state_machine.large import Large
from tests.unit.core.state_machine.table import Table
from wraft.core import CommandFailed, Context, Refused, StableRandom, command
from wraft.core._state_machine.sessions import encode_timer_entry
from wraft.core._state_machine.timeline import MAX_CHAINED
from wraft.core.errors import StateFailed
from wraft.testing import Replica


class Diary(Struct):
    lines: list[tuple[str, str, float]] = []

    @command
    def write(self, context: Context, text: str) -> float:
        self.lines.append((text, context.sender, context.now))
        if text == "refuse":
            raise Refused("No: not this.")
        if text == "fail":
            raise KeyError(text)
        return context.random.random()

    @command
    def plan(self, context: Context, when: float, text: str, count: int = 1) -> list[int]:
        return [context.call_at(when, Diary.write, text) for _ in range(count)]

    @command
    def delay(self, context: Context, seconds: float, text: str) -> int:
        return context.call_later(seconds, Diary.write, text)

    @command
    def cancel(self, context: Context, timer: int, text: str = "cancelled") -> None:
        context.cancel(timer)
        context.call_at(context.now + 1000, Diary.write, "much later")
        self.write(context, text)

    @command
    def repeat(self, context: Context, when: float, every: float) -> None:
        self.write(context, "again")
        context.call_at(when + every, Diary.repeat, when + every, every)


def diary() -> Replica[Diary]:
    return Replica(Diary(), now=100.0, check_seconds=None)  # The checks repeat each command.


def texts(replica: Replica[Diary]) -> list[str]:
    return [text for text, _, _ in replica.state.lines]


def reopen(replica: Replica[Diary], now: float) -> Replica[Diary]:
    """Return another member with its snapshot, whose next entry has this time."""
    other = diary()
    other.machine.restore(replica.machine.snapshot())
    other.machine.sessions.clients.clear()
    other.machine.timeline.now = now
    return other


# --- random numbers -----------------------------------------------------------------------------


def test_random_numbers_are_the_same_in_every_python() -> None:
    """A log has only their seeds, so these values must never change."""
    random, items = StableRandom("seed"), list("abcde")
    random.shuffle(items)
    assert [
        items,
        random.random(),
        random.uniform(1, 3),
        random.randrange(10),
        random.randrange(100, 0, -7),
        random.randint(0, 2**70),
        random.choice("abcdef"),
        random.sample(range(2**40), 2),
        diary().propose(Diary.write("a")),
    ] == [
        ["b", "a", "d", "c", "e"],
        0.9657931468591996,
        2.452060501265769,
        9,
        44,
        970666219279977043702,
        "d",
        [234261612093, 41146587647],
        0.6843182900187704,
    ]


def test_each_value_and_order_is_about_as_likely() -> None:
    random = StableRandom("seed")
    dice = Counter(random.randint(1, 6) for _ in range(3000))
    orders = Counter("".join(random.sample("abc", 3)) for _ in range(3000))
    assert sorted(dice) == [1, 2, 3, 4, 5, 6]
    assert len(orders) == 6
    assert all(420 < count < 580 for count in (*dice.values(), *orders.values()))


@pytest.mark.parametrize(
    "name,arguments,error",
    [
        ("randrange", (0,), ValueError),
        ("choice", ([],), IndexError),
        ("sample", ("ab", 3), ValueError),
        ("choice", ({"a", "b"},), TypeError),
    ],
)
def test_an_impossible_draw_is_an_error(name: str, arguments: Any, error: type[Exception]) -> None:
    with pytest.raises(error):
        getattr(StableRandom(""), name)(*arguments)


def test_random_numbers_differ_by_command_and_cluster_but_not_by_argument() -> None:
    one, other = diary(), Replica(Diary(), now=100.0, seed=1)
    first = one.propose(Diary.write("a"))
    assert first == diary().propose(Diary.write("b"), sender="ben")
    assert len({first, one.propose(Diary.write("a")), other.propose(Diary.write("a"))}) == 3


# --- timers -------------------------------------------------------------------------------------


def test_timers_run_once_at_their_time_without_a_sender() -> None:
    replica = diary()
    replica.propose(Diary.plan(130, "second"))
    replica.propose(Diary.plan(110, "first"))
    replica.advance(9.9)
    assert not replica.state.lines
    replica.advance(1000)
    assert replica.state.lines == [("first", "", 110), ("second", "", 130)]


def test_after_a_day_timers_run_in_order_before_the_next_command() -> None:
    replica = diary()
    for when, text in (130, "b"), (130, "c"), (110, "a"), (1e6, "not yet"):
        replica.propose(Diary.plan(when, text))
    later = reopen(replica, 86_400)
    later.propose(Diary.write("late"))
    assert texts(later) == ["a", "b", "c", "late"]
    assert later.propose(Diary.plan(1e6, "")) == [5]


def test_a_timer_outlasts_many_later_ones_that_are_cancelled() -> None:
    replica = diary()
    replica.propose(Diary.plan(110, "ran"))
    timers = replica.propose(Diary.plan(120, "cancelled", 50))
    replica.machine.timeline.update(dict.fromkeys(timers))
    replica.advance(30)
    assert texts(replica) == ["ran"]


def test_a_cancelled_timer_does_not_run() -> None:
    replica = diary()
    timers = replica.propose(Diary.plan(110, "ran", 50))
    for timer in (*timers[1:], timers[1], 0, 10**9):
        replica.propose(Diary.cancel(timer))
    replica.advance(20)
    assert texts(replica).count("ran") == 1


@pytest.mark.parametrize("every,runs", [(0, 1), (-1, 1), (1e-6, 1 + MAX_CHAINED), (100, 9)])
def test_a_timer_that_sets_itself_catches_up_but_never_loops(every: float, runs: int) -> None:
    replica = diary()
    replica.propose(Diary.repeat(100, every))
    replica.machine.apply(encode_timer_entry(), 1000)
    assert len(replica.state.lines) == 1 + runs
    assert len(replica.machine.timeline.timers) == 1


def test_a_replica_fires_both_kinds_of_timers_on_time() -> None:
    replica = Replica(Diary(), now=100.0)
    replica.propose(Diary.delay(30, "c"))
    replica.propose(Diary.plan(120, "b"))
    replica.advance(5)
    replica.propose(Diary.delay(10, "a"))
    replica.advance(25)
    assert replica.state.lines == [("a", "", 115), ("b", "", 120), ("c", "", 130)]


def test_a_duration_survives_a_snapshot_and_ignores_the_time_of_the_log() -> None:
    replica = diary()
    replica.propose(Diary.delay(30, "late"))
    other = reopen(replica, 5000)
    other.propose(Diary.write("first"))
    other.advance(60)
    assert other.state.lines == [("first", "me", 5000), ("late", "", 5030)]


def test_an_expired_timer_fires_once_unless_it_was_cancelled_first() -> None:
    replica = diary()
    timers = [replica.propose(Diary.delay(30, text)) for text in "ab"]
    replica.propose(Diary.cancel(timers[0]))
    for _ in range(2):
        replica.machine.apply(encode_timer_entry(timers))
    assert texts(replica) == ["cancelled", "b"]


@pytest.mark.parametrize("seconds", [nan, inf, -1])
def test_a_duration_is_finite_and_not_negative(seconds: float) -> None:
    with pytest.raises(ValueError, match="0 or more"):
        Context().call_later(seconds, Diary.write, "a")


def test_the_number_of_timers_is_limited(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wraft.core._state_machine.timeline.MAX_TIMERS", 10_000)
    replica = diary()
    (timer, *_) = replica.propose(Diary.plan(200, "a", 10_000))
    with pytest.raises(CommandFailed, match="10,000 timers"):
        replica.propose(Diary.cancel(0))
    assert not replica.state.lines
    replica.propose(Diary.cancel(timer))


@pytest.mark.parametrize("when", [nan, inf, -inf, 60, 365 * 86_400])
def test_a_timer_needs_a_finite_time_and_not_a_duration(when: float) -> None:
    with pytest.raises(CommandFailed, match="must be seconds since 1970"):
        Replica(Diary()).propose(Diary.plan(when, "a"))


def test_a_timer_that_fails_is_logged_and_one_that_refuses_is_not(
    caplog: pytest.LogCaptureFixture,
) -> None:
    replica = diary()
    for text in "refuse", "fail", "next":
        replica.propose(Diary.plan(110, text))
    with pytest.raises(CommandFailed, match="a timer raised KeyError"):
        replica.advance(10)
    assert caplog.messages == ["the timer write(text='fail') has failed: KeyError('fail')"]
    assert texts(replica) == ["next"]


def test_skipping_the_entry_of_timers_drops_those_that_are_due() -> None:
    replica = diary()
    replica.propose(Diary.plan(110, "endless"))
    replica.propose(Diary.plan(120, "next"))
    replica.machine.apply(encode_timer_entry(), 110, skipped=True)
    replica.advance(10)
    assert texts(replica) == ["next"]


# --- refusals -----------------------------------------------------------------------------------


def test_an_exception_without_a_text_is_an_ordinary_failure() -> None:
    class Broken(Exception):
        def __str__(self) -> str:
            return str(self.args[0])

    class Fails(Struct):
        @command
        def fail(self, context: Context) -> None:
            raise Broken

    with pytest.raises(CommandFailed, match=r"Broken: \(its __str__ has failed\)"):
        Replica(Fails()).propose(Fails.fail())


@pytest.mark.parametrize("text", ["refuse", "fail"])
@pytest.mark.parametrize("before", [0, 3, 150])
@pytest.mark.parametrize("restored", [False, True])
def test_a_command_that_raises_changes_nothing(text: str, before: int, restored: bool) -> None:
    replica = diary()
    (timer,) = replica.propose(Diary.plan(500, "timer"))
    replica.propose(Diary.write("first"))
    replica = reopen(replica, 100) if restored else replica
    for number in range(before):
        replica.advance(1)
        replica.propose(Diary.write("a"), sender=str(number))
    lines = replica.state.lines.copy()
    for _ in range(2):
        with pytest.raises(CommandFailed):
            replica.propose(Diary.cancel(timer, text))
        # `state` is the mirror, which a failed command never reaches. A snapshot shows the rest.
        assert replica.state.lines == reopen(replica, 100).state.lines == lines
    replica.advance(2000)
    assert replica.state.lines == [*lines, ("timer", "", 500)]


def test_a_rollback_repeats_the_same_random_numbers() -> None:
    table = Replica(Table())
    table.propose(Table.sit())
    table.propose(Table.deal())
    hand = table.state.players["me"].hand.copy()
    with pytest.raises(Refused):
        table.propose(Table.play(99))
    assert (table.state.players["me"].hand, table.state.players["me"].card) == (hand, None)


def refuse(large: Replica[Large]) -> None:
    with pytest.raises(Refused):
        large.propose(-1)


def test_the_state_is_saved_rarely_and_a_command_is_repeated_at_most_once() -> None:
    large = Replica(Large(), check_seconds=None)
    for _ in range(1000):
        large.propose(1)
    assert large.state.calls == {"apply": 1000, "snapshot": 3}
    refuse(large)
    large.state.calls.clear()
    refuse(large)
    assert (large.state.calls, large.state.total) == ({"apply": 1, "restore": 1}, 1000)


def test_a_refusal_works_while_the_state_cannot_be_saved_and_after_a_forcing() -> None:
    large = Replica(Large(), check_seconds=None)
    large.state.broken = "snapshot"
    for _ in range(500):
        large.propose(1)
    large.machine.on_forced_recovery(7)
    refuse(large)
    assert large.state.total == 507


def test_a_member_stops_if_it_cannot_roll_back() -> None:
    large = Replica(Large(), check_seconds=None)
    large.state.broken = "restore"
    with pytest.raises(StateFailed, match="could not be rolled back"):
        large.propose(-1)
