"""A member bounds its backlog of slow commands in time, and rejects the rest."""

import time
from functools import partial
from typing import Any, ClassVar
from unittest.mock import patch

import pytest
from msgspec import Struct

from tests.unit.core.rig import Rig
from tests.unit.core.rig import command as batch_data
from wraft.core import Context, Overloaded, command
from wraft.core._commands.outcomes import Outcome
from wraft.core._config import MAX_UNAPPLIED_BYTES
from wraft.core._consensus.effects import Proposed
from wraft.core._driver.requests.throttle import Throttle
from wraft.core._state_machine.sessions import (
    SessionCommands,
    decode_session_commands,
    encode_session_commands,
)
from wraft.core._wire.messages import Answer


class Work(Struct):
    # Each command runs only once.
    mirror: ClassVar[bool] = False
    rollback: ClassVar[bool] = False
    done: list[int] = []

    @command
    def work(self, context: Context, number: int, seconds: float) -> None:
        time.sleep(seconds)
        self.done.append(number)


class Leader:
    """Its commands take virtual time."""

    def __init__(self) -> None:
        state: Any = Work()
        self.state: Work = state
        self.rig = Rig("abc", state=state).lead()
        self.proposed = 0
        self.results: dict[int, object] = {}

    def propose(self, count: int, seconds: float) -> None:
        for number in range(self.proposed, self.proposed + count):
            data = self.rig.machine.codec.encode_command(Work.work(number, seconds))
            self.rig.driver.submit(data, 10, partial(self.results.__setitem__, number))
        self.proposed += count

    def commit(self) -> None:
        self.rig.wait(0.001)
        self.rig.accept()

    def finish(self) -> None:
        while len(self.results) < self.proposed:
            self.commit()

    def numbers(self, kind: type) -> list[int]:
        return sorted(number for number, result in self.results.items() if type(result) is kind)


@pytest.fixture
def leader(monkeypatch: pytest.MonkeyPatch) -> Leader:
    rig = (leader := Leader()).rig
    monkeypatch.setattr(time, "sleep", lambda seconds: setattr(rig, "now", rig.now + seconds))
    return leader


@pytest.mark.parametrize("seconds", [0.03, 0.5])
def test_overload_is_rejected_and_leaves_a_short_backlog(leader: Leader, seconds: float) -> None:
    started = leader.rig.now
    while leader.proposed < 1500:
        leader.propose(int(100 * (leader.rig.now - started)) - leader.proposed, seconds)
        leader.commit()
    applied = len(leader.state.done)
    assert applied * seconds > 14, "it keeps working at its full rate"
    leader.finish()
    assert (len(leader.state.done) - applied) * seconds < 3
    assert {type(result) for result in leader.results.values()} == {Outcome, Overloaded}
    assert leader.state.done == leader.numbers(Outcome)


def test_a_burst_of_slow_commands_is_cut_short(leader: Leader) -> None:
    for count in 1, 1000:
        leader.propose(count, 0.5)
        leader.finish()
    assert len(leader.numbers(Overloaded)) > 990
    assert leader.state.done == leader.numbers(Outcome)


def test_isolated_slow_commands_cause_no_rejection(leader: Leader) -> None:
    leader.propose(1, 3)
    leader.finish()
    leader.propose(1, 3)
    leader.propose(2000, 0)
    leader.finish()
    assert leader.state.done == [*range(2002)]
    assert leader.rig.raft.log.last_index < 100, "commands still share entries"
    assert not leader.rig.driver.requests.throttle.window


def test_no_entry_of_a_burst_exceeds_the_window(leader: Leader) -> None:
    leader.propose(1, 0.5)
    leader.finish()
    sizes = []
    with patch.object(Throttle, "admit", autospec=True, side_effect=Throttle.admit) as admit:
        leader.propose(1000, 0.5)
        leader.finish()
    for call in admit.call_args_list:
        batches = [item.data for item in call.args[1] if isinstance(item, Proposed)]
        sizes += [len(decode_session_commands(data).commands) for data in batches]
    assert set(sizes) == {1}, "after a failover, another member would accept a larger one whole"


def batch(request: int, key: str = "key") -> Proposed:
    return Proposed(request, batch_data("client", request, key))


def with_full_window(rejected: list[Answer]) -> Throttle:
    throttle = Throttle(rejected.extend)
    throttle.on_applied(0, commands=1, seconds=1, now=0)
    assert throttle.admit([batch(1), batch(2)], 0) == [batch(1)]
    return throttle


def test_retries_and_timers_pass_a_full_window() -> None:
    timers = Proposed(9, encode_session_commands(SessionCommands("", 0, 0, ())))
    assert with_full_window([]).admit([batch(1), batch(2), timers], 1) == [batch(1), timers]


def test_a_lost_batch_does_not_block_the_window() -> None:
    throttle = with_full_window([])
    assert throttle.deadline < 10
    assert throttle.due(throttle.deadline) == [batch(2)]


def test_the_queue_is_bounded_in_bytes() -> None:
    rejected: list[Answer] = []
    large = batch(3, "k" * (MAX_UNAPPLIED_BYTES // 40))
    assert not with_full_window(rejected).admit([large] * 40, 0)
    assert [answer.request for answer in rejected] == [3] * 40
