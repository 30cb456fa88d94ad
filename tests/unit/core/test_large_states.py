"""Work that grows with the State causes no election, and is not all done in one turn."""

import gc
from dataclasses import dataclass
from typing import Any

import pytest
from msgspec import Struct

from tests.unit.core.rig import Rig
from wraft.core import Context, command
from wraft.core._driver import control
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.messages import AppendEntries


@dataclass
class Item:
    tags: set[str]
    extra: Any = None  # Its depth must then be checked in Python.


class Stock(Struct):
    items: list[Item] = []
    text: str = ""

    @command
    def clear(self, context: Context) -> None:
        self.items.clear()


@pytest.mark.parametrize("step", ["snapshot", "digest", "restore"])
def test_a_long_step_reports_its_progress(step: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wraft.core._concurrency.progress_meter._VALUES_PER_REPORT", 100)
    machine = StateMachine(Stock([Item({"a"}) for _ in range(2000)]))
    arguments = [machine.snapshot()] if step == "restore" else []
    is_collecting: list[bool] = []

    def on_progress() -> bool:
        is_collecting.append(gc.isenabled())
        return False

    machine.observers.on_progress = on_progress
    getattr(machine, step)(*arguments)
    assert is_collecting.count(False) >= 5
    assert gc.isenabled()


def test_a_busy_leader_announces_that_its_next_heartbeat_may_be_late() -> None:
    rig = Rig("abc").lead()
    rig.now += 2 * rig.config.heartbeat_interval
    rig.machine.observers.report_progress()
    rig.wait(2 * rig.config.heartbeat_interval)
    first, *_, last = (
        message.idle for message in rig.to("b") if isinstance(message, AppendEntries)
    )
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


def after_slow(step: str, monkeypatch: pytest.MonkeyPatch) -> Rig:
    """Return a leader that has needed 0.7 s for this step."""
    state: Any = Stock(text="x" * 300_000)
    rig, run = Rig("abc", state=state).lead(), getattr(StateMachine, step)

    def run_slowly(*arguments: object, **options: object) -> object:
        rig.now += 0.7
        return run(*arguments, **options)

    with monkeypatch.context() as patch:
        patch.setattr(StateMachine, step, run_slowly)
        control.request_snapshot(rig.driver)
        assert rig.raft.snapshot is not None
        if step == "restore":
            rig.driver.parts.applier.install(rig.raft.snapshot)
        rig.driver.parts.digests.compute()
    rig.accept()
    return rig


@pytest.mark.parametrize("role", ["lead", "follow"])
@pytest.mark.parametrize("step", ["snapshot", "digest", "restore"])
def test_a_slow_pass_does_not_delay_a_later_failover(
    role: str, step: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    rig = after_slow(step, monkeypatch)
    if role == "follow":
        rig.follow_in_next_term("b")
    rig.wait(2.1 * rig.config.election_timeout)
    assert rig.raft.leader is None
