"""Work that grows with the State causes no election, and is not all done in one turn."""

import gc
from dataclasses import dataclass
from typing import Any

import pytest
from msgspec import Struct

from tests.unit.core.rig import Rig
from wraft.core import Context, command
from wraft.core._consensus.effects import PausesMeasured, PeersChanged
from wraft.core._driver.pauses import Pauses
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.messages import AppendEntries


@dataclass
class Item:
    tags: set[str]


class Stock(Struct):
    items: list[Item] = []
    text: str = ""

    @command
    def clear(self, context: Context) -> None:
        self.items.clear()


@pytest.mark.parametrize("step", ["snapshot", "digest", "restore"])
def test_a_long_step_reports_its_progress(step: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wraft.core._pace._VALUES_PER_REPORT", 100)
    machine = StateMachine(Stock([Item({"a"}) for _ in range(2000)]))
    arguments = [machine.snapshot()] if step == "restore" else []
    is_collecting: list[bool] = []
    machine.hooks.on_progress = lambda: is_collecting.append(gc.isenabled())
    getattr(machine, step)(*arguments)
    assert is_collecting.count(False) >= 5
    assert gc.isenabled()


def test_a_busy_leader_announces_that_its_next_heartbeat_may_be_late() -> None:
    rig = Rig("abc").lead()
    rig.now += 2 * rig.config.heartbeat_interval
    rig.machine.hooks.report_progress()
    rig.wait(2 * rig.config.heartbeat_interval)
    first, *_, last = (one.idle for one in rig.to("b") if isinstance(one, AppendEntries))
    assert (first, last) == (True, False)


def test_a_large_state_is_checked_in_a_later_turn_than_its_digest(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    state: Any = Stock(text="x" * 1_000_000)
    rig = Rig(state=state)
    state.items = None
    digest, hashed_at = StateMachine.digest, []

    def note_digest(machine: StateMachine) -> object:
        hashed_at.append(rig.now)
        return digest(machine)

    monkeypatch.setattr(StateMachine, "digest", note_digest)
    rig.driver.tick()
    rig.wait(1.5 * rig.config.compare_interval)
    assert (len(hashed_at), rig.machine.unstorable) == (1, None)
    rig.wait(rig.config.compare_interval)
    assert "cannot be stored" in str(rig.machine.unstorable)


def after_slow(step: str, monkeypatch: pytest.MonkeyPatch, size: int = 300_000) -> Rig:
    """Return a leader that has needed 0.7 s for this step."""
    state: Any = Stock(text="x" * size)
    rig, run = Rig("abc", state=state).lead(), getattr(StateMachine, step)

    def run_slowly(*arguments: object) -> object:
        rig.now += 0.7
        return run(*arguments)

    with monkeypatch.context() as patch:
        patch.setattr(StateMachine, step, run_slowly)
        rig.driver.request_snapshot()
        assert rig.raft.snapshot is not None
        if step == "restore":
            rig.driver._applier.install(rig.raft.snapshot)
        rig.driver.corruption._digest()
    rig.accept()
    return rig


@pytest.mark.parametrize("role", ["lead", "follow"])
@pytest.mark.parametrize("step", ["snapshot", "digest", "restore"])
@pytest.mark.parametrize("size, waits", [(300_000, True), (100_000, False)])
def test_members_wait_longer_after_a_slow_pass_unless_the_state_is_small(
    role: str, step: str, size: int, waits: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    rig = after_slow(step, monkeypatch, size)
    monkeypatch.setattr(Pauses, "on_pass", lambda *_: None)
    if role == "follow":
        rig.follow_in_next_term("b")
    rig.wait(4.5)
    assert (rig.raft.leader is not None) == waits
    rig.wait(15)
    assert rig.raft.leader is None


@pytest.mark.parametrize("peers, leader", [("bc", "b"), ("c", None)])
def test_an_allowance_extends_the_wait_only_for_a_connected_leader(
    peers: str, leader: str | None
) -> None:
    rig = Rig("abc").lead()
    rig.driver.put(PeersChanged(frozenset("bc")))
    rig.follow_in_next_term("b")
    rig.driver.put(PeersChanged(frozenset(peers)))
    rig.driver.put(PausesMeasured(10))
    rig.wait(5)
    assert rig.raft.leader == leader


def test_the_allowance_follows_a_state_that_grows_and_shrinks_up_to_a_limit() -> None:
    allowances: list[int] = []
    pauses = Pauses(allowances.append)
    pauses.on_slow_entry(3)
    pauses.on_pass("digest", 0.25, 2**20)
    pauses.on_pass("snapshot", 0.01, 2**20)
    pauses.on_slow_entry(3)
    pauses.on_pass("digest", 60, 2**20)
    pauses.on_pass("snapshot", 60, 100)
    assert allowances == [2, 5, 10, 0]
