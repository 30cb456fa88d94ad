"""The pump makes steps of the algorithm, and carries out what they return."""

import logging
from functools import wraps
from math import inf

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.rig import Rig, alone, command
from tests.unit.core.support import append, leadership_of
from wraft.core import OutcomeUnknown, Role
from wraft.core._commands.outcomes import Outcome
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import PeersChanged
from wraft.core._driver import control
from wraft.core._driver.peers.peers import NeededPeers
from wraft.core._driver.requests.proposals import MAX_SMALL_BATCHES
from wraft.core._types import COMMAND, Entry
from wraft.core._wire.messages import (
    APPLIED,
    AppendEntries,
    AppendReply,
    Forward,
    ForwardedChange,
    ForwardedProposal,
    ForwardReply,
    MembersChange,
    ReadIndex,
    Removal,
)
from wraft.core.errors import Stopped, StorageFailed

# --- steps --------------------------------------------------------------------------------------


def test_a_transport_learns_which_peers_are_needed_when_that_changes() -> None:
    rig = Rig(configuration=Configuration.of("bcd", "aefghijk"))
    needed = rig.needed_peers
    voters = frozenset("bcd")
    assert needed == [NeededPeers(voters, accept_others=True)]
    for leader, term in (("b", 1), ("b", 1), ("c", 2)):
        rig.deliver(leader, AppendEntries(term, 1, 1, 1, ()))
    assert needed == [needed[0], NeededPeers(voters, accept_others=False)]


def test_inputs_that_arrive_during_a_step_belong_to_the_next_one() -> None:
    rig = Rig("abc").follow()

    def once() -> None:
        rig.on_send = lambda: None
        for index in (2, 3, 4):
            rig.deliver("b", append(1, index, 1, [1]))
        assert len(rig.stored) == 1

    rig.on_send = once
    rig.deliver("b", append(1, 1, 1, [1]))
    assert len(rig.stored) == 2
    assert rig.to("b") == [AppendReply(1, True, 2), AppendReply(1, True, 5)]


def test_few_proposals_beside_many_wait_for_the_next_results() -> None:
    rig = Rig("abc").lead()
    rig.accept("c")
    for _ in range(1 + MAX_SMALL_BATCHES):
        rig.submit()
    rig.driver.tick()
    stored = len(rig.stored)
    late = rig.submit()
    rig.driver.tick()
    assert len(rig.stored) == stored
    rig.accept("b")
    assert (len(rig.stored), len(rig.proposals)) == (stored + 1, 1)
    rig.accept("b")
    assert late == [Outcome(APPLIED, b"\xa1v")]


def test_clients_that_always_propose_again_do_not_keep_the_pump_running() -> None:
    rig = alone()
    answers: list[object] = []

    def repeat(answer: object) -> None:
        answers.append(answer)
        rig.driver.submit(rig.machine.codec.encode_command(KeyValue.put("k", "v")), 5.0, repeat)

    repeat(None)
    count = len(answers)
    assert rig.driver.deadline == rig.now, "the next run is due immediately"
    rig.driver.tick()
    assert len(answers) > count > 1


def test_entries_that_were_not_sent_are_sent_again() -> None:
    rig = Rig("abc").lead()
    rig.accept("c")
    rig.unreachable = {"b"}
    rig.submit()
    assert leadership_of(rig.raft).progress["b"].inflight_messages == 0
    rig.unreachable.clear()
    rig.wait(rig.config.heartbeat_interval)
    resent = [m for m in rig.to("b") if isinstance(m, AppendEntries) and m.entries]
    assert [item.index for item in resent[0].entries] == [3]


# --- writes -------------------------------------------------------------------------------------


def test_a_refused_write_halts_the_member_and_its_step_has_no_other_effect() -> None:
    rig = Rig("abc").lead()
    rig.deliver("c", Forward((ForwardedProposal(70, command("c", 70, "theirs")),)))
    mine = rig.submit()
    rig.sent.clear()
    rig.refusal = OSError("the disk is full")
    term, last = rig.raft.term, rig.raft.log.last_index

    def once() -> None:
        rig.on_send = lambda: None
        rig.deliver("b", AppendReply(term, True, last))
        rig.deliver("b", Forward((ForwardedProposal(80, command("b", 80, "more")),)))

    rig.on_send = once
    rig.wait(rig.config.heartbeat_interval)
    assert rig.driver.error == "the storage refused a write: the disk is full"
    assert rig.driver.error_type == "StorageFailed"
    assert rig.driver.deadline == inf
    assert not [message for _, message in rig.sent if isinstance(message, ForwardReply)]
    assert rig.state.items == {}
    assert [type(error) for error in mine] == [OutcomeUnknown]


def test_after_a_refused_write_later_ones_do_not_count() -> None:
    rig = Rig("abc").follow()
    rig.slow = True
    rig.deliver("b", append(1, 1, 1, [1]))
    rig.deliver("b", append(1, 2, 1, [1]))
    first, second = rig.waiting
    first(OSError("no"))
    second(None)
    assert rig.sent == []


