"""A member tells the clients that are connected to it what becomes of their batches."""

from unittest.mock import patch

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.driver.client_rig import Client
from tests.unit.core.rig import Rig, alone, command
from tests.unit.core.support import append, entry, lowered
from wraft.core._commands.outcomes import Outcome
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import PeersChanged, Proposed
from wraft.core._consensus.log import Snapshot, prepare_snapshot
from wraft.core._driver import inbound, stopping
from wraft.core._driver.inbound import _MAX_SHARED_BATCHES, _MAX_SHARED_BYTES
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.messages import (
    APPLIED,
    FAILED,
    NOT_LEADER,
    OVERLOADED,
    UNKNOWN,
    Answer,
    AppendEntries,
    Forward,
    ForwardReply,
    InstallSnapshot,
)
from wraft.core.errors import OutcomeUnknown, Overloaded, Stopped

DONE = Outcome(APPLIED, b"\xc0")


def test_a_follower_passes_on_the_answers_of_the_leader() -> None:
    """It applies the commands itself only when it learns that they are committed."""
    rig = Rig("abc").follow()
    client = Client("client", rig)
    first, second = client.put("k"), client.put("l")
    rig.wait(0)
    assert [type(message) for message in rig.to("b")] == [Forward, Forward]
    rig.deliver("b", ForwardReply(1, 0, (Answer(first.request, APPLIED, b"\xc0"),)))
    assert client.results == [DONE]
    rig.deliver("b", AppendEntries(1, 1, 1, 3, (entry(2, 1, first.data), entry(3, 1, second.data))))
    assert client.results == [DONE, DONE]


def test_the_answers_for_a_batch_arrive_together() -> None:
    rig = Rig("abc").follow()
    client = Client("client", rig)
    first = client.put("k", "l").request
    answers = tuple(Answer(request, APPLIED, b"\xc0") for request in (first, first + 1))
    rig.deliver("b", ForwardReply(1, 0, answers))
    assert client.results == [DONE, DONE]


def test_a_batch_is_answered_by_this_member_if_the_answer_of_the_leader_had_only_a_part() -> None:
    rig = Rig("abc").follow()
    client = Client("client", rig)
    batch = client.put("k", "l")
    rig.deliver("b", ForwardReply(1, 0, (Answer(batch.request, APPLIED, b"\xc0"),)))
    assert client.results == [DONE]
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (entry(2, 1, batch.data),)))
    assert client.results == [DONE, DONE]


def test_refusals_are_told_to_the_client_alone() -> None:
    rig = Rig("abc")
    client, other = Client("client", rig), Client("other", rig, first=200)
    batch = client.put()
    assert client.refusals == [Answer(batch.request, NOT_LEADER)]
    rig.submit()  # The member's own.
    assert (len(client.refusals), other.refusals) == (1, [])


def test_a_client_may_leave_while_it_is_told_something() -> None:
    """The member ends the connection of a client that does not read. The member keeps running."""
    rig = Rig("abc").lead()
    client, other = Client("client", rig), Client("other", rig, first=200)
    client.put("k", "l")
    client.put("m")
    other.put()
    rig.wait(0)
    client.on_answers = lambda answers: client.leave()  # type: ignore[method-assign]
    rig.deliver("b", AppendEntries(rig.driver.raft.term + 1, 0, 0, 0, ()))
    assert [answer.status for answer in other.refusals] == [UNKNOWN]
    assert rig.driver.error is None


def test_a_new_connection_of_a_client_replaces_the_old_one() -> None:
    rig = Rig("abc").lead()
    old = Client("client", rig)
    new = Client("client", rig)
    old.leave()
    new.put()
    rig.accept()
    assert (old.results, new.results) == ([], [DONE])


def test_answers_that_the_old_connection_has_missed_reach_the_new_one() -> None:
    """The member may learn late that the old one is broken."""
    rig = Rig("abc").follow()
    old = Client("client", rig)
    batch = old.put("k")
    new = Client("client", rig)
    new.proposals = old.proposals
    old.on_answers = lambda answers: None  # type: ignore[method-assign]
    rig.deliver("b", ForwardReply(1, 0, (Answer(batch.request, APPLIED, b"\xc0"),)))
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (entry(2, 1, batch.data),)))
    assert old.results == [DONE]


def test_after_a_snapshot_nobody_knows_what_an_expired_session_had_applied() -> None:
    rig = Rig("abc", max_clients=1).follow()
    client = Client("client", rig)
    batch = client.put("mine")
    machine = StateMachine(KeyValue(), max_clients=1)
    for other in "pq":
        machine.apply(command(other, 1, "k", proposed_at=9))
    image = prepare_snapshot(Snapshot(9, 1, 1, Configuration.of("abc"), machine.snapshot()))
    size = len(image.payload)
    rig.deliver("b", InstallSnapshot(1, 9, 1, size, image.digest, 0, image.payload))
    rig.deliver("b", AppendEntries(1, 9, 1, 10, (entry(10, 1, batch.data),)))
    assert [type(result) for result in client.results] == [OutcomeUnknown]


def test_without_a_snapshot_an_expired_command_was_not_applied() -> None:
    rig = Rig("abc", max_clients=1).follow()
    client = Client("client", rig)
    batch = client.put("mine")
    others = tuple(entry(index, 1, command(f"c{index}", 1, "k", proposed_at=9)) for index in (2, 3))
    rig.deliver("b", AppendEntries(1, 1, 1, 4, (*others, entry(4, 1, batch.data))))
    assert client.results == []
    assert client.again is not None
    rig.deliver("b", AppendEntries(1, 4, 1, 5, (entry(5, 1, client.again.data),)))
    assert client.results == [DONE]


