"""`propose_many`: commands are applied once, in their order, with an answer for each."""

import asyncio

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import B, follower_of, items, leader_of, member, three
from tests.unit.core.driver.proposals_rig import DONE, FIRST, RETRY, TIMEOUT, Client
from tests.unit.core.summing import summing
from tests.unit.core.support import lowered
from wraft.core import CommandFailed, NoLeader, OutcomeUnknown, Overloaded, RaftError, TooLarge
from wraft.core._commands.outcomes import Outcome
from wraft.core._state_machine.sessions import decode_session_commands
from wraft.core._wire.messages import APPLIED, EXPIRED, Answer


async def test_a_command_that_fails_does_not_stop_the_others() -> None:
    async with summing() as node:
        first, failed, last = await node.propose_many([1, 10, 2])
        assert (first, last) == (1, 3)
        assert isinstance(failed, CommandFailed)
        assert await node.propose_many([]) == []


async def test_thousands_at_a_follower_get_their_results_in_order() -> None:
    """A `Put` returns the value before it."""
    async with three() as members:
        leader, follower = leader_of(members), follower_of(members)
        values = [f"{number:040}" for number in range(2000)]
        _, results, _, _ = await asyncio.gather(
            follower.propose(KeyValue.put("k", "before")),
            follower.propose_many(KeyValue.put("k", value) for value in values),
            follower.propose(KeyValue.put("k", "after")),
            leader.propose(KeyValue.put("k", "other")),
        )
        assert results[1:] == values[:-1]


async def test_nothing_is_proposed_if_one_is_invalid_or_all_are_too_much() -> None:
    with lowered(MAX_PENDING=100):
        async with member(bootstrap=True) as node:
            with pytest.raises(TypeError):
                await node.propose_many([KeyValue.put("a", ""), 7])  # type: ignore[arg-type]
            with pytest.raises(TooLarge, match="propose fewer"):
                await node.propose_many([KeyValue.put("a", "x" * 100_000)] * 3)
            with pytest.raises(TooLarge, match="propose fewer"):
                await node.propose_many([KeyValue.put("a", "")] * 101)
            await node.propose_many([KeyValue.put("b", "")] * 100)
            assert items(node) == {"b": ""}


async def test_an_error_for_all_is_raised_and_a_cancelled_call_frees_its_room() -> None:
    with lowered(MAX_PENDING=100):
        async with member(B) as node:
            puts = [KeyValue.put("a", "")] * 60
            waiting = asyncio.create_task(node.propose_many(puts))
            await asyncio.sleep(0)
            with pytest.raises(Overloaded):
                await node.propose_many(puts)
            waiting.cancel()
            await asyncio.wait([waiting])
            with pytest.raises(NoLeader):
                await node.propose_many(puts, timeout=0.01)


def test_many_commands_get_one_entry_of_their_own() -> None:
    """They are larger than a usual batch, and two entries could overtake each other."""
    client = Client()
    many = (b"a" * 900, b"b" * 900, b"c")
    client.add(command=b"before")
    client.proposals.add_many(many, 0.0, TIMEOUT, lambda _: None)
    client.add(command=b"after")
    entries = [client.proposals.take(0.0, 0).data for _ in range(3)]
    batches = [decode_session_commands(data).commands for data in entries]
    assert batches == [(b"before",), many, (b"after",)]


def test_they_are_repeated_together_and_answers_may_come_in_any_order() -> None:
    proposals = Client().proposals
    answers: list[list[Outcome] | RaftError] = []
    proposals.add_many([b"a", b"b"], 0.0, TIMEOUT, answers.append)
    proposed = proposals.take(0.0, 0)
    assert decode_session_commands(proposed.data).commands == (b"a", b"b")
    proposals.on_answers([Answer(FIRST + 1, APPLIED, b"second")])
    assert proposals.due(RETRY) == [proposed]
    assert not answers
    proposals.on_applied(FIRST, [DONE, DONE], proposed.data, 2)
    assert answers == [[DONE, Outcome(APPLIED, b"second")]]


def test_their_sender_is_only_theirs_and_outlives_an_expired_session() -> None:
    client = Client()
    proposals = client.proposals
    proposals.add_many([b"a"], 0.0, TIMEOUT, lambda _: None, sender="client:ann")
    client.add()
    first, following = proposals.take(0.0, 0), proposals.take(0.0, 0)
    again = proposals.on_applied(FIRST, [Outcome(EXPIRED, b"")], first.data, 9)
    assert again is not None
    senders = [decode_session_commands(entry.data).sender for entry in (first, following, again)]
    assert senders == ["client:ann", "", "client:ann"]


def test_a_timeout_after_some_answers_is_one_error() -> None:
    proposals = Client().proposals
    answers: list[list[Outcome] | RaftError] = []
    proposals.add_many([b"a", b"b", b"c"], 0.0, TIMEOUT, answers.append)
    proposals.take(0.0, 0)
    proposals.on_answers([Answer(FIRST, APPLIED, b"")])
    proposals.due(TIMEOUT)
    assert [type(answer) for answer in answers] == [OutcomeUnknown]
