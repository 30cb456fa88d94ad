"""The leader measures the timers of a ``TimedState``, and proposes their commands."""

from collections.abc import Hashable, Mapping
from math import inf
from typing import Any, ClassVar

import pytest

from tests.unit.core.rig import Rig
from tests.unit.core.support import lowered
from wraft.core import Call, Config, Context, Role, command
from wraft.core._driver import state_timers
from wraft.core._driver.proposals import Proposals
from wraft.core._driver.state_timers import StateTimers
from wraft.core._state_machine.sessions import Outcome, decode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.messages import APPLIED
from wraft.core.errors import OutcomeUnknown
from wraft.core.keyvalue import KeyValue

SECONDS = 10.0
LATE = 1.0
"""More than a timer can end late while its leader runs."""


class Expiring(KeyValue):
    """Each key disappears after 10 seconds, unless it is set again to another value."""

    state_version: ClassVar[int] = 2

    def timers(self) -> Mapping[Hashable, float]:
        return dict.fromkeys(self.items.items(), SECONDS)

    def on_timer(self, key: Hashable) -> Call[KeyValue, str | None]:
        assert isinstance(key, tuple)
        return KeyValue.delete(key[0])


def leading(state: KeyValue) -> Rig:
    rig = Rig(state=state)
    rig.driver.tick()
    assert rig.raft.role is Role.LEADER
    return rig


def test_a_new_key_restarts_a_timer() -> None:
    rig = leading(Expiring())
    for value in "abc":
        rig.submit("k", value)
        rig.wait(SECONDS - LATE)
    assert rig.state.items == {"k": "c"}
    rig.wait(2 * LATE)
    assert rig.state.items == {}


def test_a_timer_that_stays_starts_again() -> None:
    class Periodic(KeyValue):
        def timers(self) -> Mapping[Hashable, float]:
            return {"every 10 seconds": SECONDS}

        def on_timer(self, _key: Hashable) -> Call[KeyValue, str | None]:
            count = self.items.get("count")
            return KeyValue.compare_and_set("count", count, (count or "") + "i")

    rig = leading(Periodic())
    for count in (None, "i", "ii"):
        assert rig.state.items.get("count") == count
        rig.wait(SECONDS + LATE / 2)


def test_a_pause_of_the_leader_does_not_count() -> None:
    """Its clients could not renew anything, and there may be a newer leader."""
    rig = leading(Expiring())
    rig.submit("k")
    rig.wait(SECONDS / 2)
    rig.now += 60.0
    rig.driver.tick()
    rig.wait(SECONDS / 2 - 2 * LATE)
    assert rig.state.items == {"k": "v"}
    rig.wait(3 * LATE)
    assert rig.state.items == {}


# --- a member whose role the test sets ------------------------------------------------------------


class Member:
    """The timers of a state with the key "k", and the commands that they propose."""

    def __init__(self, state: KeyValue) -> None:
        self.now = 0.0
        self.raft = Rig().raft
        self.machine = StateMachine(state)
        with lowered(MAX_PENDING=5):
            self.proposals = Proposals(Config(), "me", first=1)
        self.timers = StateTimers(Config(), self.raft, self.machine, self.proposals)

    def lead(self, term: int) -> "Member":
        self.raft.role, self.raft.term = Role.LEADER, term
        self.timers.on_applied(self.now)
        return self

    def wait(self, seconds: float) -> None:
        end = self.now + seconds
        while self.timers.deadline <= end:
            self.now = max(self.now, self.timers.deadline)
            self.timers.due(self.now)
        self.now = end

    @property
    def proposed(self) -> int:
        return len(self.proposals)

    def answer(self, outcome: Outcome | OutcomeUnknown) -> None:
        batch = self.proposals.take(self.now, 0)
        first = decode_session_commands(batch.data).first
        if isinstance(outcome, Outcome):
            self.proposals.on_applied(first, [outcome], batch.data, 0)
        else:
            self.proposals.fail_all(lambda: outcome)


def test_only_the_leader_measures() -> None:
    member = Member(Expiring({"k": "v"})).lead(1)
    member.wait(SECONDS / 2)
    member.raft.role = Role.FOLLOWER
    member.wait(2 * SECONDS)
    assert (member.proposed, member.timers.deadline) == (0, inf)


def test_a_new_leader_starts_all_timers_again() -> None:
    member = Member(Expiring({"k": "v"})).lead(1)
    member.wait(SECONDS - LATE)
    member.lead(2).wait(SECONDS - LATE)
    assert member.proposed == 0
    member.wait(2 * LATE)
    assert member.proposed == 1


