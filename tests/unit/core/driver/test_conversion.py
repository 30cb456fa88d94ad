"""A command keeps its meaning in whichever release applies it."""

from typing import Any

import pytest
from msgspec.msgpack import encode

from tests.unit.core.driver.queue_rig import QueueRig
from tests.unit.core.tills import NewTill, Till
from wraft.core import Config, NoLeader, Refused, Stopped
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._release.catalog import releases_of
from wraft.core._state_machine.sessions import (
    SessionCommands,
    decode_session_commands,
    encode_timer_entry,
)
from wraft.core._state_machine.state_machine import StateMachine


def machine_of(program: type, *, active: type) -> StateMachine:
    machine = StateMachine(program())
    machine.programs.switch_to(releases_of(active).own)
    return machine


def switch(machine: StateMachine) -> None:
    machine.programs.switch_to(machine.programs.own.release)


def apply(machine: StateMachine, command: object, version: int) -> None:
    number = machine.sessions.command_count
    batch = SessionCommands("me", number, number, (encode(command),), version=version)
    machine.codec.decode_outcome(machine.apply(encode(batch))[2][0])


def test_only_commands_of_an_earlier_release_are_converted() -> None:
    machine = machine_of(NewTill, active=NewTill)
    apply(machine, Till.pay(2), 1)
    apply(machine, NewTill.pay(5), 2)
    assert machine.state == NewTill(205)


@pytest.mark.parametrize(
    "command, version", [(Till.rob(), 1), (Till.promise(), 1), (Till.pay(1), 3)]
)
def test_a_command_that_cannot_be_converted_is_refused(command: object, version: int) -> None:
    machine = machine_of(NewTill, active=NewTill)
    with pytest.raises(Refused, match="another version"):
        apply(machine, command, version)


def test_a_timer_is_converted_once_even_after_a_snapshot() -> None:
    machine = machine_of(NewTill, active=Till)
    apply(machine, Till.promise(), 1)
    switch(machine)
    machine.restore(machine.snapshot())
    machine.apply(encode_timer_entry(), 100)
    assert machine.state == NewTill(300)


# --- proposals of a program that is ahead of its cluster -----------------------------------------


def proposals_of(answers: list[Any], *commands: object) -> Proposals:
    proposals = Proposals(
        Config(), "me", first=1, converter=StateMachine(NewTill()).programs.own.converter
    )
    proposals.leader = "a"
    for command in commands:
        proposals.add(encode(command), 0.0, 5.0, answers.append)
    return proposals


def test_only_commands_that_mean_the_same_go_ahead_of_the_switch() -> None:
    proposals = proposals_of([], NewTill.pay(5), NewTill.tip(), NewTill.double())
    early = proposals.take(0.0, 0)
    proposals.on_release(2)
    assert proposals.retry_all(1.0) == [early]
    batches = map(decode_session_commands, [early.data, proposals.take(1.0, 0).data])
    assert [(batch.version, batch.commands) for batch in batches] == [
        (1, (encode(Till.double()),)),
        (2, (encode(NewTill.pay(5)), encode(NewTill.tip()))),
    ]


def test_a_command_that_has_stopped_waiting_for_the_switch_is_never_proposed() -> None:
    answers: list[Any] = []
    proposals = proposals_of(answers, NewTill.tip())
    both = [encode(NewTill.double()), encode(NewTill.tip())]
    proposals.forget(*proposals.add_many(both, 0.0, 9.0, answers.append))
    proposals.due(proposals.deadline)
    proposals.on_release(2)
    assert ([*map(type, answers)], proposals.waiting) == ([NoLeader], [])
    assert "not applied: it needs release 2" in str(answers[0])


def test_a_command_that_waits_for_the_switch_fails_when_its_member_stops() -> None:
    answers: list[Any] = []
    proposals_of(answers, NewTill.tip()).fail_all(Stopped)
    assert [*map(type, answers)] == [Stopped]


# --- queued commands -----------------------------------------------------------------------------


def queue_of(program: type, *commands: object) -> QueueRig:
    rig = QueueRig()
    rig.machine = machine_of(program, active=Till)
    rig.restart()
    for command in commands:
        rig.queue.add(command, None)
    return rig


def test_a_pending_change_is_shown_and_applied_in_its_new_form_after_any_restarts() -> None:
    rig = queue_of(Till, Till.pay(2), Till.rob())
    rig.machine = machine_of(NewTill, active=NewTill)
    rig.restart()
    (batch,) = rig.restart()
    paid, robbed = rig.queue.commands.values()
    rig.apply(batch)
    assert (paid.command, rig.machine.state) == (NewTill.pay(200), NewTill(200))
    assert (robbed.is_obsolete, type(robbed.error)) == (True, Refused)


def test_queued_commands_keep_their_order_while_one_waits_for_the_switch() -> None:
    rig = queue_of(NewTill, NewTill.double(), NewTill.pay(5), NewTill.double())
    assert rig.apply(*rig.restart()) == []
    switch(rig.machine)
    rig.apply(*rig.queue.take(0.0, rig.raft))
    assert rig.machine.state == NewTill(10)


def test_a_command_of_a_later_version_waits_while_the_program_is_rolled_back() -> None:
    rig = queue_of(NewTill, NewTill.pay(5))
    rig.machine = machine_of(Till, active=Till)
    assert rig.restart() == []
    assert rig.queue.newer_commands == 1
    rig.machine = machine_of(NewTill, active=NewTill)
    rig.apply(*rig.restart())
    assert rig.machine.state == NewTill(5)
    assert rig.queue.newer_commands == 0
