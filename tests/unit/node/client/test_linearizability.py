"""Clients see one counter, although leaders are cut off and their connections break."""

from __future__ import annotations

import asyncio
from random import Random

import pytest

from tests.unit.coordination.client.members import three
from tests.unit.coordination.workload import OPERATIONS, cut_off_leaders, newest_term, use
from tests.unit.node.client.memory_links import MemoryConnector
from wraft.coordination import Cluster, Coordination
from wraft.node import Client
from wraft.testing.linearizability import Recorder, Result, check
from wraft.testing.linearizability._models import CounterModel

PROGRAMS = 6


async def break_links(connectors: list[MemoryConnector], rng: Random) -> None:
    """Again and again, break the connection of a client."""
    while True:
        await asyncio.sleep(0.01)
        rng.choice(connectors).break_link()


async def test_the_calls_of_clients_are_linearizable(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wraft.node._client.reconnection._MAX_DELAY", 0.05)
    recorder: Recorder[int, int] = Recorder()
    rng = Random(1)
    async with three() as members:
        first_term = newest_term(members)
        connectors = [MemoryConnector(members.nodes, rng) for _ in range(PROGRAMS)]
        faults = [
            asyncio.create_task(cut_off_leaders(members)),
            asyncio.create_task(break_links(connectors, rng)),
        ]

        async def run(name: str, connector: MemoryConnector) -> None:
            client = Client(Coordination, data_directory="")
            client._connector = connector
            async with client:
                await use(name, Cluster(client), recorder)

        async with asyncio.TaskGroup() as tasks:
            for number, connector in enumerate(connectors):
                tasks.create_task(run(f"program {number}", connector))
        for fault in faults:
            fault.cancel()
        assert newest_term(members) > first_term, "no leader was cut off"
    assert sum(connector.connections for connector in connectors) > 2 * PROGRAMS
    verdict = check(CounterModel(), recorder.operations)
    assert verdict.result is Result.LINEARIZABLE, verdict
    assert len(recorder.operations) > 2 * OPERATIONS
