"""Queued commands are applied in order, each once, also over restarts."""

from math import inf
from typing import Annotated

import pytest
from msgspec import Meta, Struct

from tests.keyvalue import KeyValue
from tests.unit.core.driver.queue_rig import QueueRig, Text, Texts
from tests.unit.core.rig import Rig
from tests.unit.core.support import entry, lowered
from wraft.core import Context
from wraft.core._consensus.effects import Proposed
from wraft.core._driver.health import Blocked
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._types import NOOP, Entry
from wraft.core._wire.messages import (
    AppendEntries,
    Forward,
    Removal,
)
from wraft.core.errors import (
    CommandFailed,
    OutcomeUnknown,
    Overloaded,
    Refused,
    StorageFailed,
    TooLarge,
)


def test_later_commands_wait_and_then_share_a_batch() -> None:
    rig = QueueRig()
    first = rig.propose("a")
    rig.add("b", "c")
    assert rig.queue.take(0.0, rig.raft) == []
    (second,) = rig.apply(first)
    assert rig.apply(first) == []  # Another attempt does not end the second batch.
    rig.apply(second)
    assert rig.texts == ["a", "b", "c"]


def test_a_thawed_incarnation_deletes_no_command_of_a_later_one() -> None:
    rig = QueueRig()
    frozen, proposed = rig.queue, rig.propose("a")
    rig.restart()
    _, first, outcomes = rig.machine.apply(proposed.data)
    rig.queue.on_applied(first, outcomes, proposed.data)
    rig.restart()
    rig.add("b")
    frozen.on_applied(first, outcomes, proposed.data)
    assert len(rig.storage) == 1
    rig.apply(*rig.restart())
    assert rig.texts == ["a", "b"]


@lowered(MAX_PROPOSAL_BYTES=1000)
def test_no_batch_is_larger_than_the_leader_accepts() -> None:
    rig = QueueRig()
    texts = [f"{number:020}" for number in range(100)]
    batches = [rig.propose(*texts)]
    while batches:
        assert len(batches[0].data) <= 1000
        batches = rig.apply(batches[0])
    assert rig.texts == texts


def test_nothing_is_proposed_before_an_entry_of_the_leaders_term_is_applied() -> None:
    member = Rig("abc")
    member.raft.leader = "b"
    rig = QueueRig()
    rig.add("a")
    member.raft.term = 2
    assert rig.queue.take(0.0, member.raft) == []
    member.raft.leader = None
    assert rig.queue.retry(0.0, member.raft) == []
    assert rig.queue.deadline == inf


def test_a_batch_is_repeated_until_it_is_applied_but_not_without_a_leader() -> None:
    rig = QueueRig()
    proposed = rig.propose("a")
    now = rig.queue.deadline
    assert now == rig.config.retry_interval
    assert rig.queue.retry(now, rig.raft) == [proposed]
    assert rig.queue.deadline == 2 * now
    assert rig.queue.retry(now, Rig("abc").raft) == []
    assert rig.queue.deadline == inf
    rig.apply(proposed)
    rig.apply(proposed)
    assert rig.texts == ["a"]


# --- restarts -----------------------------------------------------------------------------------


def test_a_restart_repeats_the_batch_in_flight_and_then_sends_the_others() -> None:
    rig = QueueRig()
    before = rig.propose("a", "b")
    rig.add("c")
    (repeated,) = rig.restart()
    assert repeated == before
    rig.machine.apply(before.data)  # Both attempts reach the log.
    (following,) = rig.apply(repeated)
    rig.add("d")
    (newest,) = rig.apply(following)
    rig.apply(newest)
    assert rig.texts == ["a", "b", "c", "d"]
    assert rig.results == [1, 2, 3, 4]


