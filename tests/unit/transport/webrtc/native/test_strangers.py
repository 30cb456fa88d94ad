"""No datagram from a stranger closes or stalls a connection."""

import asyncio
import socket
import struct
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import ExitStack
from random import Random
from typing import Any, cast
from unittest.mock import Mock

import pytest
from aioice import ice, stun

from tests.waiting import eventually
from wraft.transport.webrtc._mesh.peers import WebRTCSession
from wraft.transport.webrtc._native.connection import NativeConnection

pytestmark = pytest.mark.real_clock


class End:
    """A `NativeConnection`, its reports, and the datagrams that it has sent."""

    def __init__(self) -> None:
        self.sdp = self.ended = ""
        self.is_open = False
        self.received: list[bytes] = []
        self.sent: list[bytes] = []
        self._closing: list[asyncio.Task[None]] = []
        self.connection = NativeConnection(
            cast(WebRTCSession, self), [], on_closing=self._closing.append
        )
        self.ice: Any = self.connection._association.transport.transport._connection

    def on_local_description(self, sdp: str) -> None:
        self.sdp = sdp
        for protocol in self.ice._protocols:
            protocol.transport.sendto = self._recording(protocol.transport.sendto)

    def _recording(self, sendto: Callable[..., None]) -> Callable[..., None]:
        def record(data: bytes, address: object) -> None:
            self.sent.append(data)
            sendto(data, address)

        return record

    def on_opened(self) -> None:
        self.is_open = True

    def on_drained(self) -> None: ...

    def on_ended(self, detail: str) -> None:
        self.ended = detail

    def receive(self, frame: bytes) -> None:
        self.received.append(frame)

    async def attack(self, datagrams: Sequence[bytes]) -> None:
        """Send these to each of its ports, from a new port."""
        for protocol in self.ice._protocols:
            opened = protocol.transport.get_extra_info("socket")
            with socket.socket(opened.family, socket.SOCK_DGRAM) as stranger:
                for data in datagrams:
                    stranger.sendto(data, opened.getsockname())
                    await asyncio.sleep(0)

    async def close(self) -> None:
        self.connection.close()
        await asyncio.gather(*self._closing)


@pytest.fixture
async def ends() -> AsyncIterator[tuple[End, End]]:
    """Two ends that have made their descriptions. The first has not seen the answer yet."""
    one, two, errors = End(), End(), list[object]()
    loop = asyncio.get_running_loop()
    with ExitStack() as stack:
        stack.callback(loop.set_exception_handler, loop.get_exception_handler())
        loop.set_exception_handler(lambda _, context: errors.append(context))
        one.connection.make_offer()
        two.connection.make_answer(await eventually(lambda: one.sdp))
        await eventually(lambda: two.sdp)
        yield one, two
        await asyncio.gather(one.close(), two.close())
    assert not errors[:1], "a stranger must not fill the log"


async def connect(one: End, two: End) -> None:
    one.connection.take_answer(two.sdp)
    await eventually(lambda: (one.is_open and two.is_open) or one.ended or two.ended)
    await exchange(one, two)


async def exchange(one: End, two: End) -> None:
    for sender, receiver in (one, two), (two, one):
        receiver.received.clear()
        sender.connection.transmit(b"milk")
    await eventually(lambda: (one.received and two.received) or one.ended or two.ended)
    assert (one.ended, two.ended) == ("", "")
    assert one.received == two.received == [b"milk"]


def stun_like(rng: Random, _seen: Sequence[bytes]) -> bytes:
    body = b""
    for _ in range(rng.randrange(4)):
        kind = rng.choice([0x01, 0x06, 0x08, 0x09, 0x20, 0x24, 0x25, 0x8028, 0x8029, 0x802A])
        size = rng.choice([0, 1, 4, 8, 20])
        body += struct.pack("!HH", kind, size) + rng.randbytes(size) + bytes(-size % 4)
    kind = rng.choice([0x001, 0x011, 0x101, 0x111, 0x003, 0x017])
    return struct.pack("!HHI", kind, len(body), 0x2112A442) + rng.randbytes(12) + body


def dtls_like(rng: Random, _seen: Sequence[bytes]) -> bytes:
    body = rng.choice([b"\x01\x00", b"\x02\x28", b"\x01", rng.randbytes(rng.randrange(60))])
    kind, epoch = rng.choice([20, 21, 22, 23, 26, 0x2F]), rng.randrange(4)
    number = rng.choice([0, 1, 5, 50, 2**32 - 1])
    return struct.pack("!BHHHIH", kind, 0xFEFD, epoch, 0, number, len(body)) + body


