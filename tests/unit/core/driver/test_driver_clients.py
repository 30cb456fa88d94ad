"""What a member does with the batches of clients that are not members."""

from unittest.mock import patch

import pytest

from tests.unit.core.driver.client_rig import Client
from tests.unit.core.rig import Rig, alone
from tests.unit.core.support import append, lowered
from wraft.core.consensus.effects import Proposed
from wraft.core.errors import ClusterVersionTooLow, Overloaded, Stopped
from wraft.core.state_machine.sessions import Outcome
from wraft.core.wire.messages import APPLIED, OVERLOADED, TOO_NEW


def test_a_repeated_batch_is_answered_from_the_state() -> None:
    """The client may have lost the connection to the member that applied it."""
    rig = alone()
    client = Client("client", rig)
    batch = client.put()
    last = rig.raft.log.last_index
    answers: list[object] = []
    with patch.object(client, "on_applied", lambda *arguments: answers.append(arguments)):
        rig.driver.propose_for(client, batch)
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
    rig.driver.propose_for(client, Proposed(7, b"\xc1"))
    assert [(answer.request, answer.status) for answer in client.refusals] == [(7, TOO_NEW)]
    assert rig.raft.log.last_index == last


def test_the_leader_refuses_a_command_that_needs_a_newer_state() -> None:
    rig = alone()
    client = Client("client", rig)
    client.put(state_version=9)
    assert [type(result) for result in client.results] == [ClusterVersionTooLow]


def test_a_stopped_member_takes_no_batches() -> None:
    rig = alone()
    client = Client("client", rig)
    rig.driver.halt(Stopped("it was stopped"))
    with pytest.raises(Stopped):
        client.put()