def test_after_its_session_expired_nobody_knows_whether_a_command_was_applied() -> None:
    rig = QueueRig(max_clients=1)
    rig.propose("a")
    rig.add("b")  # It was never proposed, so it cannot expire.
    rig.expire_sessions()
    (proposed,) = rig.restart()
    assert [str(error) for error in rig.results] == [
        "the session has expired: the command may have been applied"
    ]
    rig.apply(proposed)
    assert rig.texts[-1] == "b"
    rig.restart()
    (item,) = rig.queue.commands.values()
    assert item.command == Text("a")
    assert str(item.error) == str(rig.results[0])


def test_a_member_that_has_seen_the_whole_log_proposes_an_expired_command_again() -> None:
    rig = QueueRig(max_clients=1)
    expired = rig.propose("a")
    rig.expire_sessions()
    (again,) = rig.apply(expired)
    assert rig.apply(expired) == [], "the first attempt was twice in the log"
    rig.apply(again)
    rig.apply(expired)
    assert rig.texts.count("a") == 1


@pytest.mark.parametrize("expires", [False, True])
def test_a_command_of_a_clone_is_not_applied_again(*, expires: bool) -> None:
    rig = QueueRig(max_clients=1)
    rig.add("a")
    copy = dict(rig.storage)
    rig.apply(rig.propose())
    if expires:
        rig.expire_sessions()
    rig.storage.update(copy)
    rig.raft.leader, leader = None, rig.raft.leader
    rig.restart()
    rig.queue.on_superseded()
    rig.raft.leader = leader
    assert rig.restart() == []
    assert isinstance(rig.results[-1], OutcomeUnknown) is expires


def test_a_snapshot_can_contain_the_batch_in_flight() -> None:
    rig = QueueRig()
    rig.machine.apply(rig.propose("a").data)
    rig.add("b")
    rig.queue.on_snapshot_installed()
    assert rig.results == [1]
    rig.apply(rig.propose())
    assert rig.texts == ["a", "b"]


def test_a_replayed_command_ends_without_a_leader() -> None:
    rig = QueueRig()
    before = rig.propose("bad", "a")
    rig.add("b")
    rig.raft.leader = None
    rig.restart()
    rig.apply(before)
    pending = [item.command for item in rig.queue.commands.values() if item.error is None]
    assert (rig.texts, pending) == (["a"], [Text("b")])


def test_a_lost_removal_repeats_nothing() -> None:
    rig = QueueRig()
    rig.add("a")
    stored = dict(rig.storage)
    rig.apply(rig.propose())
    rig.apply(rig.propose("b"))
    rig.storage.update(stored)
    assert rig.restart() == []
    assert isinstance(rig.results[-1], OutcomeUnknown), "it has not failed"
    assert not rig.storage


# --- refused commands ---------------------------------------------------------------------------


def test_a_refused_command_stays_until_it_is_discarded_and_others_continue() -> None:
    rig = QueueRig()
    rig.apply(rig.propose("bad", "a"))
    assert rig.texts == ["a"]
    assert rig.restart() == []
    (item,) = rig.queue.commands.values()
    assert isinstance(item.error, CommandFailed)
    rig.apply(rig.propose("b"))
    rig.queue.discard(item)
    rig.queue.discard(item)
    assert not rig.storage


def test_a_command_that_waits_cannot_be_discarded() -> None:
    rig = QueueRig()
    (item,) = rig.add("a")
    rig.queue.discard(item)
    assert list(rig.queue.commands.values()) == [item]


def test_an_exception_of_a_callback_is_logged(caplog: pytest.LogCaptureFixture) -> None:
    rig = QueueRig()
    (item,) = rig.add("a")
    item.done = "no function"  # type: ignore[assignment]  # any error of a callback
    rig.add("b")[0].done = None
    rig.apply(rig.propose())
    assert "a callback of a queued command failed" in caplog.text
    assert rig.texts == ["a", "b"]


# --- limits and storages ------------------------------------------------------------------------


@lowered(MAX_PENDING=1, MAX_PROPOSAL_BYTES=1000)
def test_the_queue_is_limited() -> None:
    rig = QueueRig()
    with pytest.raises(TooLarge):
        rig.add("a" * 1000)
    rig.add("a")
    with pytest.raises(Overloaded):
        rig.add("b")
    assert len(rig.storage) == 1


