"""Real members whose keeper has no space for their entries find a way out."""

import asyncio
from pathlib import Path

import pytest

from tests.unit.keeper.running import CONFIG, ignore_limits, keeper, member
from tests.waiting import eventually
from tools.harness.keeper_client import KeeperClient
from wraft.core._types import CONFIGURATION
from wraft.core.memory import MemoryStorage
from wraft.keeper._stored_copy import StoredCopy

pytestmark = pytest.mark.real_clock


async def test_a_small_state_stays_below_the_limit_through_snapshots(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ignore_limits(monkeypatch)
    async with keeper(tmp_path, "--keep-copy-bytes", "20000") as server:
        async with member(server.port, "a", MemoryStorage(), is_first=True) as (ann, _):
            term = ann.status().term
            for number in range(30):
                await ann.propose(str(number).ljust(3000))
            assert ann.status().term == term
        assert server.metrics.keeper_refusals["quota"]
        async with member(server.port, "b", MemoryStorage()) as (bob, _):
            assert await bob.propose("+!") == 3001


async def test_a_command_that_is_too_large_waits_without_a_flood(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ignore_limits(monkeypatch)
    monkeypatch.setattr("wraft.keeper._stored_copy._QUOTA_SECONDS", 0)
    async with (
        keeper(tmp_path, "--keep-copy-bytes", "20000") as server,
        member(server.port, "a", MemoryStorage(), is_first=True) as (ann, transport),
    ):
        waiting = asyncio.ensure_future(ann.propose("x" * 45_000))
        await eventually(lambda: transport.keepers[0].error)
        assert "limit of 20,000 bytes" in str(transport.keepers[0].error)

        loop = asyncio.get_running_loop()
        began, before = loop.time(), server.metrics.keeper["requests"]
        await eventually(lambda: server.metrics.keeper["requests"] > before + 50)
        heartbeats = (loop.time() - began) / CONFIG.heartbeat_interval
        assert server.metrics.keeper["requests"] - before < 4 * heartbeats + 10
        assert not waiting.done()
        waiting.cancel()


async def test_a_stranger_cannot_use_up_the_reserve_of_another_cluster(tmp_path: Path) -> None:
    async with keeper(tmp_path, "--keep-total-bytes", "500000") as server:
        async with member(server.port, "a", MemoryStorage(), is_first=True) as (ann, _):
            await ann.propose("milk")
        for power in range(21, -1, -1):
            async with KeeperClient(server.port, room=1) as eve:
                await eve.enter()
                await eve.read()
                with pytest.raises(AssertionError, match="is full"):  # noqa: PT012
                    while True:
                        await eve.append(bytes(2**power), kind=CONFIGURATION)
        async with (
            asyncio.timeout(60),
            member(server.port, "b", MemoryStorage()) as (bob, _),
        ):
            assert await bob.read(lambda state: state.text) == "milk"


async def test_a_member_that_replaces_its_snapshot_on_exit_uploads_it_first(tmp_path: Path) -> None:
    async with keeper(tmp_path) as server:
        storage = MemoryStorage()
        async with member(server.port, "a", storage, is_first=True, snapshot_on_exit=True) as (
            ann,
            _,
        ):
            for sign in "xx++":
                await ann.propose(sign * 150_000)
            ann.admin.take_snapshot()
        async with member(server.port, "b", MemoryStorage()) as (_, transport):
            assert await eventually(lambda: transport.keepers[0].used_bytes) < 500_000


async def test_short_visits_add_up_to_a_large_snapshot(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Two members with different snapshots take turns, and each visit has time for one chunk."""

    def add_slowly(copy: StoredCopy, name: bytes, offset: int, data: bytes) -> None:
        if len(offsets) >= allowed:
            raise TimeoutError
        add_chunk(copy, name, offset, data)
        offsets.append(offset)

    add_chunk, offsets, allowed = StoredCopy.add_chunk, list[int](), 0
    monkeypatch.setattr(StoredCopy, "add_chunk", add_slowly)
    # Otherwise a timeout also rolls back a chunk in the same transaction, which was counted.
    monkeypatch.setattr("wraft.keeper._group_commit._MAX_JOBS", 1)
    # On a busy machine, commands look slow, which would cause further snapshots.
    monkeypatch.setattr("wraft.core._journal.writer._SLOW_SECONDS_PER_BYTE", 1)
    storages = {"a": MemoryStorage(), "b": MemoryStorage()}
    async with keeper(tmp_path) as server:
        for name, storage in storages.items():
            async with member(server.port, name, storage, is_first=name == "a") as (node, _):
                await node.propose(name * 80_000)
                node.admin.take_snapshot()
        for name in "babab":
            allowed += name == "a" or not allowed
            async with member(server.port, name, storages[name]) as (node, _):
                await node.propose("+!")
                await node.propose("+!")
                while name == "b" and len(offsets) < allowed:
                    await node.read(lambda _: None)
        assert offsets == [*range(0, 80_000, CONFIG.snapshot_chunk_bytes)]
        async with member(server.port, "c", MemoryStorage()) as (newcomer, transport):
            assert await newcomer.read(lambda state: state.text) == "b" * 80_000 + "!" * 10
            assert transport.keepers[0].used_bytes < 100_000
