"""A running member as its clients and its peers see it."""

import pytest
from msgspec.structs import replace

from tests.keyvalue import KeyValue
from tests.unit.core.rig import Rig, alone, command
from tests.unit.core.support import append, entry, lowered
from wraft.core._commands.outcomes import Outcome
from wraft.core._driver import inbound
from wraft.core._state_machine.sessions import (
    SESSION_OVERHEAD,
    SessionCommands,
    decode_session_commands,
    encode_session_commands,
)
from wraft.core._wire.messages import (
    APPLIED,
    Acknowledged,
    AppendEntries,
    Forward,
    ForwardedProposal,
    ForwardReply,
    ReadIndex,
    ReadIndexReply,
)
from wraft.core._wire.records import Incarnation, Step, decode_record
from wraft.core.errors import (
    Overloaded,
    RaftError,
    Stopped,
    Superseded,
    TooLarge,
)


def read(rig: Rig, timeout: float = 5.0) -> list[object]:
    """Start a read. The list gets the items of the state, or the error."""
    answers: list[object] = []

    def done(error: RaftError | None) -> None:
        answers.append(dict(rig.state.items) if error is None else error)

    rig.driver.read(timeout, done)
    return answers


# --- proposals ----------------------------------------------------------------------------------


def test_the_only_member_applies_a_proposal_before_submit_returns() -> None:
    rig = alone()
    assert rig.submit("k", "v") == [Outcome(APPLIED, b"\xc0")]
    assert rig.state.items == {"k": "v"}


def test_proposals_beside_a_pending_one_share_a_step() -> None:
    rig = Rig("abc").lead()
    rig.accept("c")
    rig.submit()
    rig.to("b")
    pumped, stored = rig.pumped, len(rig.stored)
    for _ in range(3):
        rig.submit()
    assert (rig.driver.deadline, rig.pumped, len(rig.stored)) == (rig.now, pumped + 1, stored)
    rig.driver.tick()
    (message,) = rig.to("b")
    assert isinstance(message, AppendEntries)
    (shared,) = message.entries
    assert len(decode_session_commands(shared.data).commands) == 3
    assert len(rig.stored) == stored + 1


@lowered(MAX_PROPOSAL_BYTES=100)
def test_a_proposal_can_be_too_large() -> None:
    rig = Rig("abc")
    rig.driver.submit(bytes(100 - SESSION_OVERHEAD), 1.0, lambda _: None)
    with pytest.raises(TooLarge, match="has 101 bytes"):
        rig.driver.submit(bytes(101 - SESSION_OVERHEAD), 1.0, lambda _: None)


@lowered(MAX_PENDING=3)
def test_with_a_full_inbox_messages_are_dropped_and_proposals_refused() -> None:
    rig = Rig("abc").follow()

    def flood() -> None:
        rig.on_send = lambda: None
        for _ in range(5):
            rig.deliver("b", append(1, 1, 1))
        with pytest.raises(Overloaded, match="too many inputs"):
            rig.submit()

    rig.on_send = flood
    rig.deliver("b", append(1, 1, 1))
    assert rig.driver.peers.dropped.count == 2


# --- reads --------------------------------------------------------------------------------------


def test_a_follower_answers_a_read_after_it_has_applied_the_read_index() -> None:
    rig = Rig("abc").follow()
    answers = read(rig)
    (message,) = rig.to("b")
    assert isinstance(message, ReadIndex)
    assert message.request > 2**20, "a random number, unlike those of earlier incarnations"
    rig.deliver("b", ReadIndexReply(message.request, 2))
    assert answers == []
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (entry(2, 1, command("c", 1, "k")),)))
    assert answers == [{"k": "v"}]


# --- a member that has stopped ------------------------------------------------------------------


def test_a_stopped_member_takes_no_requests() -> None:
    rig = Rig("abc")
    rig.driver.require_running()
    rig.driver.halt(Stopped("over"))
    rig.deliver("b", append(9, 1, 1))
    assert rig.raft.term == 1
    with pytest.raises(Stopped, match="cannot propose: over"):
        rig.submit()
    with pytest.raises(Stopped, match="cannot read: over"):
        read(rig)


