"""coturn relays with the configuration in `deploy/`, over UDP, TCP and TLS."""

from __future__ import annotations

import asyncio
import time
from pathlib import Path

import pytest
from aioice.turn import create_turn_endpoint

from tests.deploy.relays import configuration, use_relays
from tests.headless.coturn import needs_coturn, run_coturn
from tools.harness.introducer import IntroducerProcess, turn_secret_options
from tools.harness.ports import free_ports
from wraft.introducer import IceServers

pytestmark = needs_coturn


def test_the_turn_server_serves_many_members_concurrently(tmp_path: Path) -> None:
    port, tls_port = free_ports(2)
    servers = IceServers(turn_urls=(f"turn:127.0.0.1:{port}",), turn_secret="secret")

    async def allocate(members: int) -> set[tuple[str, int]]:
        relays = []
        try:
            for member in range(members):
                (server,) = servers.for_member(f"member-{member}", time.time())
                login = str(server.username), str(server.credential)
                relay, _ = await create_turn_endpoint(
                    asyncio.DatagramProtocol, ("127.0.0.1", port), *login
                )
                relays.append(relay)
            return {relay.get_extra_info("sockname") for relay in relays}
        finally:
            others = asyncio.all_tasks()
            for relay in relays:
                relay.close()
            await asyncio.gather(*asyncio.all_tasks() - others)

    with run_coturn(tmp_path, configuration(tmp_path, port, tls_port)[0]):
        assert len(asyncio.run(allocate(30))) == 30


def test_members_use_the_turn_server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    port, tls_port = free_ports(2)
    text, certificate = configuration(tmp_path, port, tls_port)
    monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
    urls = [
        f"turn:localhost:{port}",
        f"turn:localhost:{port}?transport=tcp",
        f"turns:localhost:{tls_port}?transport=tcp",
    ]
    introducer = IntroducerProcess()
    try:
        with run_coturn(tmp_path, text):
            options = [option for url in urls for option in ("--turn-url", url)]
            introducer.start(*options, *turn_secret_options(tmp_path, "secret"))
            assert asyncio.run(use_relays(introducer.url)) == urls
    finally:
        introducer.kill()
