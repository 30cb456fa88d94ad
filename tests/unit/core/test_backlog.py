"""Refusals are cheap, a backlog causes no election, and a slow snapshot makes no leader resign."""

import time
from itertools import pairwise
from typing import Any

import pytest
from msgspec import Struct
from msgspec.msgpack import decode, encode

from tests.unit.core.rig import Rig
from tests.unit.core.support import entry
from wraft.core import Context, Refused, Role, command
from wraft.core._driver import control
from wraft.core._protection.rollback import RedoLog, SpareCopy
from wraft.core._state_machine.sessions import SessionCommands, encode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.messages import AppendEntries, Forward, ForwardedProposal
from wraft.core.errors import NondeterminismError
from wraft.testing import Replica


class Seats(Struct):
    taken: dict[str, str] = {}

    @command
    def take(self, context: Context, seats: list[str]) -> None:
        for seat in seats:
            if seat in self.taken:
                raise Refused("Taken.")
            self.taken[seat] = context.sender


class SeatsWithoutRollback(Seats):
    rollback = False


class SeatsWithSnapshots(Seats):
    def snapshot(self) -> bytes:
        return encode(self.taken)

    def restore(self, data: bytes) -> None:
        self.taken = decode(data)


def refuse(replica: Replica[Any], *seats: str) -> None:
    with pytest.raises(Refused):
        replica.propose(Seats.take([*seats]))


def test_a_change_before_a_refusal_is_reported_if_nothing_rolls_it_back() -> None:
    refuse(replica := Replica(Seats({"A": "ann"})), "B", "A")
    assert replica.state == Seats({"A": "ann"})
    with pytest.raises(NondeterminismError, match="declares rollback = False, but was changed"):
        refuse(Replica(SeatsWithoutRollback({"A": "ann"})), "B", "A")


@pytest.mark.parametrize("kind", [Seats, SeatsWithSnapshots])
@pytest.mark.parametrize("interval, warnings", [(1, 1), (5, 0)])
def test_rollbacks_that_take_much_of_the_time_log_their_remedy_once(
    kind: Any,
    interval: int,
    warnings: int,
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def roll_back_slowly(_: object) -> None:
        rig.now += 0.115

    for rollback in SpareCopy, RedoLog:
        monkeypatch.setattr(rollback, "roll_back", roll_back_slowly)
    rig = Rig(state=kind({"A": "ann"}))
    rig.driver.tick()
    for _ in range(40):
        rig.driver.submit(encode(Seats.take(["A"])), 10, lambda _: None)
        rig.wait(interval)
    assert rig.machine.sessions.failed_count == 40
    assert caplog.text.count("add `rollback = False`") == warnings


class Slow(Struct):
    @command
    def work(self, context: Context) -> None:
        time.sleep(0.04)


@pytest.mark.parametrize("entries", [1, 256])
@pytest.mark.parametrize("role", [Role.LEADER, Role.FOLLOWER])
def test_a_member_stays_in_touch_during_a_backlog_of_ten_seconds(
    role: Role, entries: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    state: Any = Slow()
    rig = Rig("abc", state=state)
    (rig.lead if role is Role.LEADER else rig.follow)()
    leader, sent_at = rig.raft.leader, [rig.now]
    rig.on_send = lambda: sent_at.append(rig.now)
    monkeypatch.setattr(time, "sleep", lambda seconds: setattr(rig, "now", rig.now + seconds))
    commands = (encode(Slow.work()),) * (256 // entries)
    batches = [
        encode_session_commands(SessionCommands("client", number, 0, commands))
        for number in range(1, entries + 1)
    ]
    if role is Role.LEADER:
        rig.deliver(
            "c", Forward(tuple(ForwardedProposal(*batch) for batch in enumerate(batches, 1)))
        )
        rig.accept()
    else:
        log = tuple(entry(index, 1, data) for index, data in enumerate(batches, 2))
        rig.deliver("b", AppendEntries(1, 1, 1, log[-1].index, log))
    assert rig.now > sent_at[0] + 10
    assert max(later - earlier for earlier, later in pairwise([*sent_at, rig.now])) < 0.15
    rig.wait(0.5)
    assert (rig.raft.role, rig.raft.leader) == (role, leader)


class Uneven(Struct):
    @command
    def work(self, seconds: float, is_refused: bool) -> None:
        time.sleep(seconds)
        if is_refused:
            raise Refused("No.")


@pytest.mark.parametrize("is_refused", [False, True])
@pytest.mark.parametrize("slow", [0.02, 0.05, 0.6])
def test_a_slow_command_among_fast_ones_delays_a_heartbeat_by_only_one_of_its_runs(
    slow: float, is_refused: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    state: Any = Uneven()
    rig = Rig("abc", state=state).lead()
    sent_at = [rig.now]
    rig.on_send = lambda: sent_at.append(rig.now)
    monkeypatch.setattr(time, "sleep", lambda seconds: setattr(rig, "now", rig.now + seconds))
    durations = ([1e-5] * 50 + [slow] * 10) * 4
    commands = tuple(encode(Uneven.work(seconds, is_refused)) for seconds in durations)
    batch = encode_session_commands(SessionCommands("client", 1, 0, commands))
    rig.deliver("c", Forward((ForwardedProposal(1, batch),)))
    rig.accept()
    assert rig.now >= sent_at[0] + sum(durations)
    longest = max(later - earlier for earlier, later in pairwise([*sent_at, rig.now]))
    assert longest <= rig.config.heartbeat_interval + slow + 0.001


class SlowToSave(Struct):
    """Its test replaces `time.sleep`, so that these calls only advance the rig's clock."""

    @command
    def work(self, seconds: float, padding: bytes) -> None:
        time.sleep(seconds)

    def snapshot(self) -> bytes:
        time.sleep(0.6)
        return b""

    def restore(self, data: bytes) -> None:
        pass


def test_a_heartbeat_goes_out_between_a_slow_save_for_rollbacks_and_a_slow_command(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(time, "sleep", lambda _: None)
    state: Any = SlowToSave()
    rig = Rig("abc", state=state).lead()
    sent_at = [rig.now]
    rig.on_send = lambda: sent_at.append(rig.now)
    monkeypatch.setattr(time, "sleep", lambda seconds: setattr(rig, "now", rig.now + seconds))
    # The redo log saves the state instead of keeping a command as large as the first.
    commands = encode(SlowToSave.work(0.0, bytes(100_000))), encode(SlowToSave.work(0.6, b""))
    batch = encode_session_commands(SessionCommands("client", 1, 0, commands))
    rig.deliver("c", Forward((ForwardedProposal(1, batch),)))
    rig.accept()
    assert rig.now >= sent_at[0] + 1.2
    assert max(later - earlier for earlier, later in pairwise([*sent_at, rig.now])) < 0.7


@pytest.mark.parametrize("part", ["snapshot", "checkpoint"])
def test_a_leader_does_not_blame_its_followers_for_its_own_slow_snapshot(
    part: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    rig = Rig("abc").lead()
    owner = StateMachine if part == "snapshot" else Rig
    work = getattr(owner, part)

    def work_slowly(*arguments: object, **options: object) -> object:
        rig.now += 1.2 * rig.config.election_timeout
        return work(*arguments, **options)

    monkeypatch.setattr(owner, part, work_slowly)
    control.request_snapshot(rig.driver)
    rig.wait(0.5)
    assert (len(rig.checkpoints), rig.raft.leader) == (1, "a")
    rig.wait(rig.config.election_timeout)
    assert rig.raft.role is not Role.LEADER, "it must still notice that nobody replies"
