"""Who lacks the key of a room can neither read nor change it. Nobody can harm the other rooms."""

import contextlib
import logging
import time
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from random import Random

import jwt
import msgspec
import pytest
from msgspec import Struct
from msgspec.structs import replace
from websockets.exceptions import ConnectionClosed

from tests.unit.keeper.running import close_code, keeper, last_refusal
from tests.waiting import eventually
from tools.harness.keeper_client import HEADER, KeeperClient
from wraft.core._types import MAX_COUNT, NOOP, Entry
from wraft.core._wire.codec import encode_header, encode_message
from wraft.core._wire.messages import (
    AppendEntries,
    FetchLog,
    Header,
    InstallSnapshot,
    Message,
    RequestVote,
)
from wraft.introducer import KeeperError, Server, serve
from wraft.transport.keeper.frames import (
    MAX_FRAME_BYTES,
    Copy,
    Create,
    Delete,
    Hello,
    Raft,
    Rejection,
    encode_frame,
)

pytestmark = pytest.mark.real_clock


@contextlib.asynccontextmanager
async def guarded(
    location: Path | str, caplog: pytest.LogCaptureFixture
) -> AsyncIterator[tuple[Server, KeeperClient]]:
    """A keeper with a member in room 0, who must notice nothing of the block."""
    async with keeper(location) as server, KeeperClient(server.port) as ann:
        await ann.enter()
        await ann.append(b"secret")
        yield server, ann
        await ann.append(b"later")
        assert await ann.read() == [b"secret", b"later"]
    assert [record for record in caplog.records if record.levelno >= logging.WARNING] == []


def without_key(eve: KeeperClient, ann: KeeperClient) -> bytes:
    return encode_frame(replace(eve.hello(), public_key=ann.hello().public_key))


FIRST_FRAMES: dict[str, Callable[[KeeperClient, KeeperClient], bytes | str]] = {
    "another key": without_key,
    "a replay": lambda _, ann: encode_frame(ann.hello()),
    "no point of the curve": lambda *_: encode_frame(Hello(b"\xff" * 32, bytes(64), "eve")),
    "signed for another keeper": lambda eve, _: encode_frame(eve.hello(host="other.example")),
    "signed for another port": lambda eve, _: encode_frame(eve.hello(host="127.0.0.1:1")),
    "the id of a keeper": lambda eve, _: encode_frame(replace(eve.hello(), member="@0")),
    "no Hello": lambda _, ann: encode_frame(Delete(ann.keeper_id)),
    "text": lambda *_: "hello",
    "empty": lambda *_: b"",
    "deep": lambda *_: b"\x92\x0a" + b"\x91" * 100_000 + b"\x00",
}


