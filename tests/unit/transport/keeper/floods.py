"""A hostile keeper that floods its members with frames."""

import asyncio
import os
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import asynccontextmanager, suppress

import msgspec
from websockets.asyncio.server import ServerConnection, serve
from websockets.exceptions import ConnectionClosed
from websockets.frames import Frame, Opcode

from wraft.transport.keeper import frames

NO_COPY = frames.Copy(None, 0, 0, 0)
PADDING = [()] * 4_000_000
"""A field of a newer version, which a decoder skips only after it has checked its depth."""


def wire(*messages: object) -> bytes:
    encoded = (Frame(Opcode.BINARY, msgspec.msgpack.encode(message)) for message in messages)
    return b"".join(frame.serialize(mask=False) for frame in encoded)


def crowd(prefix: str, size: int = 1000) -> frames.Peers:
    return frames.Peers({f"{prefix}{number:x}": 0 for number in range(size)})


def offers(peers: Iterable[str]) -> list[frames.Relay]:
    return [frames.Relay(peer, b"\x01" + os.urandom(16)) for peer in peers]


FLOODS: dict[str, Callable[[], bytes]] = {
    "one large room": lambda: wire(crowd("z", 500_000)),
    "changing rooms": lambda: wire(crowd("y"), crowd("z")) * 10,
    "offers": lambda: wire(crowd("0"), *offers([*crowd("0").members] * 5)),
    "stray data": lambda: wire(frames.Relay("0", b"\x03" + bytes(50))) * 10_000,
    "copies": lambda: wire(NO_COPY) * 50_000,
    "unknown fields": lambda: wire([7, {}, PADDING]),
    "pings": lambda: Frame(Opcode.PING, b"").serialize(mask=False) * 200_000,
}


@asynccontextmanager
async def flooding(flood: bytes, has_begun: asyncio.Event) -> AsyncIterator[str]:
    """Run a server that repeats these bytes after `has_begun`, and return its address."""

    accepted: list[ServerConnection] = []

    async def handle(websocket: ServerConnection) -> None:
        accepted.append(websocket)
        with suppress(ConnectionClosed, OSError):
            await websocket.send(frames.encode_frame(frames.Challenge(bytes(32))))
            await websocket.recv()
            await websocket.send(frames.encode_frame(NO_COPY))
            await has_begun.wait()
            websocket.transport.pause_reading()  # Only the members are to be busy.
            while not websocket.transport.is_closing():
                if not websocket.transport.get_write_buffer_size():
                    websocket.transport.write(flood)
                await asyncio.sleep(0.01)

    async with serve(handle, "127.0.0.1", 0, compression=None) as server:
        try:
            yield f"ws://127.0.0.1:{next(iter(server.sockets)).getsockname()[1]}"
        finally:
            has_begun.set()
            for websocket in accepted:
                websocket.transport.abort()
