"""A limit gets a clear sentence, and loses nothing."""

import asyncio
import shutil
import sqlite3
import threading
import time
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from websockets.exceptions import ConnectionClosed, InvalidStatus
from websockets.frames import Frame, Opcode

from tests.unit.keeper.running import keeper, last_refusal
from tests.waiting import eventually
from tools.harness.keeper_client import KeeperClient
from wraft.cli import main
from wraft.core._types import CONFIGURATION, NOOP, next_generation
from wraft.core._wire.codec import encode_header, encode_message
from wraft.core._wire.messages import (
    Header,
    InstallSnapshot,
    Removal,
    RequestVote,
    SnapshotReply,
    VoteReply,
)
from wraft.keeper import _group_commit as group_commit
from wraft.keeper._stored_copy import OWN_RESERVE
from wraft.transport.keeper.frames import SEAL_BYTES, Copy, Create, Delete, Ping, Raft, Rejection

pytestmark = pytest.mark.real_clock


def from_address(port: int, address: str, room: int) -> KeeperClient:
    return KeeperClient(port, room, additional_headers={"X-Forwarded-For": address})


async def refusal_of(client: KeeperClient, *items: bytes) -> Rejection:
    await client.post(client.next_entries(items))
    return await client.expect(Rejection)


async def upload(client: KeeperClient, size: int) -> int:
    """Send a snapshot of the whole log. Return how many bytes the copy has afterwards."""
    name, data = size.to_bytes(8), bytes(size + SEAL_BYTES)
    await client.post(InstallSnapshot(client.term, *client.last, size, name, 0, data))
    assert (await client.reply(SnapshotReply)).offset == size
    return (await client.ask(Ping())).used_bytes


