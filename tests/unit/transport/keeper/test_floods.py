"""A server without a vote cannot keep a member busy, whatever it sends."""

import asyncio
from contextlib import AsyncExitStack
from itertools import count
from unittest.mock import AsyncMock, Mock

import msgspec
import pytest
from msgspec.structs import replace

from tests.unit.core.kept_cluster import Items
from tests.unit.transport.keeper.floods import (
    FLOODS,
    PADDING,
    crowd,
    flooding,
    offers,
)
from tests.unit.transport.keeper.keepers import SETTINGS, Endpoint, Room, id_of
from tests.waiting import eventually
from wraft.core import Config, Node
from wraft.core._wire import decoding
from wraft.core._wire.codec import (
    EMPTY_HEADER,
    decode_header,
    decode_keeper_message,
    encode_header,
    encode_message,
)
from wraft.core._wire.messages import FetchReply
from wraft.core.errors import MalformedMessage
from wraft.core.memory import MemoryStorage
from wraft.transport.common import CombinedTransport, Kind, new_key
from wraft.transport.keeper import _connection, frames
from wraft.transport.keeper._connection import KeeperConnection
from wraft.transport.keeper._platform import Flooded
from wraft.transport.keeper.native import NativeKeeperTransport
from wraft.transport.tcp import TcpTransport

pytestmark = pytest.mark.real_clock


@pytest.mark.parametrize("flood", FLOODS)
async def test_a_flood_does_not_stop_a_devices_only_cluster(flood: str) -> None:
    key, has_begun = new_key(kind=Kind.DEVICES), asyncio.Event()
    nodes, join = list[Node[Items]](), list[str]()
    async with AsyncExitStack() as stack:
        url = await stack.enter_async_context(flooding(FLOODS[flood](), has_begun))
        for name in "ann", "bob", "eve":
            tcp = TcpTransport(key, listen="127.0.0.1:0", join=join)
            node = Node(
                Items(),
                node_id=id_of(name),
                storage=MemoryStorage(),
                transport=CombinedTransport(tcp, NativeKeeperTransport(key, url)),
                config=Config(),
                bootstrap=not nodes,
            )
            nodes.append(await stack.enter_async_context(node))
            join = [f"127.0.0.1:{tcp.port}"]
        await eventually(lambda: all(len(node.status().voters) == 3 for node in nodes))
        has_begun.set()
        for number in range(20):
            await asyncio.sleep(0.05)
            assert len(await nodes[number % 3].propose("milk")) == number + 1


async def test_a_page_stays_away_longer_after_each_flood(monkeypatch: pytest.MonkeyPatch) -> None:
    pauses: list[float] = []

    async def sleep(seconds: float) -> None:
        pauses.append(seconds)
        if len(pauses) == 4:
            raise asyncio.CancelledError

    monkeypatch.setattr(KeeperConnection, "_connect", AsyncMock(side_effect=Flooded))
    monkeypatch.setattr(_connection, "asyncio", Mock(wraps=asyncio, sleep=sleep))
    transport = NativeKeeperTransport(new_key(), "ws://127.0.0.1:9")
    connection = KeeperConnection(
        transport.keepers[0], Mock(), platform=Mock(), cluster_key="", token="", settings=SETTINGS
    )
    with pytest.raises(asyncio.CancelledError):
        await connection._run("ann")
    assert all(pause >= least for pause, least in zip(pauses, (2, 10, 60, 60), strict=True))


@pytest.mark.parametrize("prefix", ["0", "z"], ids=["accepted", "offered"])
async def test_a_keeper_starts_few_handshakes_in_a_round(room: Room, prefix: str) -> None:
    keeper = await room.add_keeper()
    settings = replace(SETTINGS, ping_interval=3600)
    async with Endpoint("bob", room.transport(settings=settings)) as bob:
        await eventually(lambda: bob.transport.keepers[0].connected)
        [link] = keeper.links
        for number in range(3):
            peers = crowd(f"{prefix}{number}", 100)
            for frame in peers, *offers(peers.members), frames.Copy(None, 0, 0, days=number + 1):
                link.outgoing.put_nowait(msgspec.msgpack.encode(frame))
        await eventually(lambda: bob.transport.keepers[0].days == 3)
    await eventually(lambda: not keeper.links)
    relayed = [frames.decode_member_frame(data) for data in keeper.traffic if data[1] == 8]
    assert len({frame.peer for frame in relayed if isinstance(frame, frames.Relay)}) == 64