# --- Batches that arrive together -----------------------------------------------------------------


def clients_of(rig: Rig, count: int) -> list[Client]:
    return [Client(f"client {n}", rig, first=1000 * (n + 1)) for n in range(count)]


def entries_sent(rig: Rig) -> list[list[bytes]]:
    """Return the entries of each message to "b" since the last call."""
    appends = [message for message in rig.to("b") if isinstance(message, AppendEntries)]
    return [
        [appended.data for appended in message.entries] for message in appends if message.entries
    ]


def test_batches_that_arrive_together_share_a_message_and_a_write_in_their_order() -> None:
    rig = Rig("abc").lead()
    clients, writes = clients_of(rig, 16), len(rig.stored)
    first, *others = (client.put(client.name).data for client in clients)
    rig.wait(0)
    assert entries_sent(rig) == [[first], others]
    assert len(rig.stored) == writes + 2
    rig.accept()
    assert [client.results for client in clients] == [[DONE]] * 16


def test_a_follower_forwards_batches_that_arrive_together_in_one_message() -> None:
    rig = Rig("abc").follow()
    first, *others = (client.put().request for client in clients_of(rig, 16))
    rig.wait(0)
    forwards = [message for message in rig.to("b") if isinstance(message, Forward)]
    assert [[proposal.request for proposal in forward.proposals] for forward in forwards] == [
        [first],
        others,
    ]


def test_a_single_write_does_not_wait_although_other_clients_are_connected() -> None:
    rig = Rig("abc").lead()
    for client in clients_of(rig, 3):
        batch = client.put()
        assert entries_sent(rig) == [[batch.data]]
        rig.accept()


def test_a_waiting_batch_that_is_retried_on_a_new_connection_is_applied_once() -> None:
    rig = Rig("abc").lead()
    other, old = clients_of(rig, 2)
    other.put()
    batch = old.put("mine")
    new = Client(old.name, rig)
    new.proposals = old.proposals
    inbound.propose_for(rig.driver, new, batch)
    rig.wait(0)
    rig.accept()
    assert (old.results, rig.machine.sessions.command_count) == ([DONE], 2)


def test_a_waiting_batch_is_refused_if_the_leader_steps_down() -> None:
    """Its client then retries it at another member."""
    rig = Rig("abc").lead()
    other, client = clients_of(rig, 2)
    rig.driver.put(PeersChanged(frozenset("bc")))
    other.put()
    batch = client.put()
    assert stopping.step_down(rig.driver)
    assert Answer(batch.request, NOT_LEADER) in client.refusals


def test_a_flood_of_batches_leaves_room_for_other_clients_and_for_peers() -> None:
    rig = Rig("abc").lead()
    flooder, client = clients_of(rig, 2)
    with lowered(MAX_PENDING=_MAX_SHARED_BATCHES + 1):
        for _ in range(3 * _MAX_SHARED_BATCHES):
            flooder.put()
        client.put("mine")
        rig.wait(0)
        rig.accept()
    assert (client.results, rig.driver.peers.dropped.count) == ([DONE], 0)


def test_a_large_batch_is_handled_during_the_call_that_its_token_is_charged_for() -> None:
    rig = Rig("abc").lead()
    other, client = clients_of(rig, 2)
    batches = other.put(), client.put("k" * _MAX_SHARED_BYTES)
    assert entries_sent(rig) == [[batch.data] for batch in batches]


# --- What a member does with the batches of clients that are not members -------------------------


def test_a_repeated_batch_is_answered_from_the_state() -> None:
    """The client may have lost the connection to the member that applied it."""
    rig = alone()
    client = Client("client", rig)
    batch = client.put()
    last = rig.raft.log.last_index
    answers: list[object] = []
    with patch.object(client, "on_applied", lambda *arguments: answers.append(arguments)):
        inbound.propose_for(rig.driver, client, batch)
    assert answers == [(batch.request, [Outcome(APPLIED, b"\xc0")], batch.data, 1)]
    assert rig.raft.log.last_index == last


def test_with_a_full_inbox_batches_are_refused() -> None:
    rig = Rig("abc").follow()
    client = Client("client", rig)

    def flood() -> None:
        rig.on_send = lambda: None
        for _ in range(4):
            client.put()

    rig.on_send = flood
    with lowered(MAX_PENDING=3):
        rig.deliver("b", append(1, 1, 1))
    assert [answer.status for answer in client.refusals] == [OVERLOADED]
    assert [type(result) for result in client.results] == [Overloaded]


def test_a_command_that_this_member_cannot_read_does_not_reach_the_log() -> None:
    rig = alone()
    client = Client("client", rig)
    last = rig.raft.log.last_index
    inbound.propose_for(rig.driver, client, Proposed(7, b"\xc1"))
    assert [(answer.request, answer.status) for answer in client.refusals] == [(7, FAILED)]
    assert rig.raft.log.last_index == last


def test_a_stopped_member_takes_no_batches() -> None:
    rig = alone()
    client = Client("client", rig)
    rig.driver.halt(Stopped("it was stopped"))
    with pytest.raises(Stopped):
        client.put()
