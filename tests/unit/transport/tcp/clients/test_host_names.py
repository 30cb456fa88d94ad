"""A host name can have the IP addresses of several machines, some of which are down."""

import asyncio
import socket
from collections.abc import AsyncIterator
from typing import Any

import pytest

from tests.unit.transport.tcp.clients.echo import Client, serve
from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import TIMEOUT, Member, connected
from wraft.transport.tcp.client import NoMemberFound

pytestmark = pytest.mark.real_clock

HOSTS = ["127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.5"]


@pytest.fixture
async def members(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[list[Member]]:
    """Let db.example name a frozen process, a closed port, and two members that have not met."""
    resolve = socket.getaddrinfo

    def getaddrinfo(host: str, *more: Any, **options: Any) -> list[Any]:
        hosts = HOSTS if host == "db.example" else [host]
        return [found for host in hosts for found in resolve(host, *more, **options)]

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    with socket.create_server((HOSTS[0], 0)) as frozen:
        port = frozen.getsockname()[1]
        started = [await start(number, listen=f"{HOSTS[number]}:{port}") for number in (2, 3)]
        for member in started:
            serve(member)
        yield started


def name(members: list[Member]) -> str:
    return f"db.example:{members[0].transport.port}"


async def test_a_client_reaches_each_member_of_a_name_in_turn(
    members: list[Member], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.transport.tcp.client.CONNECT_TIMEOUT", 3600)
    client = Client(name(members))
    reached: set[str] = set()
    async with asyncio.timeout(TIMEOUT):
        while len(reached) < len(members):
            async with client.connect() as link:
                reached.add(link.peer)


async def test_a_refusal_counts_although_other_machines_of_the_name_are_down(
    members: list[Member], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(f"{__name__}.HOSTS", [HOSTS[2], HOSTS[1]])
    with pytest.raises(NoMemberFound, match="another cluster key") as error:
        async with Client(name(members), key="f" * 32).connect():
            pass
    assert error.value.is_final


async def test_a_member_joins_all_members_of_a_name(
    members: list[Member], start: StartMember
) -> None:
    await connected(await start(1, join=name(members)), *members)
