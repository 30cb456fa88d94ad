"""Work that grows with the State causes no election, and is not all done in one turn."""

import gc
from dataclasses import dataclass
from typing import Any

import pytest
from msgspec import Struct

from tests.unit.core.rig import Rig
from wraft.core import Config, Context, command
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
    machine.on_progress = lambda: is_collecting.append(gc.isenabled())
    getattr(machine, step)(*arguments)
    assert is_collecting.count(False) >= 5
    assert gc.isenabled()


def test_a_busy_leader_announces_that_its_next_heartbeat_may_be_late() -> None:
    rig = Rig("abc").lead()
    rig.now += 2 * rig.config.heartbeat_interval
    rig.machine.on_progress()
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


@pytest.mark.parametrize("role", ["lead", "follow"])
def test_members_with_a_large_snapshot_wait_longer_for_each_other(role: str) -> None:
    state: Any = Stock(text="x" * 2**24)
    config = Config(election_timeout=0.2, heartbeat_interval=0.02)
    rig = Rig("abc", state=state, config=config).lead()
    rig.driver.request_snapshot()
    if role == "follow":
        rig.follow_in_next_term("b")
    rig.wait(0.6)
    assert rig.raft.leader is not None
    rig.wait(0.6)
    assert rig.raft.leader is None