# --- peers --------------------------------------------------------------------------------------


def test_an_unreadable_message_is_dropped() -> None:
    rig = Rig("abc").follow()
    pumped = rig.pumped
    inbound.deliver(rig.driver, "b", b"\x02\x01\x90rubbish")
    assert (rig.driver.peers.dropped.count, rig.pumped) == (1, pumped)


def test_a_peer_gets_the_result_of_its_proposal_also_if_it_was_applied_before() -> None:
    rig = Rig("abc").lead()
    forward = Forward((ForwardedProposal(70, command("c", 70, "theirs")),))
    rig.deliver("c", forward)
    rig.accept("b")
    last = rig.raft.log.last_index
    first = [message for message in rig.to("c") if isinstance(message, ForwardReply)]
    rig.deliver("c", forward)
    second = [message for message in rig.to("c") if isinstance(message, ForwardReply)]
    assert first[0].answers == second[0].answers
    assert first[0].answers[0].status == APPLIED
    assert rig.raft.log.last_index == last


def test_a_proposal_that_no_member_could_apply_is_dropped() -> None:
    rig = Rig("abc").lead()
    last = rig.raft.log.last_index
    good = ForwardedProposal(71, command("c", 71, "good"))
    rig.deliver("c", Forward((ForwardedProposal(70, b"rubbish"), good)))
    assert [item.data for item in rig.raft.log.slice(last + 1, last + 9)] == [good.data]
    assert rig.driver.peers.dropped.count == 1


# --- incarnations -------------------------------------------------------------------------------


def test_a_superseded_member_assumes_that_the_other_copy_has_proposed_its_queue() -> None:
    rig = Rig("abc")
    copied, own = (rig.queue.add(KeyValue.put("key", value), None) for value in "12")
    copied.record = replace(copied.record, client="an earlier start")
    rig.driver.on_superseded()
    assert (copied.record.proposed_at, own.record.proposed_at) == (0, None)


def test_a_superseded_member_halts_even_if_it_cannot_record_it() -> None:
    rig = Rig("abc").lead()
    rig.refusal = OSError("the disk is full")
    rig.driver.on_superseded()
    assert "another copy" in str(rig.driver.error)


def test_a_member_that_its_leader_finds_to_be_a_clone_records_it_and_halts() -> None:
    rig = Rig("abc").follow()
    rig.deliver("b", Acknowledged(rig.raft.term, 9, 1))
    record = decode_record(rig.stored[-1])
    assert isinstance(record, Step)
    assert record.incarnation == Incarnation(0, False, 1, superseded=True)
    assert rig.driver.error == str(Superseded())


# --- Committed commands are applied, and their results sent to those who proposed them -----------


def replies(rig: Rig) -> list[ForwardReply]:
    return [message for message in rig.to("c") if isinstance(message, ForwardReply)]


def test_the_leader_answers_each_command_of_a_peers_batch() -> None:
    rig = Rig("abc").lead()
    commands = tuple(rig.machine.codec.encode_command(KeyValue.put(key, "v")) for key in ("k", "l"))
    data = encode_session_commands(SessionCommands("c", 70, 70, commands))
    rig.deliver("c", Forward((ForwardedProposal(70, data),)))
    rig.accept("b")
    (reply,) = replies(rig)
    assert [(answer.request, answer.status) for answer in reply.answers] == [
        (70, APPLIED),
        (71, APPLIED),
    ]


def test_an_expired_command_is_not_answered() -> None:
    """Its proposer learns from its own log that the command was not applied."""
    rig = Rig("abc", max_clients=1).lead()
    for client in "pq":
        proposal = ForwardedProposal(1, command(client, 1, "k", proposed_at=9))
        rig.deliver("c", Forward((proposal,)))
        rig.accept()
    rig.sent.clear()
    rig.deliver("c", Forward((ForwardedProposal(1, command("p", 1, "k")),)))
    rig.accept()
    assert rig.raft.applied_index == rig.raft.log.last_index
    assert replies(rig) == []
