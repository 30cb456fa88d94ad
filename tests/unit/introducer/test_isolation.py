"""Whatever hostile clients do, members of other rooms notice nothing."""

import asyncio
import contextlib
import itertools
import logging

import anyio
import pytest
from websockets.exceptions import WebSocketException

from tests.unit.introducer.clients import TIMEOUT, Client, join_both
from tests.unit.introducer.hostile_clients import ATTACKS, Attack
from tests.unit.introducer.simulated_server import ANN, BOB, signal
from tests.waiting import eventually
from wraft import introducer
from wraft.introducer._metrics import Counts

pytestmark = [pytest.mark.slow, pytest.mark.real_clock]

ATTEMPTS = 5


async def attack(number: int, attempt: Attack, server: introducer.Server) -> None:
    """Attack several times, each kind from an address of its own."""
    for _ in range(ATTEMPTS):
        with contextlib.suppress(OSError, EOFError, WebSocketException, ExceptionGroup):
            await attempt(server, {"X-Forwarded-For": f"192.0.2.{number}"})


async def talk(server: introducer.Server, room: str, end: asyncio.Event) -> None:
    """Let two members exchange signals, and check that they receive nothing else."""
    async with Client(server) as ann, Client(server) as bob:
        assert await ann.join(ANN, room) == []
        assert await bob.join(BOB, room) == [ANN]
        assert (await ann.receive())["type"] == "joined"
        for number in itertools.count():
            body = {"room": room, "number": number}
            await ann.send(signal(BOB, body))
            assert await bob.receive() == {"type": "signal", "sender": ANN, "body": body}
            await bob.send(signal(ANN, body))
            assert await ann.receive() == {"type": "signal", "sender": BOB, "body": body}
            if end.is_set():
                break


async def test_other_rooms_notice_nothing_of_hostile_clients(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async with introducer.serve() as server:
        end = asyncio.Event()
        async with asyncio.TaskGroup() as tasks:
            for digit in "0123":
                tasks.create_task(talk(server, digit * 64, end))
            with anyio.fail_after(TIMEOUT):
                attacks = (attack(number, method, server) for number, method in enumerate(ATTACKS))
                await asyncio.gather(*attacks)
            end.set()
        async with Client(server) as ann, Client(server) as bob:
            await join_both(ann, bob)
            await eventually(lambda: server.counts() == Counts(1, 2, 2))
    ours = [record for record in caplog.records if record.name.startswith("wraft.introducer")]
    assert [record.getMessage() for record in ours if record.levelno > logging.INFO] == []