# --- requests -----------------------------------------------------------------------------------


def test_a_new_leader_gets_all_pending_requests() -> None:
    rig = Rig("abc").follow()
    answers = rig.submit()
    rig.driver.read(9.0, answers.append)
    control.change_members(rig.driver, MembersChange(add=("d",)), 0, 9.0, answers.append)
    rig.sent.clear()
    rig.deliver("c", append(2, 1, 1))
    assert {type(message) for message in rig.to("c")} == {
        AppendReply,
        Forward,
        ReadIndex,
        ForwardedChange,
    }
    rig.deliver("c", append(2, 1, 1))
    assert [type(message) for message in rig.to("c")] == [AppendReply]
    assert answers == []


def test_a_read_sees_what_its_step_commits() -> None:
    rig = Rig("abc").lead()
    states: list[dict[str, str]] = []
    rig.submit("k", "1")
    rig.driver.read(5.0, lambda _: states.append(dict(rig.state.items)))
    last, reads = rig.raft.log.last_index, leadership_of(rig.raft).read_round
    rig.deliver("b", AppendReply(rig.raft.term, True, last, read_round=reads))
    assert states == [{"k": "1"}]


# --- the end ------------------------------------------------------------------------------------


def test_a_halted_member_does_nothing() -> None:
    rig = Rig("abc").lead()
    answers = rig.submit(), rig.submit()
    rig.sent.clear()
    rig.driver.halt(Stopped("over"))
    pumped = rig.pumped
    rig.deliver("b", append(9, 1, 1))
    rig.driver.put(PeersChanged(frozenset("b")))
    rig.driver.tick()
    rig.driver.halt(StorageFailed("again"))
    assert (rig.driver.error, rig.driver.deadline) == ("over", inf)
    assert (rig.raft.term, rig.sent, rig.pumped) == (2, [], pumped)
    (first,), (second,) = answers
    assert isinstance(first, OutcomeUnknown)
    assert first is not second


def test_a_removed_member_halts() -> None:
    rig = Rig("abc").follow()
    answers = rig.submit()
    rig.deliver("b", Removal(1))
    assert "was removed from the cluster" in str(rig.driver.error)
    assert [type(error) for error in answers] == [OutcomeUnknown]


def test_a_broken_invariant_halts_the_member(caplog: pytest.LogCaptureFixture) -> None:
    rig = Rig("abc").follow()
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (Entry(2, 1, COMMAND, command("c", 1, "k")),)))
    answers = rig.submit()
    with caplog.at_level(logging.ERROR, "wraft.core"):
        rig.deliver("c", append(2, 1, 1, [2]))
    assert "entry 2 would be truncated" in str(rig.driver.error)
    assert [type(error) for error in answers] == [OutcomeUnknown]
    assert "member a stops" in caplog.text


def test_a_bug_halts_the_member(monkeypatch: pytest.MonkeyPatch) -> None:
    rig = Rig("abc").follow()

    def fail(_now: float, _inputs: object, _time: int) -> object:
        raise ZeroDivisionError("unexpected")

    monkeypatch.setattr(rig.raft, "step", fail)
    rig.driver.tick()
    assert rig.driver.error == "a bug in this program: ZeroDivisionError: unexpected"


def test_ctrl_c_in_the_middle_of_a_command_halts_the_member(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Otherwise it would continue with the next entry, and differ from the others."""

    def interrupt(*_arguments: object, **_keywords: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(KeyValue.put, "function", wraps(vars(KeyValue)["put"].function)(interrupt))
    rig = Rig("abc").follow()
    with pytest.raises(KeyboardInterrupt):
        rig.deliver("b", AppendEntries(1, 1, 1, 2, (Entry(2, 1, COMMAND, command("c", 1, "k")),)))
    assert rig.driver.error == "KeyboardInterrupt interrupted this member: start it again"


def test_a_callback_can_halt_the_member() -> None:
    rig = Rig("abc").lead()
    rig.deliver("c", Forward((ForwardedProposal(70, command("c", 70, "theirs")),)))
    data = rig.machine.codec.encode_command(KeyValue.put("k", "v"))
    rig.driver.submit(data, 9.0, lambda _: rig.driver.halt(Stopped("over")))
    rig.driver.tick()
    rig.to("c")
    rig.accept("b")
    assert (rig.driver.error, rig.to("c")) == ("over", [])


def test_after_a_callback_has_halted_the_member_there_is_no_step() -> None:
    rig = Rig("abc")
    rig.driver.tick()
    rig.driver.submit(command("me", 1, "k"), 1.0, lambda _: rig.driver.halt(Stopped("over")))
    rig.now = rig.raft.election_deadline + 1.0
    rig.driver.tick()
    assert (rig.sent, rig.raft.role, rig.driver.deadline) == ([], Role.FOLLOWER, inf)
