"""Observers are called after the pump has run, if something has changed for them."""

from tests.keyvalue import KeyValue
from tests.unit.core.rig import Rig, alone
from wraft.core._observability.notifications import Notifications
from wraft.core._wire.messages import AppendReply
from wraft.core._wire.records import Incarnation
from wraft.core.errors import Stopped
from wraft.core.events import Event, Halted, MemberRecovered, MemberRecovering
from wraft.core.status import Status


def test_commands_are_reported_one_by_one_and_the_state_once() -> None:
    rig = alone()
    observers = Notifications(rig.machine.observers)
    commands: list[object] = []
    states: list[dict[str, str]] = []
    observers.observe_applied(lambda command, _result: commands.append(command))
    observers.observe_state(lambda: states.append(dict(rig.state.items)))
    rig.submit("k", "1")
    rig.submit("l", "2")
    for _ in range(2):
        observers.notify(rig.driver)
    assert commands == [KeyValue.put("k", "1"), KeyValue.put("l", "2")]
    assert states == [{"k": "1", "l": "2"}]


def test_the_status_is_reported_when_it_has_changed() -> None:
    rig = alone()
    observers = Notifications(rig.machine.observers)
    reported: list[Status] = []
    observers.observe_status(reported.append)
    observers.notify(rig.driver)
    rig.submit()
    observers.notify(rig.driver)
    rig.driver.peers.dropped.count += 1
    observers.notify(rig.driver)
    assert len(reported) == 1, "a new command and a dropped message change nothing important"
    rig.driver.halt(Stopped("over"))
    observers.notify(rig.driver)
    assert [status.error for status in reported] == [None, "over"]


def test_events_are_reported_from_the_start_or_from_the_first_observer_on() -> None:
    rig = Rig("abc", incarnation=Incarnation(1, recovering=True))
    observers = Notifications(rig.machine.observers)
    first: list[Event] = []
    second: list[Event] = []
    remove = observers.observe_events(first.append)
    observers.start(rig.driver)
    observers.notify(rig.driver)
    remove()
    rig.follow()
    observers.observe_events(second.append)
    rig.driver.halt(Stopped("over"))
    observers.notify(rig.driver)
    assert first == [MemberRecovering("a")]
    assert second == [MemberRecovering("a"), Halted("over")]


def test_the_end_of_a_condition_is_an_event_as_well() -> None:
    rig = Rig("abc").lead()
    observers = Notifications(rig.machine.observers)
    events: list[Event] = []
    observers.start(rig.driver)
    observers.observe_events(events.append)
    rig.on_pumped = lambda: observers.notify(rig.driver)
    for recovering in (True, True, False, False):
        rig.deliver("b", AppendReply(rig.raft.term, True, 0, recovering=recovering))
    assert events == [MemberRecovering("b"), MemberRecovered("b")]