def test_a_full_storage_refuses_commands() -> None:
    rig = QueueRig()
    rig.storage.full = True
    with pytest.raises(StorageFailed, match="no space"):
        rig.add("a")
    assert not rig.queue.commands


def test_a_command_is_not_proposed_before_the_time_is_stored() -> None:
    rig = QueueRig()
    rig.add("a")
    rig.storage.full = True
    assert rig.queue.take(0.0, rig.raft) == []
    rig.storage.full = False
    (proposed,) = rig.queue.retry(rig.queue.deadline, rig.raft)
    rig.storage.full = True
    rig.apply(proposed)
    rig.storage.full = False
    assert rig.restart() == []
    assert rig.texts == ["a"]


def test_a_record_of_a_newer_program_stays_for_it() -> None:
    rig = QueueRig()
    rig.storage[7] = b"\xc1"
    rig.restart()
    (added,) = rig.add("a")
    assert sorted(rig.storage) == [7, added.key]
    assert len(rig.queue.commands) == 1


# --- updates ------------------------------------------------------------------------------------


class Short(Struct, frozen=True):
    text: Annotated[str, Meta(max_length=1)]


class ShortTexts(Texts):
    """The next version cannot decode longer texts."""

    def apply(self, command: Short, context: Context) -> int:  # type: ignore[override]
        return super().apply(Text(command.text), context)


def update(rig: QueueRig, state: Texts) -> list[Proposed]:
    snapshot, rig.machine = rig.machine.snapshot(), StateMachine(state)
    rig.machine.restore(snapshot)
    return rig.restart()


def test_a_command_that_the_new_program_cannot_decode_is_refused_and_others_continue() -> None:
    rig = QueueRig()
    rig.add("a", "long", "b")
    batches = update(rig, ShortTexts())
    while batches:
        batches = rig.apply(*batches)
    assert rig.texts == ["a", "b"]
    (item,) = rig.queue.commands.values()
    assert (item.is_obsolete, item.command, type(item.error)) == (True, {"text": "long"}, Refused)


def test_such_a_command_is_not_refused_if_it_was_applied_before() -> None:
    rig = QueueRig()
    rig.machine.apply(rig.propose("long").data)
    assert update(rig, ShortTexts()) == []
    assert (rig.texts, rig.queue.commands, rig.storage) == (["long"], {}, {})


def test_a_member_that_cannot_apply_the_log_neither_proposes_nor_refuses() -> None:
    rig = QueueRig()
    rig.add("long", "a")
    rig.machine = StateMachine(ShortTexts())
    rig.trust.on_blocked(Blocked("it is out of date"))
    assert (rig.restart(), rig.results) == ([], [])


# --- The pump repeats the batch of the durable queue, and continues with the next one ------------


def test_a_follower_repeats_a_batch_until_it_is_applied() -> None:
    rig = Rig("abc")
    rig.queue.add(KeyValue.put("k", "v"), None)
    rig.follow()
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (Entry(2, 1, NOOP, b""),)))
    rig.queue.add(KeyValue.put("l", "v"), None)
    (batch,) = [message for message in rig.to("b") if isinstance(message, Forward)]
    rig.now = rig.queue.deadline
    rig.driver.tick()
    assert batch in rig.to("b")
    rig.follow_in_next_term("c")
    assert batch in rig.to("c")
    rig.deliver("c", AppendEntries(2, 2, 1, 3, (entry(3, 2, batch.proposals[0].data),)))
    assert rig.state.items == {"k": "v"}
    assert any(isinstance(message, Forward) for message in rig.to("c"))


def test_a_removed_member_has_no_deadline_for_what_waits() -> None:
    rig = Rig("abc")
    rig.queue.add(KeyValue.put("k", "v"), None)
    rig.follow()
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (Entry(2, 1, NOOP, b""),)))
    assert rig.queue.deadline < inf
    rig.deliver("b", Removal(3))
    assert rig.driver.error is not None
    assert rig.driver.deadline == inf
