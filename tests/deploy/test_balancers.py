"""Rooms behind a load balancer meet again after an introducer restarts or is added."""

from __future__ import annotations

import asyncio
import json
import secrets
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path
from urllib.request import urlopen

import pytest

from tests.deploy.balancers import NAME, Balancer
from tests.deploy.room_members import RoomMember
from tests.headless.transport.members import Member, check_messages, connected
from tests.waiting import eventually
from tools.harness.certificates import self_signed
from tools.harness.introducer import IntroducerProcess
from tools.harness.ports import free_ports

pytestmark = pytest.mark.nightly

ROOMS = [f"{number:02x}" * 32 for number in range(0, 256, 16)]
TIMEOUT = 120.0
"""Seconds until a test that waits in vain fails."""


class Rooms:
    """Members of several rooms, and one cluster with links."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.members: dict[str, list[RoomMember]] = {room: [] for room in ROOMS}
        key = secrets.token_hex(16)
        self.cluster = [Member(str(number) * 16, url, key) for number in (1, 2, 3)]

    async def start(self) -> None:
        for member in self.cluster:
            await member.start()
        await connected(*self.cluster)

    def add_newcomers(self) -> None:
        """Start one more member in each room."""
        for room, members in self.members.items():
            members.append(RoomMember(self.url, room, len(members)))
            members[-1].start()

    async def let_newcomers_join(self) -> None:
        """Let one more member join each room, and wait until each room has met."""
        self.add_newcomers()
        waiting = list(self.members.values())
        async with asyncio.timeout(TIMEOUT):
            while waiting := [members for members in waiting if not have_met(members)]:  # noqa: ASYNC110 - nothing reports it
                await asyncio.sleep(0.01)

    async def reach(self, introducer: IntroducerProcess) -> None:
        """Wait until an introducer has a room.

        The hash depends on the random ports, so by chance no room may belong there: open more.
        """
        async with asyncio.timeout(TIMEOUT):
            while not rooms_at(introducer):
                await asyncio.sleep(1)
                room = secrets.token_hex(32)
                self.members[room] = [RoomMember(self.url, room, 0)]
                self.members[room][0].start()

    @property
    def losses(self) -> int:
        return sum(member.losses for members in self.members.values() for member in members)

    async def stop(self) -> None:
        for linked in self.cluster:
            await linked.transport.stop()
        for members in self.members.values():
            for member in members:
                await member.stop()


def have_met(members: list[RoomMember]) -> bool:
    names = {member.member for member in members}
    return all(member.peers == names - {member.member} for member in members)


def rooms_at(introducer: IntroducerProcess) -> int:
    with urlopen(f"http://127.0.0.1:{introducer.port}/healthz") as response:
        rooms: int = json.load(response)["rooms"]
        return rooms


@pytest.fixture
async def balancer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Balancer]:
    certificate = self_signed(tmp_path, NAME)
    monkeypatch.setenv("SSL_CERT_FILE", str(certificate.certificate))
    (port,) = free_ports(1)
    made = Balancer(tmp_path, certificate, port)
    yield made
    made.kill()


async def test_rooms_meet_again_while_introducers_come_and_go(balancer: Balancer) -> None:
    introducers = [IntroducerProcess() for _ in range(4)]
    async with AsyncExitStack() as stack:
        for introducer in introducers:
            introducer.start()
            stack.callback(introducer.kill)
        ports = [introducer.port for introducer in introducers]
        balancer.start(ports[:3])
        rooms = Rooms(balancer.url)
        stack.push_async_callback(rooms.stop)
        await rooms.start()
        for _ in range(3):
            await rooms.let_newcomers_join()
        for introducer in introducers[:3]:
            await rooms.reach(introducer)
        assert rooms.losses == 0

        introducers[0].kill()
        # Newcomers that went to another introducer now would never meet those who return later.
        rooms.add_newcomers()
        await eventually(lambda: rooms.losses > 0)
        await asyncio.to_thread(introducers[0].start)  # The members must keep running.
        await rooms.let_newcomers_join()
        await rooms.reach(introducers[0])

        await asyncio.to_thread(balancer.restart, ports)
        await rooms.let_newcomers_join()
        await rooms.reach(introducers[3])
        await rooms.let_newcomers_join()

        assert [member.lost for member in rooms.cluster] == [[], [], []]
        await check_messages(*rooms.cluster)
