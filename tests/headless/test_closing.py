"""A program may close a member's parts in any order, while many tasks and threads use it."""

import asyncio
import threading
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack
from pathlib import Path
from secrets import token_hex
from typing import TypeAlias

import pytest
from anyio.to_thread import run_sync

from tests.headless.processes import open_files
from tests.keyvalue import KeyValue
from tests.waiting import eventually
from wraft import introducer
from wraft.core import NoLeader, OutcomeUnknown, RaftError, Stopped
from wraft.node import Member
from wraft.transport.common import Durability, new_key

One: TypeAlias = Member[KeyValue]


@pytest.fixture
async def members(tmp_path: Path) -> AsyncIterator[list[One]]:
    """Three voters. Afterwards nothing of them may be left."""
    before = open_files()
    cluster_key = new_key(Durability.DISK)
    async with introducer.serve() as server, AsyncExitStack() as stack:
        started = [
            await stack.enter_async_context(
                Member(
                    KeyValue(),
                    cluster_key,
                    introducer=server.url,
                    data_directory=tmp_path / name,
                )
            )
            for name in "abc"
        ]
        started[0].node.admin.bootstrap()
        await eventually(lambda: started[0].node.status().fault_tolerance >= 1)
        yield started
    assert open_files() - before == set()
    assert "wraft-storage-sqlite" not in [thread.name for thread in threading.enumerate()]


async def write_until_it_fails(member: One, seconds: float) -> tuple[str, type[RaftError]]:
    while True:
        key = token_hex(8)
        try:
            await member.node.propose(KeyValue.put(key, "task"), timeout=seconds)
        except RaftError as error:
            return key, type(error)


def write_in_a_thread(member: One, seconds: float) -> tuple[str, type[RaftError]]:
    blocking = member.node.blocking()
    while True:
        key = token_hex(8)
        try:
            blocking.propose(KeyValue.put(key, "thread"), timeout=seconds)
        except RaftError as error:
            return key, type(error)


async def close_storage(member: One) -> None:
    await member.node._storage.close()


async def stop_transport(member: One) -> None:
    await member.transport.stop()


async def stop_node(member: One) -> None:
    await member.node.__aexit__(None, None, None)


@pytest.mark.parametrize(
    "close_first, errors",
    [
        (close_storage, {OutcomeUnknown, Stopped}),
        (stop_transport, {OutcomeUnknown, NoLeader}),
        (stop_node, {OutcomeUnknown, Stopped}),
    ],
)
async def test_all_calls_end_and_the_other_members_continue(
    members: list[One],
    close_first: Callable[[One], Awaitable[None]],
    errors: set[type[RaftError]],
) -> None:
    closed, other, _ = members
    seconds = 0.5 if NoLeader in errors else 60  # Otherwise a slow write is no failure.
    calls = [asyncio.ensure_future(write_until_it_fails(closed, seconds)) for _ in range(16)]
    calls += [
        asyncio.ensure_future(run_sync(write_in_a_thread, closed, seconds)) for _ in range(16)
    ]
    await other.node.propose(KeyValue.put("k", "meanwhile"), timeout=60)
    await close_first(closed)
    failed = dict(await asyncio.gather(*calls))
    raised = {*failed.values()}
    assert raised <= errors
    assert OutcomeUnknown in raised, "the others are only for commands that were never sent"
    await other.node.propose(KeyValue.put("k", "after"), timeout=60)
    applied = await other.node.read(lambda state: set(state.items), timeout=60)
    assert {failed[key] for key in applied & failed.keys()} <= {OutcomeUnknown}