async def test_a_leader_cannot_make_a_copy_grow_step_by_step(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.keeper._stored_copy.SMALLEST_RESERVE", 0)
    for is_first in True, False:
        async with (
            keeper(tmp_path, "--keep-copy-bytes=10000") as server,
            KeeperClient(server.port) as eve,
        ):
            await eve.ask(eve.hello())
            if is_first:
                await eve.ask(Create())
                await eve.append(bytes(17_000))
            await eve.read()
            assert "limit of 10,000 bytes" in (await refusal_of(eve, bytes(3000))).message


@pytest.mark.parametrize(
    "option, size, reason, sentence",
    [
        ("copy-bytes=6000", 1500, "quota", "limit of 6,000 bytes"),
        ("total-bytes=90000", 1500 + OWN_RESERVE // 4, "full", "is full"),
    ],
)
async def test_without_space_members_still_read_elect_and_shrink(
    *,
    option: str,
    size: int,
    reason: str,
    sentence: str,
    location: str,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("wraft.keeper._stored_copy.SMALLEST_RESERVE", 0)
    async with (
        keeper(location, f"--keep-{option}") as server,
        KeeperClient(server.port) as ann,
    ):
        await ann.enter()
        await ann.append(bytes(9000))
        refusal = await refusal_of(ann, bytes(size))
        assert refusal.reason == reason
        assert sentence in refusal.message
        assert await ann.read() == [bytes(9000)]

        ann.term = 2
        await ann.post(RequestVote(2, 1, 1, pre=False))
        assert (await ann.reply(VoteReply)).granted
        await ann.append(bytes(100), kind=NOOP)
        await ann.append(bytes(1000), kind=CONFIGURATION)
        assert await upload(ann, 2000) < 2300
        await ann.append(bytes(1000))


async def test_the_reserve_has_an_end(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wraft.keeper._stored_copy.SMALLEST_RESERVE", 1 << 18)
    async with (
        keeper(tmp_path, "--keep-copy-bytes", "10000") as server,
        KeeperClient(server.port) as ann,
    ):
        await ann.enter()
        await ann.append(bytes(1_000_000), kind=CONFIGURATION)
        await ann.post(ann.next_entries([bytes(100_000)], CONFIGURATION))
        assert (await ann.expect(Rejection)).reason == "quota"


@pytest.mark.parametrize(
    "option, stored, size",
    [("--keep-copy-bytes=10000", 900_000, 100_000), ("--keep-total-bytes=70000", 15_000, 3000)],
)
async def test_commands_of_earlier_leaders_leave_space_for_the_next_one(
    tmp_path: Path, option: str, stored: int, size: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.keeper._stored_copy.SMALLEST_RESERVE", 1 << 18)
    async with keeper(tmp_path, option) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        await ann.append(bytes(stored), kind=CONFIGURATION)
        await ann.post(replace(ann.next_entries([bytes(size)]), term=2))
        await ann.expect(Rejection)
        ann.term = 2
        await ann.append(bytes(size), kind=CONFIGURATION)


async def test_a_removal_deletes_a_copy_unless_it_is_late_or_by_a_forcing(tmp_path: Path) -> None:
    async with keeper(tmp_path) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        await ann.append(b"one")
        await ann.append(b"two")
        forced = next_generation(1)
        for removal in Removal(0, 1), Removal(9, forced):
            await ann.post(removal)
        other = encode_message(Removal(9, 1), encode_header(Header("other")))
        await ann.send(Raft(ann.keeper_id, other))
        assert await ann.read() == [b"one", b"two"]
        await ann.post(Removal(1, 1))
        assert (await ann.expect(Copy)).keeper_id is None


async def test_a_snapshot_that_is_too_large_does_not_keep_a_smaller_one_out(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.keeper._stored_copy.SMALLEST_RESERVE", 0)
    async with (
        keeper(tmp_path, "--keep-copy-bytes", "6000") as server,
        KeeperClient(server.port) as ann,
    ):
        await ann.enter()
        await ann.append(bytes(5000))
        assert await upload(ann, 11_000) == 5128
        assert await ann.read() == [bytes(5000)]
        await ann.post(InstallSnapshot(1, 9, 1, 11_000, b"of entries that it lacks", 0, bytes(99)))
        assert (await ann.expect(Rejection)).reason == "quota"
        assert await upload(ann, 100) < 400


async def test_a_disk_that_is_nearly_full_takes_no_new_copy_and_only_small_commands(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with (
        keeper(tmp_path) as server,
        KeeperClient(server.port) as ann,
        KeeperClient(server.port, room=1) as other,
    ):
        await ann.enter()
        with monkeypatch.context() as patch:
            patch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=50_000_000))
            assert (await refusal_of(ann, bytes(OWN_RESERVE // 4))).reason == "full"
            with pytest.raises(AssertionError, match="is full"):
                await other.enter()
            await ann.append(b"", kind=NOOP)
        await ann.append(bytes(OWN_RESERVE // 4))


async def test_an_address_starts_only_so_many_copies(tmp_path: Path) -> None:
    async with keeper(tmp_path, "--keep-address-copies", "2") as server:
        async with from_address(server.port, "192.0.2.1", room=0) as ann:
            await ann.enter()
            await ann.ask(Create())  # it has one already
            await ann.ask(Delete(ann.keeper_id))
            await ann.ask(Create())
        async with from_address(server.port, "192.0.2.1", room=1) as ann:
            with pytest.raises(AssertionError, match="created 2 copies on this server today"):
                await ann.enter()
        for address, room in ("192.0.2.1", 0), ("192.0.2.2", 1):
            async with from_address(server.port, address, room) as bob:
                await bob.enter()


async def fill(client: KeeperClient) -> None:
    """Append empty entries, which count the most for their size, until they are rejected."""
    while True:
        await client.append(*[b""] * 100)


async def test_an_address_fills_only_its_share(location: str) -> None:
    options = ("--keep-total-bytes=10000000", "--keep-copy-bytes=1000000")
    async with keeper(location, *options) as server:
        async with from_address(server.port, "192.0.2.1", room=0) as ann:
            await ann.enter()
        async with from_address(server.port, "192.0.2.1", room=1) as eve:
            await eve.enter()
            with pytest.raises(AssertionError, match="share of the space"):
                await fill(eve)
            await eve.append(b"", kind=NOOP)  # It can still elect a leader.
        assert 400_000 < server.metrics.keeper["stored_bytes"] <= 500_000
    async with (
        keeper(location, *options) as server,  # A restart forgets nothing.
        from_address(server.port, "192.0.2.1", room=2) as more,
        from_address(server.port, "192.0.2.2", room=1) as eve,
        from_address(server.port, "192.0.2.2", room=3) as bob,
    ):
        with pytest.raises(AssertionError, match="share of the space"):
            await more.enter()
        await bob.enter()
        await bob.append(bytes(100_000))
        await eve.enter()
        await eve.ask(Delete(eve.keeper_id))
        assert (await more.ask(Create())).keeper_id


async def test_the_share_of_an_address_shrinks_with_the_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=80_000_000))
    async with keeper(tmp_path) as server, from_address(server.port, "192.0.2.1", 0) as eve:
        await eve.enter()
        assert "share of the space" in (await refusal_of(eve, bytes(200_000))).message


async def test_the_waiting_requests_of_an_address_have_a_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.keeper._server._TOTAL_PENDING_BYTES", 1_000_000)
    disk = threading.Event()
    async with (
        keeper(tmp_path) as server,
        from_address(server.port, "192.0.2.1", 0) as first,
        from_address(server.port, "192.0.2.1", 1) as second,
        from_address(server.port, "192.0.2.2", 2) as ann,
    ):
        for client in first, second, ann:
            await client.enter()
        assert server._keeper is not None
        server._keeper._jobs._thread.submit(disk.wait)
        try:
            await first.post(first.next_entries([b""] * 4096))
            await eventually(lambda: server.metrics.keeper["requests"] == 1)
            assert "too much" in (await refusal_of(second, b"milk")).message
            await ann.post(ann.next_entries([b"milk"]))
            await eventually(lambda: server.metrics.keeper["requests"] == 2)
        finally:
            disk.set()
        await first.expect(Raft)
        await first.append(b"milk")


async def test_the_waiting_requests_of_all_addresses_have_a_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.keeper._server._TOTAL_PENDING_BYTES", 1_000_000)
    disk = threading.Event()
    async with (
        keeper(tmp_path) as server,
        from_address(server.port, "192.0.2.1", 0) as first,
        from_address(server.port, "192.0.2.2", 1) as second,
    ):
        for client in first, second:
            await client.enter()
        assert server._keeper is not None
        server._keeper._jobs._thread.submit(disk.wait)
        try:
            await first.post(first.next_entries([bytes(600_000)]))
            await eventually(lambda: server.metrics.keeper["requests"] == 1)
            assert "is busy" in (await refusal_of(second, bytes(600_000))).message
        finally:
            disk.set()


async def test_the_incomplete_messages_of_an_address_have_a_limit(tmp_path: Path) -> None:
    async def begin_message(client: KeeperClient, size: int) -> None:
        client.socket.transport.write(
            Frame(Opcode.BINARY, bytes(size), fin=False).serialize(mask=True)
        )
        await (await client.socket.ping())

    async with (
        keeper(tmp_path, "--address-buffer-bytes=8000000") as server,
        from_address(server.port, "192.0.2.1", 0) as first,
        from_address(server.port, "192.0.2.1", 1) as second,
        from_address(server.port, "192.0.2.1", 2) as third,
        from_address(server.port, "192.0.2.2", 3) as ann,
    ):
        for client in first, second, third, ann:
            await client.enter()
        await begin_message(ann, 4_100_000)
        await begin_message(first, 4_100_000)
        await begin_message(second, 4_000_000)
        with pytest.raises(ConnectionClosed):
            await first.expect(Copy)
        assert server.metrics.refusals == {"buffers_full": 1}
        await eventually(lambda: server.metrics.keeper["members"] == 3)
        for _ in range(3):  # Neither complete messages nor closed connections count.
            await third.append(bytes(2_000_000))
        assert server.metrics.refusals == {"buffers_full": 1}
        for client in second, ann:
            client.socket.transport.abort()


async def test_copies_that_nobody_uses_are_deleted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def set_day(day: int) -> None:
        clock = SimpleNamespace(time=lambda: day * 86_400, monotonic=time.monotonic)
        monkeypatch.setattr(group_commit, "time", clock)

    async def visit(room: int) -> None:
        async with KeeperClient(server.port, room) as ann:
            await ann.enter()

    set_day(100)
    async with keeper(tmp_path) as server:
        await asyncio.gather(*map(visit, range(40)))
        set_day(120)
        await visit(0)
    set_day(140)  # the third day on which the keeper runs
    async with keeper(tmp_path, "--keep-days", "1") as server:
        await eventually(lambda: server.metrics.keeper["expired"] == 39)
        for room in 0, 1:
            async with KeeperClient(server.port, room) as ann:
                assert ((await ann.ask(ann.hello())).keeper_id is None) == bool(room)


async def test_by_default_a_copy_outlasts_ten_years_without_a_visit(tmp_path: Path) -> None:
    async with keeper(tmp_path) as server, KeeperClient(server.port) as ann:
        await ann.enter()
    with closing(sqlite3.connect(tmp_path / "keeper.sqlite3")) as database, database:
        database.executemany("INSERT INTO keeper_days VALUES (?)", zip(range(3650)))
    async with keeper(tmp_path) as server:  # Each start begins with a sweep.
        async with KeeperClient(server.port, 1) as bob:
            await bob.enter()
        async with KeeperClient(server.port) as ann:
            assert (await ann.ask(ann.hello())).keeper_id is not None


@pytest.mark.parametrize("days", [(20_000, 30_000, 20_000), (20_000, 0, 20_001)])
async def test_a_wrong_date_deletes_no_copy(
    days: tuple[int, ...], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each start begins with a sweep, and then gets a new copy."""
    for room, day in enumerate(days):
        clock = SimpleNamespace(time=lambda day=day: day * 86_400, monotonic=time.monotonic)
        monkeypatch.setattr(group_commit, "time", clock)
        async with keeper(tmp_path, "--keep-days", "30") as server:
            async with KeeperClient(server.port, room) as ann:
                await ann.enter()
            for earlier in range(room):
                async with KeeperClient(server.port, earlier) as ann:
                    assert (await ann.ask(ann.hello())).keeper_id is not None


async def test_the_members_of_a_room_are_limited(tmp_path: Path) -> None:
    async with (
        keeper(tmp_path, room_members=2) as server,
        KeeperClient(server.port) as ann,
        KeeperClient(server.port, member="bob") as bob,
        KeeperClient(server.port, 0, "eve") as eve,
    ):
        await ann.enter()
        await bob.enter()
        await eve.send(eve.hello())
        assert "2 open windows" in (await last_refusal(eve)).message


async def test_the_introducer_counts_connections_and_checks_origins(tmp_path: Path) -> None:
    async with (
        keeper(tmp_path, "--address-connections=1", "--origin=https://a.example") as server,
        from_address(server.port, "192.0.2.1", 0),
    ):
        second = from_address(server.port, "192.0.2.1", 0)
        with pytest.raises(AssertionError, match="limit of 1 connections"):
            await second.__aenter__()
        await second.__aexit__()
        with pytest.raises(InvalidStatus, match="403"):
            await KeeperClient(server.port, origin="https://b.example").__aenter__()


async def test_an_address_that_sends_too_much_is_read_more_slowly(tmp_path: Path) -> None:
    async with (
        keeper(tmp_path, address_rate=1) as server,
        from_address(server.port, "192.0.2.1", 0) as greedy,
        from_address(server.port, "192.0.2.2", 1) as ann,
    ):
        await greedy.enter()
        await greedy.post(greedy.next_entries([bytes(200_000)]))  # for more than two minutes
        await ann.enter()
        for _ in range(15):
            await ann.append(b"milk")
            await asyncio.sleep(0.01)
        assert server.metrics.keeper["requests"] == 15
        await greedy.__aexit__()


@pytest.mark.parametrize(
    "arguments", [["--keep-days", "3"], ["--keep", ""], ["--keep", "x", "--keep-days", "-1"]]
)
def test_wrong_options_are_refused(
    arguments: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["introducer", *arguments]) == 2
    assert "--keep" in capsys.readouterr().err.splitlines()[-1]
