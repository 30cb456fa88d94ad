"""Commands and linearizable reads, at any member."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence

import anyio
import anyio.lowlevel
import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import (
    A,
    B,
    Member,
    follower_of,
    items,
    leader_of,
    member,
    three,
)
from tests.unit.core.summing import summing
from tests.unit.core.support import lowered
from tests.waiting import eventually
from wraft.core import Config, Role
from wraft.core._commands.outcomes import Outcome
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.messages import APPLIED, Answer
from wraft.core.errors import (
    CommandFailed,
    NoLeader,
    OutcomeUnknown,
    RaftError,
    ResultLost,
    Stopped,
    StorageFailed,
    Unavailable,
)
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.unstable import ClientPort


def value(store: KeyValue) -> str | None:
    return store.items.get("k")


def isolate(network: MemoryNetwork, one: Member, members: list[Member]) -> None:
    for other in members:
        if other is not one:
            network.disconnect(one.node_id, other.node_id)


# --- propose and submit -------------------------------------------------------------------------


async def test_all_members_apply_concurrent_commands_once_and_in_the_same_order() -> None:
    async with three() as members:
        applied: list[list[str]] = [[] for _ in members]
        for node, keys in zip(members, applied, strict=True):
            node.observe_applied(lambda command, _, keys=keys: keys.append(command.key))  # type: ignore[misc]
        async with anyio.create_task_group() as group:
            for number in range(60):
                group.start_soon(members[number % 3].propose, KeyValue.put(str(number), "x"))
        await eventually(lambda: all(len(keys) == 60 for keys in applied))
        assert len(set(applied[0])) == 60
        assert applied[0] == applied[1] == applied[2]


async def test_a_proposal_survives_the_loss_of_the_leader() -> None:
    network = MemoryNetwork()
    async with three(network=network) as members:
        follower = follower_of(members)
        isolate(network, leader_of(members), members)
        assert await follower.propose(KeyValue.put("k", "1")) is None


async def test_a_follower_that_loses_its_leader_does_not_know_the_outcome() -> None:
    network = MemoryNetwork()
    async with three(network=network) as members:
        follower = follower_of(members)
        isolate(network, follower, members)
        with pytest.raises(OutcomeUnknown):
            await follower.propose(KeyValue.put("k", "1"), timeout=0.05)


async def test_failed_commands_raise_command_failed() -> None:
    async with summing() as node:
        with pytest.raises(CommandFailed, match="ValueError: 10 is too much"):
            await node.propose(10)
        with pytest.raises(ResultLost, match="applied, but its result does not match") as lost:
            await node.propose(5)
        assert not isinstance(lost.value, Unavailable | CommandFailed)  # Both invite a retry.
        with pytest.raises(TypeError, match="str is not a command of "):
            await node.propose("three")  # type: ignore[call-overload]
        assert await node.propose(3) == 3


async def test_submit_calls_back_with_the_result_or_the_error() -> None:
    answers: list[object] = []
    async with summing() as node:
        for command in (3, 10, 5):
            node.host.submit(command, answers.append)
        assert answers[0] == 3
        assert [type(answer) for answer in answers[1:]] == [CommandFailed, ResultLost]
    answers.clear()
    async with member() as waiting:
        waiting.host.submit(KeyValue.put("k", "1"), answers.append)
    assert [type(answer) for answer in answers] == [OutcomeUnknown]


# --- read and submit_read -----------------------------------------------------------------------


async def test_every_member_reads_what_was_acknowledged() -> None:
    network = MemoryNetwork()
    async with three(network=network) as members, member("d" * 16, network=network) as learner:
        await eventually(lambda: learner.status().leader is not None)
        for number in range(20):
            await members[number % 3].propose(KeyValue.put("k", str(number)))
            for node in (*members, learner):
                assert await node.read(value) == str(number)


async def test_an_isolated_leader_does_not_answer_reads() -> None:
    network = MemoryNetwork()
    async with three(network=network) as members:
        leader, follower = leader_of(members), follower_of(members)
        await leader.propose(KeyValue.put("k", "old"))
        isolate(network, leader, members)
        assert leader.status().role is Role.LEADER
        with pytest.raises(NoLeader) as caught:
            await leader.read(value, timeout=0.01)
        assert caught.value.leader == leader.node_id
        await follower.propose(KeyValue.put("k", "new"))
        for node in members:
            network.connect(leader.node_id, node.node_id)
        assert await leader.read(value) == "new"


async def test_what_a_query_raises_is_raised_by_read() -> None:
    async with member(bootstrap=True) as node:
        with pytest.raises(KeyError, match="missing"):
            await node.read(lambda store: store.items["missing"])
        assert node.status().error is None


async def test_submit_read_calls_back_with_the_state_or_the_error() -> None:
    answers: list[object] = []
    async with member(bootstrap=True) as node:
        node.host.submit_read(answers.append)
    assert answers == [node.state]
    async with member() as node:
        node.host.submit_read(answers.append)
    assert isinstance(answers[1], Stopped)


# --- both ---------------------------------------------------------------------------------------

REQUESTS: list[Callable[[Member, float | None], Awaitable[object]]] = [
    lambda node, timeout: node.propose(KeyValue.put("k", "1"), timeout=timeout),
    lambda node, timeout: node.read(value, timeout=timeout),
]


@pytest.mark.parametrize("request_", REQUESTS, ids=["propose", "read"])
async def test_without_a_cluster_the_error_says_how_to_start_one(
    request_: Callable[[Member, float | None], Awaitable[object]],
) -> None:
    async with member(config=Config(propose_timeout=0.01)) as node:
        for timeout in (0.01, None):
            with pytest.raises(NoLeader, match="this member is in no cluster yet"):
                await request_(node, timeout)


@pytest.mark.parametrize("request_", REQUESTS, ids=["propose", "read"])
async def test_a_cancelled_request_is_not_pending(
    request_: Callable[[Member, float | None], Awaitable[object]],
) -> None:
    with lowered(MAX_PENDING=1):
        async with member() as node:
            for _ in range(3):
                with anyio.move_on_after(0.001) as scope:
                    await request_(node, None)
                assert scope.cancelled_caught


@pytest.mark.parametrize("request_", REQUESTS, ids=["propose", "read"])
async def test_an_answer_may_arrive_during_the_cancellation(
    request_: Callable[[Member, float | None], Awaitable[object]],
) -> None:
    async with member() as node:
        task = asyncio.ensure_future(request_(node, None))
        await anyio.lowlevel.checkpoint()
        task.cancel()
        # The node stops, and so answers, before the task continues.
    with pytest.raises(asyncio.CancelledError):
        await task


async def test_what_a_callback_raises_is_logged(caplog: pytest.LogCaptureFixture) -> None:
    def fail(answer: object) -> None:
        raise ValueError(f"no {type(answer).__name__}")

    def fail_on_result(answer: int | RaftError) -> None:
        fail(answer)

    async with summing() as node:
        node.host.submit(3, fail_on_result)
        node.host.submit_read(fail)
        assert await node.propose(3) == 6
    assert "a callback of submit failed" in caplog.text
    assert "a callback of submit_read failed" in caplog.text


# --- the queue ----------------------------------------------------------------------------------


async def test_queued_commands_survive_a_restart_without_a_majority() -> None:
    queue: dict[int, bytes] = {}
    storages = [MemoryStorage() for _ in range(3)]
    async with three(storages):
        pass
    async with member(A, storage=storages[0], queue=queue) as node:
        node.host.enqueue(KeyValue.put("k", "1"))
        node.host.enqueue(KeyValue.put("k", "2"))
        assert [item.command for item in node.host.queued] == [
            KeyValue.put("k", "1"),
            KeyValue.put("k", "2"),
        ]
    assert len(queue) == 2
    network = MemoryNetwork()
    results: list[object] = []
    async with (
        member(A, storage=storages[0], network=network, queue=queue) as node,
        member(B, storage=storages[1], network=network) as other,
    ):
        for item in node.host.queued:
            item.done = results.append
        await eventually(lambda: items(other) == {"k": "2"})
        await eventually(lambda: results == [None, "1"])
        assert (node.host.queued, queue) == ((), {})


async def test_a_halted_member_queues_commands_for_its_next_start() -> None:
    queue: dict[int, bytes] = {}
    storage = MemoryStorage()
    async with member(A, storage=storage, queue=queue, bootstrap=True) as node:
        node.host.halt(StorageFailed("the disk is full"))
        node.host.enqueue(KeyValue.put("k", "1"))
        assert items(node) == {}
    with pytest.raises(Stopped):
        node.host.enqueue(KeyValue.put("k", "2"))
    async with member(A, storage=storage, queue=queue) as node:
        await eventually(lambda: items(node) == {"k": "1"})


async def test_a_refused_command_stays_queued_until_it_is_discarded() -> None:
    async with summing() as node:
        errors: list[object] = []
        item = node.host.enqueue(10, errors.append)
        assert errors == [item.error]
        assert isinstance(item.error, CommandFailed)
        assert len(node.host.queued) == 1
        node.host.discard(item)
        assert not any(node.host.queued)
    with pytest.raises(Stopped):
        node.host.enqueue(1)


# --- A node serves a client that is not a member -------------------------------------------------


class Client:
    """Records the outcomes of its batches."""

    def __init__(self) -> None:
        self.outcomes: list[Outcome] = []

    def on_release(self, number: int) -> None:
        pass

    def on_answers(self, answers: Sequence[Answer]) -> None:
        raise AssertionError(answers)

    def on_applied(
        self, first: int, outcomes: Sequence[Outcome], attempt: bytes, proposed_at: int
    ) -> None:
        self.outcomes += outcomes

    def on_snapshot_installed(self) -> None:
        raise AssertionError


async def test_a_client_proposes_through_the_node_until_it_is_closed() -> None:
    client = Client()
    proposals = Proposals(Config(), "client", first=1)
    encode = StateMachine(KeyValue()).codec.encode_command
    async with member(bootstrap=True) as node:
        port = ClientPort(node.host, "client", client)
        assert port.proposed_at == 0
        for key in ("k", "l"):
            proposals.add(encode(KeyValue.put(key, "v")), 0, 1, lambda _: None)
            batch = proposals.take(0, port.proposed_at)
            port.propose(batch.request, batch.data)
            port.close()
        assert items(node) == {"k": "v", "l": "v"}
        assert client.outcomes == [Outcome(APPLIED, b"\xc0")]
        assert port.proposed_at == 2


async def test_salvage_includes_uncommitted_entries_and_leaves_the_state_alone() -> None:
    network = MemoryNetwork()
    async with three(network=network) as members:
        leader = leader_of(members)
        isolate(network, leader, members)
        logged, waiting = (leader.host.enqueue(KeyValue.put("k", text)) for text in "12")
        await eventually(lambda: logged.was_proposed)
        contents, pending = leader.host.salvage()
        assert (contents.state, pending, items(leader)) == (KeyValue({"k": "1"}), (waiting,), {})


async def test_salvage_includes_metadata_that_is_not_known_to_be_committed() -> None:
    network = MemoryNetwork()
    async with three(network=network) as members:
        leader = leader_of(members)
        await leader.admin.set_metadata({"k": b"1"})
        isolate(network, leader, members)
        with pytest.raises(OutcomeUnknown):
            await leader.admin.set_metadata({"k": b"2"}, timeout=0.01)
        assert leader.host.salvage()[0].metadata == {"k": b"2"}
        assert leader.host.contents.metadata == {"k": b"1"}
