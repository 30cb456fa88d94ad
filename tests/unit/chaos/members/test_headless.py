"""A run notices a process that ends by itself."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.chaos.members.headless import Headless
from tests.chaos.members.member import Session, Unavailable
from wraft.transport.common.cluster_key import Durability, new_key


@pytest.fixture
async def member(tmp_path: Path) -> AsyncIterator[Headless]:
    session = Session(Durability.DISK, introducer="ws://127.0.0.1:9/v1")  # nothing listens there
    session.key = new_key(Durability.DISK)
    member = Headless("a", session, tmp_path / "a", target_size=3)
    yield member
    await member.kill()


async def test_a_process_that_fails_says_why_and_cannot_have_faults(
    member: Headless, tmp_path: Path
) -> None:
    (tmp_path / "a").write_text("not a folder")
    await member.start()
    assert member._process is not None
    await asyncio.to_thread(member._process.wait)
    assert "its process ended" in member.ended
    with pytest.raises(Unavailable):
        await member.freeze()
    with pytest.raises(Unavailable):
        await member.slow_down(5.0)


async def test_a_process_that_the_run_stops_has_not_ended_by_itself(member: Headless) -> None:
    await member.start()
    while True:
        try:
            await member.status()
            break
        except Unavailable:
            assert not member.ended
            await asyncio.sleep(0.05)
    closing = asyncio.create_task(member.close())
    while not closing.done():
        assert member.ended == ""
        await asyncio.sleep(0)