def damaged(rng: Random, seen: Sequence[bytes]) -> bytes:
    data = rng.choice(seen)
    place = rng.randrange(len(data))
    return data[:place] + rng.choice([b"", rng.randbytes(1) + data[place + 1 :]])


KINDS: dict[str, Callable[[Random, Sequence[bytes]], bytes]] = {
    "empty": lambda _rng, _seen: b"",
    "short": lambda rng, _: rng.randbytes(rng.randrange(1, 14)),
    "long": lambda rng, _: rng.randbytes(rng.choice([1500, 20_000, 65_000])),
    "stun": stun_like,
    "dtls": dtls_like,
    "rtp": lambda rng, _: (
        bytes([0x80, rng.choice([96, 200])]) + rng.randbytes(rng.choice([0, 10, 40, 2000]))
    ),
    "replayed": lambda rng, seen: rng.choice(seen),
    "damaged": damaged,
}
AMOUNTS = [150, pytest.param(20_000, marks=pytest.mark.nightly)]


@pytest.mark.parametrize("count", AMOUNTS)
@pytest.mark.parametrize("kind", [*KINDS, "mixed"])
async def test_a_stranger_cannot_close_a_connection(
    ends: tuple[End, End], kind: str, count: int
) -> None:
    one, two = ends
    await connect(one, two)
    rng, seen = Random(count), one.sent + two.sent
    makers = list(KINDS.values()) if kind == "mixed" else [KINDS[kind]]
    for end in ends:
        # A replayed check is authentic, but must not open the door to what follows.
        checks = [data for data in seen if data.startswith(b"\0\1")] * (kind == "mixed")
        await end.attack([*checks, *(rng.choice(makers)(rng, seen) for _ in range(count))])
    await exchange(one, two)


@pytest.mark.parametrize("kind", ["empty", "short", "long", "stun", "dtls", "rtp"])
async def test_a_stranger_cannot_spoil_a_handshake(ends: tuple[End, End], kind: str) -> None:
    rng = Random(0)
    for end in ends:
        await end.attack([KINDS[kind](rng, []) for _ in range(150)])
    await connect(*ends)


async def test_a_long_stun_message_is_never_parsed(
    ends: tuple[End, End], monkeypatch: pytest.MonkeyPatch
) -> None:
    one, two = ends
    await connect(one, two)
    monkeypatch.setattr(stun, "parse_message", parse := Mock(wraps=stun.parse_message))
    pair = one.ice._nominated[1]
    for address in pair.remote_addr, ("192.0.2.1", 9):
        pair.protocol.datagram_received(b"\0\1" + bytes(65_000), address)
    assert parse.call_count == 0


async def test_a_stun_server_cannot_send_a_long_message_while_candidates_are_gathered(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    parse = Mock(wraps=stun.parse_message)

    async def query(protocol: Any, _server: object) -> None:
        with monkeypatch.context() as patch:
            patch.setattr(stun, "parse_message", parse)
            for size in 65_000, 20:
                protocol.datagram_received(bytes(size), ("192.0.2.1", 3478))
        raise OSError

    monkeypatch.setattr(ice, "server_reflexive_candidate", query)
    end = End()
    end.ice.stun_server = "192.0.2.1", 3478
    end.connection.make_offer()
    await eventually(lambda: end.sdp)
    await end.close()
    assert {len(call.args[0]) for call in parse.call_args_list} == {20}


async def test_a_check_that_is_replayed_from_many_ports_takes_bounded_memory(
    ends: tuple[End, End],
) -> None:
    one, two = ends
    await connect(one, two)
    check = next(data for data in one.sent if data.startswith(b"\0\1"))
    for _ in range(400):
        await two.attack([check])
    await exchange(one, two)
    assert len(two.ice._remote_candidates) <= 256


@pytest.mark.parametrize("count", AMOUNTS)
@pytest.mark.parametrize("kind", KINDS)
async def test_forging_the_peers_address_does_not_close_a_connection(
    ends: tuple[End, End], kind: str, count: int
) -> None:
    one, two = ends
    await connect(one, two)
    rng, seen = Random(count), one.sent + two.sent
    for end in ends:
        pair = end.ice._nominated[1]
        for _ in range(count):
            pair.protocol.datagram_received(KINDS[kind](rng, seen), pair.remote_addr)
            await asyncio.sleep(0)
    await exchange(one, two)
