"""The entry that sets the time back, its messages, and the version in a greeting."""

from tests.compatibility.kept import kept
from tests.keyvalue import KeyValue
from wraft.core._state_machine import StateMachine, encode_timer_entry
from wraft.core._wire.codec import decode_any_message
from wraft.core._wire.messages import Greeting, TimeReply, TimeRequest

SAMPLE = kept("time-set-back.json")


def test_only_that_entry_sets_the_time_back():
    machine = StateMachine(KeyValue())
    for time in 2000.0, 1000.0:
        machine.apply(encode_timer_entry(), time)
    assert machine.timeline.now == 2000.0
    machine.apply(bytes.fromhex(SAMPLE["entry"]), 1000.0)
    assert machine.timeline.now == 1000.0


def test_the_messages_are_read():
    assert [decode_any_message(bytes.fromhex(data)) for data in SAMPLE["messages"]] == [
        Greeting(3, 7, 11, asks_time=True, is_full=True, version=1),
        TimeRequest(5, "ann"),
        TimeReply(5, "no"),
    ]