@pytest.mark.parametrize("kind", FIRST_FRAMES)
async def test_a_stranger_gets_only_a_refusal(
    kind: str, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async with guarded(tmp_path, caplog) as (server, ann), KeeperClient(server.port, 1) as eve:
        await eve.socket.send(FIRST_FRAMES[kind](eve, ann))
        with contextlib.suppress(ConnectionClosed):
            await eve.send(Delete(ann.keeper_id))
        first = await eve.expect(Struct)
        assert isinstance(first, Rejection)
        assert first.reason == "invalid"
        await close_code(eve)


async def test_the_id_of_a_copy_is_of_no_use_in_another_room(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async with guarded(tmp_path, caplog) as (server, ann), KeeperClient(server.port, 1) as eve:
        await eve.enter()
        eve.keeper_id = ann.keeper_id
        await eve.post(FetchLog(0, 1000))
        await eve.ask(Delete(ann.keeper_id))
        assert not any(isinstance(frame, Raft) for frame in eve.passed)


async def test_a_keeper_with_a_name_does_not_believe_the_request(tmp_path: Path) -> None:
    """A dishonest keeper could pass the challenge on to its own member, and choose `Host`."""
    async with keeper(tmp_path, "--keep-host", "Example.org") as server:
        async with KeeperClient(server.port) as eve:
            await eve.send(eve.hello())
            assert "--keep-host" in (await last_refusal(eve)).message
        async with KeeperClient(server.port) as ann:
            await ann.ask(ann.hello(host="example.org:443"))


async def test_a_keeper_without_a_name_does_not_believe_the_request(tmp_path: Path) -> None:
    async with keeper(tmp_path) as server:
        eve = KeeperClient(server.port, host="127.0.0.1")
        eve.url = eve.url.replace("127.0.0.1", "other.example")
        async with eve:
            await eve.send(eve.hello())
            assert "--keep-host" in (await last_refusal(eve)).message
        async with KeeperClient(server.port) as ann:
            await ann.ask(ann.hello(host=f"wraft0.localhost:{server.port}"))


async def test_a_keeper_for_other_machines_does_not_start_without_a_name(tmp_path: Path) -> None:
    with pytest.raises(KeeperError, match="Add --keep-host"):
        await serve(None, keep=str(tmp_path)).__aenter__()


def sign(secret: str) -> str:
    return jwt.encode({"exp": time.time() + 600}, jwt.Key.load(secret, "HS256"))


async def test_a_keeper_with_tokens_admits_only_visitors_of_the_site(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("INTRODUCER_TOKEN_SECRET", "s" * 32)
    async with keeper(tmp_path) as server:
        for token in "", sign("t" * 32):
            async with KeeperClient(server.port) as eve:
                await eve.send(eve.hello(token))
                assert (await last_refusal(eve)).reason == "token"
        async with KeeperClient(server.port) as ann:
            await ann.ask(ann.hello(sign("s" * 32)))


async def test_a_silent_stranger_is_sent_away(tmp_path: Path) -> None:
    async with keeper(tmp_path, join_seconds=3) as server, KeeperClient(server.port) as eve:
        assert (await last_refusal(eve)).reason == "limit"


async def test_only_a_room_with_a_copy_takes_large_frames(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async with guarded(tmp_path, caplog) as (server, _):
        for has_copy, size in (False, 300_000), (True, MAX_FRAME_BYTES + 1):
            async with KeeperClient(server.port, 1) as eve:
                await eve.ask(eve.hello())
                if has_copy:
                    await eve.ask(Create())
                    await eve.append(bytes(300_000))
                # Only the header of a frame: the keeper must not wait for the rest.
                eve.socket.transport.write(b"\x82\xff" + size.to_bytes(8) + b"mask")
                assert await close_code(eve) == 1009


async def test_a_member_that_asks_and_never_reads_is_sent_away(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async with guarded(tmp_path, caplog) as (server, _), KeeperClient(server.port, 1) as eve:
        await eve.enter()
        await eve.append(bytes(250_000))
        eve.socket.transport.pause_reading()
        for _ in range(200):
            await eve.post(FetchLog(0, 1))
        await eventually(lambda: server.metrics.refusals.get("slow_reader"))
        await eventually(lambda: server.metrics.keeper["rooms"] == 1)


def extreme_request(rng: Random) -> Message:
    def number() -> int:
        return rng.choice([0, 1, 2, 2**31, 2**52, MAX_COUNT // 2, MAX_COUNT - 1, MAX_COUNT])

    term, index, size = number(), number(), rng.choice([1, number()])
    earlier = rng.choice([term, number()])
    entries = (Entry(min(index + 1, MAX_COUNT), term, NOOP, b""),)
    name, first = bytes([rng.randrange(3)]), min(index, MAX_COUNT // 2)
    requests: list[Message] = [
        RequestVote(term, index, earlier, pre=False),
        FetchLog(index, number(), number()),
        AppendEntries(term, index, earlier, number(), entries, number()),
        InstallSnapshot(term, first, earlier, size, name, rng.choice([0, number()]), bytes(29)),
    ]
    return rng.choice(requests)


async def test_extreme_numbers_cause_no_error(
    location: str, caplog: pytest.LogCaptureFixture
) -> None:
    rng = Random(1)
    async with guarded(location, caplog) as (server, _), KeeperClient(server.port, 1) as eve:
        await eve.enter()
        for _ in range(20):
            for _ in range(100):
                await eve.post(extreme_request(rng))
            await eve.send(Delete(eve.keeper_id))
            while True:
                with contextlib.suppress(AssertionError):  # "quota"
                    await eve.expect(Copy)
                    break
            await eve.ask(Create())
        assert set(server.metrics.keeper_refusals) <= {"quota"}


@pytest.mark.parametrize(
    "payload",
    [
        b"",
        b"\x09newer",
        HEADER + b"\x95\x16\x00\x00\x00" + b"\x91" * 100_000 + b"\x00",
        HEADER + msgspec.msgpack.encode(FetchLog(2**64 - 1)),
        HEADER + msgspec.msgpack.encode(FetchLog(-1)),
        HEADER + msgspec.msgpack.encode(InstallSnapshot(1, 1, 1, 1, bytes(9999), 0, bytes(29))),
        HEADER
        + msgspec.msgpack.encode(AppendEntries(1, 0, 0, 0, (Entry(1, 1, NOOP, bytes(999)),))),
        HEADER
        + msgspec.msgpack.encode(AppendEntries(1, 0, 0, 0, (Entry(1, 1, NOOP, b""),) * 5000)),
        encode_message(FetchLog(0), encode_header(Header("c" * 128, 0, "s" * 110))),
    ],
    ids=[
        "empty",
        "newer",
        "deep",
        "too large",
        "negative",
        "long name",
        "no-op",
        "many entries",
        "long id",
    ],
)
async def test_a_damaged_request_ends_only_its_connection(
    payload: bytes, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async with guarded(tmp_path, caplog) as (server, _), KeeperClient(server.port, 1) as eve:
        await eve.enter()
        await eve.send(Raft(eve.keeper_id, payload))
        assert (await last_refusal(eve)).reason == "invalid"
