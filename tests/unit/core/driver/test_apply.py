"""Committed commands are applied, and their results sent to those who proposed them."""

from tests.unit.core.rig import Rig, command
from tests.unit.core.support import entry
from wraft.core.state_machine.keyvalue import Put
from wraft.core.state_machine.sessions import SessionCommands, encode_session_commands
from wraft.core.types import NOOP, Entry
from wraft.core.wire.messages import (
    APPLIED,
    AppendEntries,
    AppendReply,
    Forward,
    ForwardedProposal,
    ForwardReply,
)


def replies(rig: Rig) -> list[ForwardReply]:
    return [message for message in rig.to("c") if isinstance(message, ForwardReply)]


def test_the_leader_answers_each_command_of_a_peers_batch() -> None:
    rig = Rig("abc").lead()
    commands = tuple(rig.machine.encode_command(Put(key, "v")) for key in ("k", "l"))
    data = encode_session_commands(SessionCommands("c", 70, 70, commands))
    rig.deliver("c", Forward((ForwardedProposal(70, data),)))
    rig.accept("b")
    (reply,) = replies(rig)
    assert [(answer.request, answer.status) for answer in reply.answers] == [
        (70, APPLIED),
        (71, APPLIED),
    ]


def test_other_members_commands_are_applied_without_an_answer() -> None:
    rig = Rig("abc").follow()
    entries = (Entry(2, 1, NOOP, b""), entry(3, 1, command("c", 1, "k")))
    rig.deliver("b", AppendEntries(1, 1, 1, 3, entries))
    assert rig.state.items == {"k": "v"}
    assert [type(message) for message in rig.to("b")] == [AppendReply]
    assert rig.to("c") == []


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
