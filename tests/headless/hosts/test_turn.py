"""Members without a route to each other connect through a TURN server."""

from __future__ import annotations

import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import msgspec
import pytest

from tests.headless.hosts.cluster import Cluster
from tests.headless.hosts.network import Network, network
from tests.headless.hosts.turn_server import needs_coturn, run_turn_server
from tests.waiting import eventually
from tools.harness.introducer import turn_secret_options
from wraft.introducer import IceServers
from wraft.introducer._ice_servers import TURN_SECONDS

pytestmark = needs_coturn

SECRET = "known to the introducer and the TURN server"
HOSTS = ("one", "two", "three")


@asynccontextmanager
async def separated(directory: Path, *hosts: str) -> AsyncIterator[tuple[Network, str]]:
    """Hosts with a route only to "middle", and the URL of the TURN server there."""
    async with network(*hosts, "middle") as created:
        for source in hosts:
            for destination in hosts:
                if source != destination:
                    await created.remove_route(source, destination)
        yield created, await run_turn_server(created, "middle", directory, SECRET)


def with_turn(directory: Path, url: str, secret: str) -> tuple[str, ...]:
    """Return the options of an introducer that tells members about the TURN server."""
    return ("--turn-url", url, *turn_secret_options(directory, secret))


@pytest.mark.nightly
async def test_members_connect_through_the_turn_server(tmp_path: Path) -> None:
    async with separated(tmp_path, *HOSTS) as (hosts, url):
        introducer = await hosts.run_introducer("middle", *with_turn(tmp_path, url, SECRET))
        cluster = Cluster(hosts, introducer, tmp_path, *HOSTS)
        await cluster.start()
        await cluster.wait_until_complete()
        for member in cluster.members:
            await member.commit(f"from {member.host}")
        assert await cluster.values() == ["from one", "from two", "from three"]
        assert all("middle" in direction for direction in await hosts.forwarded())


async def hints(cluster: Cluster, *options: str) -> list[str]:
    """Start members that cannot connect. Return the first hint of each.

    On a busy machine an attempt can time out before its cause is known, so some have no hint.
    """
    await cluster.start(*options)

    async def find() -> list[str] | None:
        found = [
            [str(event["hint"]) for event in member.events("ConnectionFailed") if event["hint"]]
            for member in cluster.members
        ]
        return [first for first, *_ in found] if all(found) else None

    found = await eventually(find, "a hint from each member")
    assert found is not None
    assert not any(member.events("PeerConnected") for member in cluster.members)
    return found


@pytest.mark.nightly
async def test_without_a_turn_server_each_member_says_that_none_is_known(tmp_path: Path) -> None:
    async with separated(tmp_path, "one", "two") as (hosts, _):
        introducer = await hosts.run_introducer("middle")
        for hint in await hints(Cluster(hosts, introducer, tmp_path, "one", "two")):
            assert "No TURN server is configured" in hint


@pytest.mark.nightly
@pytest.mark.parametrize("expired", [False, True], ids=["wrong secret", "expired credentials"])
async def test_with_invalid_credentials_each_member_says_that_the_server_refused_them(
    tmp_path: Path, expired: bool
) -> None:
    async with separated(tmp_path, "one", "two") as (hosts, url):
        options: tuple[str, ...] = ()
        if expired:
            introducer = await hosts.run_introducer("middle")
            servers = IceServers(turn_urls=(url,), turn_secret=SECRET)
            old = servers.for_member("someone", time.time() - 2 * TURN_SECONDS)
            options = ("--ice-servers", msgspec.json.encode(old).decode())
        else:
            introducer = await hosts.run_introducer(
                "middle", *with_turn(tmp_path, url, f"not {SECRET}")
            )
        for hint in await hints(Cluster(hosts, introducer, tmp_path, "one", "two"), *options):
            assert f"{url} provided no relay" in hint
