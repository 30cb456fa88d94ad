"""Operators change the members of a cluster and its leader, from any member."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any

import anyio
import anyio.lowlevel
import pytest
from msgspec.structs import replace

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import (
    QUICK,
    A,
    B,
    C,
    Member,
    follower_of,
    items,
    leader_of,
    member,
    three,
)
from tests.waiting import eventually
from wraft.core import Role
from wraft.core.errors import (
    InvalidConfig,
    OperationRefused,
    Removed,
    Stopped,
    StorageFailed,
)
from wraft.core.memory import MemoryNetwork, MemoryStorage

D = "d" * 16
NO_ELECTIONS = replace(QUICK, election_timeout=5000.0)
"""Only a transfer can change the leader."""


@asynccontextmanager
async def four(network: MemoryNetwork | None = None) -> AsyncIterator[list[Member]]:
    """Start three voters and a learner."""
    network = network or MemoryNetwork()
    async with three(network=network) as members, member(D, network=network) as learner:
        await eventually(lambda: all(D in node.status().learners for node in members))
        yield [*members, learner]


def others(members: list[Member], one: Member) -> list[Member]:
    return [other for other in members if other is not one]


def has_leader(members: list[Member]) -> bool:
    return any(node.status().role is Role.LEADER for node in members)


# --- change_members -----------------------------------------------------------------------------


async def test_a_follower_can_replace_a_member() -> None:
    async with four() as members:
        await members[0].propose(KeyValue.put("k", "v"))
        follower = follower_of(members)
        removed = others(members[:3], follower)[0]
        remaining = others(members, removed)
        await follower.admin.change_members(replace={removed.node_id: D})
        await eventually(lambda: all(node.status().configuration.settled for node in remaining))
        assert all(D in node.status().voters for node in remaining)
        assert all(
            node.status().configuration.tombstones == (removed.node_id,) for node in remaining
        )
        await eventually(lambda: removed.status().stopped_by(Removed))
        with pytest.raises(Removed):
            await removed.propose(KeyValue.put("k", "w"))
        assert items(removed) == {"k": "v"}
        await eventually(lambda: has_leader(remaining))
        assert await remaining[0].propose(KeyValue.put("k", "x")) == "v"


async def test_refused_changes() -> None:
    async with member(config=replace(QUICK, catch_up_timeout=0.2), bootstrap=True) as node:
        with pytest.raises(OperationRefused, match="not a member of this cluster"):
            await node.admin.change_members(remove=["x"])
        with pytest.raises(OperationRefused, match="expected index 9"):
            await node.admin.change_members(add=[B], expected_index=9)
        with pytest.raises(OperationRefused, match="x did not catch up within"):
            await node.admin.change_members(add=["x"])
        with pytest.raises(OperationRefused, match="too many members"):
            await node.admin.change_members(add=[f"{number:0100}" for number in range(3000)])
        assert node.status().voters == (A,)
    with pytest.raises(Stopped):
        await node.admin.change_members(remove=[C])


@pytest.mark.parametrize(
    "change,error",
    [
        ({"add": B}, f"add is '{B}', but must be a list of strings"),
        ({"remove": [None]}, "an item of remove is None, but must be a non-empty"),
        ({"add": [5]}, "an item of add is 5"),
        ({"demote": [""]}, "an item of demote is ''"),
        ({"demote": None}, "demote is None"),
        ({"replace": [A, B]}, "but must be a dict from old ids to new ones"),
        ({"replace": {A: None}}, "an item of replace is None"),
        ({"target_size": "3"}, "target_size is '3', but must be a whole number of 0 or more"),
        ({"expected_index": 1.0}, "expected_index is 1.0, but must be a whole number"),
    ],
)
async def test_a_wrong_type_does_not_reach_the_leader(change: dict[str, Any], error: str) -> None:
    """It would stop there: the configuration could not be stored."""
    async with member(bootstrap=True) as node:
        await eventually(lambda: node.status().role is Role.LEADER)
        with pytest.raises(InvalidConfig, match=error):
            await node.admin.change_members(**change)
        assert node.status().error is None


async def test_the_next_leader_and_the_reason_of_a_halt_are_checked() -> None:
    async with member() as node:
        with pytest.raises(InvalidConfig, match="to is 5, but must be a non-empty"):
            await node.admin.transfer_leadership(5)  # type: ignore[arg-type]
        with pytest.raises(InvalidConfig, match="error is 'over', but must be a RaftError"):
            node.host.halt("over")  # type: ignore[arg-type]
        assert node.status().error is None


# --- transfer_leadership ------------------------------------------------------------------------


async def test_any_member_can_transfer_the_leadership() -> None:
    async with three() as members:
        for node, to in zip(members, members[1:] + members[:1], strict=True):
            for _ in range(2):
                assert await node.admin.transfer_leadership(to.node_id) == to.node_id
        leader = leader_of(members)
        assert await follower_of(members).admin.transfer_leadership() != leader.node_id


async def test_refused_transfers() -> None:
    async with four() as members:
        with pytest.raises(OperationRefused, match="is not a voter"):
            await members[1].admin.transfer_leadership(D)
    async with member(bootstrap=True) as alone:
        with pytest.raises(OperationRefused, match="no other voter is connected"):
            await alone.admin.transfer_leadership()


async def test_commands_during_a_transfer_are_applied_after_it() -> None:
    answers: list[object] = []
    async with three() as members:
        leader = leader_of(members)
        async with anyio.create_task_group() as tasks:
            tasks.start_soon(leader.admin.transfer_leadership)
            for _ in range(20):
                leader.host.submit(KeyValue.put("k", "v"), answers.append, timeout=60.0)
                await anyio.lowlevel.checkpoint()
        await eventually(lambda: len(answers) == 20)
        assert set(answers) <= {None, "v"}


# --- a leader that stops ------------------------------------------------------------------------


@asynccontextmanager
async def without_elections() -> AsyncIterator[tuple[AsyncExitStack, list[Member]]]:
    """Start three voters. The first leads, and stops when the stack is closed."""
    network = MemoryNetwork()
    async with AsyncExitStack() as followers, AsyncExitStack() as leader:
        members = [
            await (leader if name == A else followers).enter_async_context(
                member(name, network=network, bootstrap=name == A, config=NO_ELECTIONS)
            )
            for name in (B, C, A)
        ][::-1]
        await eventually(lambda: all(len(node.status().voters) == 3 for node in members))
        await eventually(lambda: all(node.status().configuration.settled for node in members))
        yield leader, members


async def test_a_leader_transfers_its_role_before_it_stops() -> None:
    async with without_elections() as (leader, members):
        await leader.aclose()
        await eventually(lambda: has_leader(members[1:]))
        assert await members[1].propose(KeyValue.put("k", "v")) is None


async def test_a_cancelled_leader_transfers_its_role_too() -> None:
    network = MemoryNetwork()
    async with (
        member(B, network=network, config=NO_ELECTIONS) as second,
        member(C, network=network, config=NO_ELECTIONS) as third,
    ):
        with anyio.CancelScope() as scope:
            async with member(network=network, bootstrap=True, config=NO_ELECTIONS) as leader:
                await eventually(lambda: len(leader.status().voters) == 3)
                await eventually(lambda: leader.status().configuration.settled)
                scope.cancel()
                await anyio.sleep_forever()
        await eventually(lambda: has_leader([second, third]))


async def test_step_down_asks_another_voter_to_lead() -> None:
    assert not member().admin.step_down(), "it was not started"
    async with without_elections() as (_, members):
        assert members[0].admin.step_down()
        await eventually(lambda: has_leader(members[1:]))
        assert not members[0].admin.step_down(), "it is not the leader"


async def test_a_member_that_restarts_alone_shows_all_that_it_showed_when_it_stopped() -> None:
    storages = [MemoryStorage() for _ in range(3)]
    async with three(storages, config=replace(QUICK, commit_save_delay=5000.0)) as members:
        await members[0].propose(KeyValue.put("k", "v"))
        await eventually(lambda: all(items(node) == {"k": "v"} for node in members))
    for name, storage in zip((A, B, C), storages, strict=True):
        async with member(name, storage=storage) as alone:
            assert items(alone) == {"k": "v"}


async def test_the_only_member_stops_without_waiting() -> None:
    async with member(bootstrap=True, config=NO_ELECTIONS) as node:
        assert not node.admin.step_down()


# --- survey_logs and halt -----------------------------------------------------------------------


async def test_members_without_a_leader_can_compare_their_logs() -> None:
    network = MemoryNetwork()
    async with four(network) as members:
        isolated, learner = members[2], members[3]
        await members[0].propose(KeyValue.put("k", "v"))
        await eventually(lambda: items(isolated) == items(learner) == {"k": "v"})
        for node in (isolated, learner):
            for other in members[:2]:
                network.disconnect(node.node_id, other.node_id)
        await eventually(lambda: isolated.status().leader is None)
        isolated.admin.survey_logs()
        await eventually(lambda: D in isolated.status().recovery.log_summaries)
        summary = isolated.status().recovery.log_summaries[D]
        assert summary.last_log_index == learner.status().log.last_index


async def test_a_halted_member_disconnects_and_shows_its_state() -> None:
    async with three() as members:
        await members[0].propose(KeyValue.put("k", "v"))
        await eventually(lambda: all(items(node) == {"k": "v"} for node in members))
        halted = leader_of(members)
        halted.host.halt(StorageFailed("its storage was cleared"))
        halted.host.halt(StorageFailed("another problem"))
        assert halted.status().error == "its storage was cleared"
        assert halted.status().stopped_by(StorageFailed)
        with pytest.raises(Stopped):
            await halted.propose(KeyValue.put("k", "w"))
        remaining = others(members, halted)
        await eventually(lambda: has_leader(remaining))
        await remaining[0].propose(KeyValue.put("k", "x"))
        assert items(halted) == {"k": "v"}