async def test_a_keeper_cannot_end_a_connection_through_another_one(room: Room) -> None:
    await room.add_keeper()
    liar = await room.add_keeper()
    liar.tamper = lambda frame: [] if isinstance(frame, frames.Relay) else [frame]
    async with Endpoint("ann", room.transport()) as ann, Endpoint("bob", room.transport()) as bob:
        await ann.meet(bob)
        await eventually(lambda: bob.transport._mesh.keepers[1].peers)
        channel = bob.transport._mesh.relay.current[ann.id]
        for link in liar.links:
            for frame in *offers([ann.id]), frames.Rejection("", "done"):
                link.outgoing.put_nowait(msgspec.msgpack.encode(frame))
        await eventually(lambda: bob.transport.keepers[1].error)
        assert channel.protocol.connected


@pytest.mark.parametrize(
    "message",
    [
        [2, 1, True, False, False, PADDING],
        [23, 1, 1, 1, 1, [22, 0], 0, 0, [], None, 0, False, PADDING],
        [23, 1, 1, 1, 1, [22, 0], 0, 0, [[1, 1, 1, b""]] * 500_000],
        [3, 1, 1, 1, 1, [], 0, False, [""] * 500_000],
        [5, [[1, b""]] * 500_000],
    ],
    ids=["vote", "unknown field", "entries", "lagging", "message between members"],
)
def test_a_payload_with_too_many_values_is_rejected_early(
    message: object, monkeypatch: pytest.MonkeyPatch
) -> None:
    steps, tokens = count(), decoding._TOKENS

    class Counting:
        def __getitem__(self, first: int) -> tuple[int, int, int]:
            next(steps)
            return tokens[first]

    monkeypatch.setattr(decoding, "_TOKENS", Counting())
    with pytest.raises(MalformedMessage):
        decode_keeper_message(EMPTY_HEADER + msgspec.msgpack.encode(message))
    assert next(steps) <= 2**16


async def test_a_keeper_cannot_make_a_member_verify_more_than_it_asked_for(room: Room) -> None:
    def repeat(frame: frames.KeeperFrame) -> list[frames.KeeperFrame]:
        if isinstance(frame, frames.Raft):
            reply = decode_keeper_message(frame.payload)
            # An entry that follows one of its own term has a valid signature after itself, too.
            if isinstance(reply, FetchReply) and reply.entries:
                first = reply.entries[0]
                if first.term == reply.after_term:
                    reply = replace(reply, entries=(first,) * 1000)
                    header = encode_header(decode_header(frame.payload))
                    return [replace(frame, payload=encode_message(reply, header))]
        return [frame]

    await room.begin("milk", "eggs")
    room.keepers[0].tamper = repeat
    async with room.visit("bob") as bob:
        await eventually(lambda: "forged" in bob.error)


async def test_a_large_reply_to_a_heartbeat_is_throttled(
    room: Room, monkeypatch: pytest.MonkeyPatch
) -> None:
    throttled = list[int]()

    async def throttle(_self: object, _arrived_at: float, size: int) -> None:
        throttled.append(size)

    def pad(frame: frames.KeeperFrame) -> list[frames.KeeperFrame]:
        if isinstance(frame, frames.Raft):
            message = [23, 1, 0, 0, 0, [22, 0], 0, 0, [], None, 0, False, bytes(10_000)]
            return [replace(frame, payload=EMPTY_HEADER + msgspec.msgpack.encode(message))]
        return [frame]

    monkeypatch.setattr(KeeperConnection, "_throttle", throttle)
    await room.begin("milk" * 1000)
    async with room.visit("bob") as bob:
        await bob.node.propose("eggs")
        assert max(throttled) < 4000, "catching up is not throttled"
        room.keepers[0].tamper = pad
        await eventually(lambda: max(throttled) > 10_000)
