"""A client leaves a member that cannot reach its leader, but stays in a cluster that is slow."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from itertools import cycle
from typing import Any
from unittest.mock import Mock

import pytest

from tests.unit.coordination.client.members import Members, three
from tests.unit.node.client.memory_links import MemoryConnector
from wraft.coordination import Cluster, Coordination
from wraft.core import Admin
from wraft.node import Client


@asynccontextmanager
async def at_a_follower() -> AsyncIterator[tuple[Members, Client[Coordination], MemoryConnector]]:
    """Connect to the first of `members.nodes`, which is a follower, and then to each next one."""
    async with three() as members:
        members.nodes.sort(key=lambda node: node.node_id == node.status().leader)
        turns = cycle(range(3))
        connector = MemoryConnector(members.nodes, Mock(choice=lambda all_: all_[next(turns)]))
        client = Client(Coordination, data_directory="", timeout=60)
        client._connector = connector
        async with client:
            yield members, client, connector


def mute(members: Members, monkeypatch: pytest.MonkeyPatch) -> None:
    """Lose all that the first member sends. It still hears the leader."""
    send, muted = members.network._send, members.nodes[0].node_id
    monkeypatch.setattr(
        members.network, "_send", lambda sender, *rest: sender == muted or send(sender, *rest)
    )


async def test_a_lock_survives_a_one_way_cut_just_before_its_renewal(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async with at_a_follower() as (members, client, connector), Cluster(client).lock("job") as lock:
        await asyncio.sleep(3.3)
        mute(members, monkeypatch)
        await asyncio.sleep(2.2)
        assert lock.seconds_left > 7
        await asyncio.sleep(20)
        assert connector.connections == 2


async def test_a_read_leaves_such_a_member_although_a_watch_gets_answers(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def change_and_watch() -> None:
        while True:
            await members.program(2).put("n", "new revision")
            await anext(watch)
            await asyncio.sleep(0.1)

    async with at_a_follower() as (members, client, _):
        await Cluster(client).put("colour", "red")
        watch = client.watch(Coordination.entry("n"))
        await anext(watch)
        mute(members, monkeypatch)
        watching = asyncio.create_task(change_and_watch())
        assert await asyncio.wait_for(Cluster(client).get("colour"), 2.6) == "red"
        watching.cancel()


async def test_a_command_whose_answer_is_lost_is_applied_once(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async with at_a_follower() as (members, client, connector):
        await Cluster(client).get("n")
        assert connector._link is not None
        monkeypatch.setattr(connector._link, "on_message", lambda _: None)
        await Cluster(client).put("n", "1", revision=0)  # Applying it again would be a conflict.
        assert (await members.program(2).get("n"), connector.connections) == ("1", 2)


@pytest.mark.parametrize("has_crashed", [False, True])
async def test_a_read_fails_over_if_its_member_freezes_or_crashes(
    has_crashed: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with at_a_follower() as (_, client, connector):
        await Cluster(client).put("colour", "red")
        if has_crashed:
            asyncio.get_running_loop().call_later(0.1, connector.break_link)
        monkeypatch.setattr(connector._link, "on_message", lambda _: None)
        assert await Cluster(client).get("colour") == "red"
        assert connector.connections == 2


async def test_a_slow_cluster_causes_few_reconnections_and_no_lasting_patience(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    confirm = Admin.confirm_leader

    async def slow(admin: Admin, **options: Any) -> Any:
        await asyncio.sleep(4)
        return await confirm(admin, **options)

    async with at_a_follower() as (_, client, connector):
        with monkeypatch.context() as patch:
            patch.setattr(Admin, "confirm_leader", slow)
            for _ in range(20):
                await Cluster(client).get("colour")
        assert connector.connections == 3
        await asyncio.sleep(6)
        assert connector._link is not None
        monkeypatch.setattr(connector._link, "on_message", lambda _: None)
        await asyncio.wait_for(Cluster(client).put("n", "1", revision=0), 2.2)
