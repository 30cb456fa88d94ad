"""In a network that blocks UDP, the doctor and the page /check say so. A relay over TCP works."""

from __future__ import annotations

import json
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from tests.browser.site import build_all
from tests.headless.hosts.network import Network, network
from tests.headless.hosts.turn_server import needs_coturn, run_turn_server
from tests.headless.hosts.window import open_page
from tools.harness.introducer import turn_secret_options
from wraft.web._shell.page.settings import site_json

pytestmark = [needs_coturn, pytest.mark.slow]


@asynccontextmanager
async def office(directory: Path) -> AsyncIterator[tuple[Network, str, str]]:
    """A host without UDP, the URL of the introducer, and that of the TURN server."""
    async with network("office", "server") as hosts:
        turn = await run_turn_server(hosts, "server", directory, "secret")
        options = (
            "--stun-url",
            turn.replace("turn:", "stun:"),
            *turn_secret_options(directory, "secret"),
        )
        urls = ("--turn-url", turn, "--turn-url", f"{turn}?transport=tcp")
        introducer = await hosts.run_introducer("server", *options, *urls)
        await hosts.block_udp("office")
        yield hosts, introducer, turn


async def test_the_doctor_names_the_servers_that_do_not_respond(tmp_path: Path) -> None:
    lines: list[str] = []
    async with office(tmp_path) as (hosts, introducer, turn):
        command = (sys.executable, "-m", "wraft", "doctor", "--json")
        program = await hosts.run(
            "office", *command, "--introducer", introducer, on_line=lines.append
        )
        assert await program.wait() == 1
    findings = json.loads("".join(lines))["findings"]
    texts = [one["text"] for one in findings if one["subject"] in {"STUN", "TURN"}]
    assert texts == [
        f"{turn.replace('turn:', 'stun:')} does not respond.",
        f"{turn} does not respond.",
        f"{turn}?transport=tcp relays packets.",
    ]
    assert "this network blocks UDP" in next(one["advice"] for one in findings if one["advice"])


@pytest.mark.nightly
@pytest.mark.browser
async def test_the_page_says_that_there_is_no_direct_way(tmp_path: Path, browser_name: str) -> None:
    site = tmp_path / "site"
    site.mkdir()
    for entry in build_all().iterdir():
        (site / entry.name).symlink_to(entry)
    async with office(tmp_path) as (hosts, introducer, _):
        (site / "site.json").unlink()
        (site / "site.json").write_text(site_json(introducer, (), 3))
        async with open_page(hosts, "office", site, browser_name, "check/") as page:
            await page.wait_for_selector("[data-check]")
            assert "in any network" in await page.inner_text("[data-field=answer]")
            failed = page.locator('[data-result="fails"] strong')
            assert await failed.all_text_contents() == ["Direct way (STUN)"]
