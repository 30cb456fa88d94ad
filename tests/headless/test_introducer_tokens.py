"""An introducer that admits only clients with a token of its site."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import jwt

from tests.headless.processes import wraft
from tests.waiting import eventually
from wraft import introducer
from wraft.node._member.network import Network, for_operator, parts_of
from wraft.transport.webrtc import IntroducerState
from wraft.transport.webrtc.native import NativeTransport

SECRET = "north" * 7


def write_token(file: Path, seconds: float) -> None:
    """Write a token that expires in so many seconds."""
    file.write_text(
        jwt.encode({"exp": time.time() + seconds}, jwt.Key.load(SECRET, "HS256")) + "\n"
    )


@asynccontextmanager
async def member(url: str, file: Path) -> AsyncIterator[NativeTransport]:
    """Let a member connect with the token in a file, until it is admitted or refused."""
    network = Network(introducer=url, introducer_token_file=file)
    (transport,) = parts_of(network.make_transport("0" * 32))
    assert isinstance(transport, NativeTransport)
    await transport.start("a" * 16, lambda *_: None, lambda _: None)
    try:
        await eventually(lambda: transport.introducer_state is not IntroducerState.CONNECTING)
        yield transport
    finally:
        await transport.stop()


async def test_a_member_uses_the_token_in_its_file(tmp_path: Path) -> None:
    file = tmp_path / "token"
    async with introducer.serve(token_secret=SECRET) as server:
        async with member(server.url, file) as one:
            assert one.introducer_state is IntroducerState.REFUSED
            assert "This device has no token for this site" in (one.error or "")
            operators_text = for_operator(one.introducers[0]).error or ""
            assert "--introducer-token-file" in operators_text
            assert "page" not in operators_text
        write_token(file, 300)
        async with member(server.url, file) as one:
            assert one.introducer_state is IntroducerState.JOINED


async def test_the_doctor_says_what_is_wrong_with_the_token(tmp_path: Path) -> None:
    file = tmp_path / "token"
    async with introducer.serve(token_secret=SECRET) as server:
        options = ("--json", "--introducer", server.url, "--introducer-token-file", str(file))
        write_token(file, -300)
        result = await asyncio.to_thread(wraft, "doctor", *options)
        error = json.loads(result.out)["findings"][-1]
        assert error["subject"] == "room"
        assert "This device's token has expired" in error["text"]
        write_token(file, 300)
        result = await asyncio.to_thread(wraft, "doctor", *options)
        assert result.code == 0, result.out