def test_a_command_is_proposed_once_until_its_outcome_is_known() -> None:
    member = Member(Expiring({"k": "v"})).lead(1)
    member.wait(5 * SECONDS)
    assert member.proposed == 1
    member.answer(OutcomeUnknown("no answer in time"))
    member.wait(LATE + Config().retry_interval)
    assert member.proposed == 1
    member.answer(Outcome(APPLIED, b"\xc0"))
    member.wait(SECONDS - LATE)
    assert member.proposed == 0


def test_an_outcome_of_an_earlier_term_changes_nothing() -> None:
    member = Member(Expiring({"k": "v"})).lead(1)
    member.wait(SECONDS + LATE)
    member.lead(2).wait(SECONDS / 2)
    member.answer(OutcomeUnknown("no answer in time"))
    member.wait(SECONDS / 2 - LATE)
    assert member.proposed == 0


def test_a_timer_that_is_gone_does_not_start_again() -> None:
    state = Expiring({"k": "v"})
    member = Member(state).lead(1)
    member.wait(SECONDS + LATE)
    state.items.clear()
    member.wait(LATE)
    member.answer(OutcomeUnknown("no answer in time"))
    assert member.timers.deadline == inf


def test_many_commands_wait_for_each_other(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(state_timers, "_MAX_PROPOSED", 2)
    member = Member(Expiring(dict.fromkeys("abcdefgh", "v"))).lead(1)
    member.wait(SECONDS + LATE)
    assert member.proposed == 2
    monkeypatch.setattr(state_timers, "_MAX_PROPOSED", 100)
    member.wait(LATE)
    assert member.proposed == 5, "no more than may be pending"


class Many(KeyValue, dict=True):
    """Each key disappears after 10 seconds. It counts how many timers the leader has read."""

    def __post_init__(self) -> None:
        self.changed: dict[Hashable, float | None] = {}
        self.read = 0

    @command
    def put(self, context: Context, key: str, value: str) -> str | None:
        self.changed[key] = SECONDS
        return super().put(context, key, value)

    @command
    def delete(self, context: Context, key: str) -> str | None:
        if key == "stays":
            return super().put(context, key, self.items[key] + "i")
        self.changed[key] = None
        return super().delete(context, key)

    def timers(self) -> Mapping[Hashable, float]:
        self.read += len(self.items)
        return dict.fromkeys(self.items, SECONDS)

    def changed_timers(self) -> Mapping[Hashable, float | None]:
        changed, self.changed = self.changed, {}
        return changed

    def on_timer(self, key: Hashable) -> Call[KeyValue, str | None]:
        return KeyValue.delete(str(key))

    def snapshot(self) -> bytes:
        return b""

    def restore(self, data: bytes) -> None:
        raise NotImplementedError


def test_many_timers_are_read_once_and_end_together() -> None:
    state = Many(dict.fromkeys(map(str, range(10_000)), "v"))
    rig = leading(state)
    rig.wait(SECONDS / 2)
    rig.submit("later")
    rig.wait(SECONDS / 2 + 0.2)
    assert (state.items, state.read) == ({"later": "v"}, 10_000)
    rig.wait(SECONDS / 2)
    assert state.items == {}


def test_one_of_many_timers_starts_again_if_it_stays() -> None:
    rig = leading(Many({"stays": ""}))
    for count in ("", "i", "ii"):
        assert rig.state.items == {"stays": count}
        rig.wait(SECONDS + LATE / 2)


@pytest.mark.parametrize(
    "key, version, message",
    [("k" * 300_000, 2, "the limit is 262144"), ("k", 3, "needs state_version 3")],
)
def test_an_error_of_the_state_is_logged(
    key: str,
    version: int,
    message: str,
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    class Faulty(Expiring):
        def on_timer(self, _key: Hashable) -> Call[KeyValue, str | None]:
            return KeyValue.delete(key)

    monkeypatch.setattr(type(KeyValue.delete(key)), "state_version", version)

    member = Member(Faulty({"k": "v"})).lead(1)
    member.wait(SECONDS + LATE)
    assert message in caplog.text
    assert member.proposed == 0


def test_a_command_says_which_version_it_needs() -> None:
    class Newer(Expiring):
        @command(since=2)
        def expire(self, context: Context) -> None: ...

        def on_timer(self, _key: Hashable) -> Call[Any, None]:
            return Newer.expire()

    member = Member(Newer({"k": "v"})).lead(1)
    member.wait(SECONDS + LATE)
    assert member.proposals.take(member.now, 0).state_version == 2
