"""WebSockets and data channels in virtual time, below the real transports and the real server."""

from __future__ import annotations

import asyncio
import time
from collections import deque
from collections.abc import AsyncIterator, Callable, Iterable, Sequence
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import Any, ClassVar

from tests.product.virtual.liar import Liar, Lie
from tests.product.virtual.processes import CURRENT, RANDOM, Machine, Process
from wraft.introducer import Limits as IntroducerLimits
from wraft.introducer._connection import ClientSocket
from wraft.introducer._room_rules import Introducer
from wraft.keeper import KeeperServer, Limits
from wraft.transport.keeper import KeeperTransport
from wraft.transport.keeper.native import NativePlatform
from wraft.transport.webrtc._mesh.peers import WebRTCSession
from wraft.transport.webrtc._signalling.frames import SocketOwner
from wraft.transport.webrtc._transport import MeshTransport

_RETRANSMIT_AFTER = 0.5
_GIVE_UP_AFTER = 30.0
_NETWORK = Process(Machine())
_LOST = object()


class Endpoint:
    """One end of a reliable, ordered connection. `None` in the queue closes it."""

    def __init__(self, on_data: Callable[[Any], object], on_closed: Callable[[], object]) -> None:
        self.process = CURRENT.get()
        self.remote: Endpoint | None = None
        self.is_closed = False
        self._on_data, self._on_closed = on_data, on_closed
        self._queue: deque[tuple[float, object]] = deque()
        self.process.on_crash.append(self._lose_last_frames)

    def send(self, data: object) -> None:
        if self.remote is None or self.is_closed:
            return
        is_slow = "slow" in (side.process.machine.connectivity for side in (self, self.remote))
        latency = RANDOM.uniform(0.2, 0.4) if is_slow else RANDOM.uniform(0.002, 0.02)
        if lines := [line for side in (self, self.remote) if (line := side.process.machine.line)]:
            latency = sum(RANDOM.uniform(*line) / 2 for line in lines)
        self._queue.append((time.monotonic() + latency, data))
        if len(self._queue) == 1:
            self._transmit_at(self._queue[0][0])

    def close(self) -> None:
        self.send(None)
        self.is_closed = True

    def _lose_last_frames(self) -> None:
        """Lose at least one of the frames in flight, and all that follow it."""
        if self._queue:
            for index in range(RANDOM.randrange(len(self._queue)), len(self._queue)):
                due, data = self._queue[index]
                self._queue[index] = due, None if data is None else _LOST

    def _transmit_at(self, when: float) -> None:
        asyncio.get_running_loop().call_at(when, self._transmit, context=_NETWORK.context)

    def _transmit(self) -> None:
        assert self.remote is not None
        (due, data), remote = self._queue[0], self.remote
        can_send = self.process.machine.connectivity not in {"offline", "dead"}
        if can_send and remote.process.machine.connectivity in {"online", "slow"}:
            self._queue.popleft()
            remote.process.call_soon(remote.receive, data)
            if self._queue:
                self._transmit_at(self._queue[0][0])
        elif time.monotonic() < due + _GIVE_UP_AFTER:
            self._transmit_at(time.monotonic() + _RETRANSMIT_AFTER)
        else:
            for end in self, remote:
                end.process.call_soon(end.receive, None)

    def receive(self, data: object) -> None:
        if self.is_closed or data is _LOST:
            return
        if data is None:
            self.is_closed = True
            self._on_closed()
        else:
            self._on_data(data)


class VirtualServer:
    """A `Server`. There is one, whatever address a page uses."""

    running: ClassVar[VirtualServer | None] = None

    def __init__(self, folder: Path) -> None:
        self.liar = Liar()
        self._folder = folder
        self._clients: dict[ClientSocket, Endpoint] = {}
        self._size_limit = 2**24

    def set_size_limit(self, size: int) -> None:
        self._size_limit = size

    async def start(self, *, full: bool = False) -> None:
        if VirtualServer.running:
            return
        total = 1 if full else 2**30
        limits = Limits(
            copy_bytes=self._size_limit,
            total_bytes=total,
            address_copies=99,
            days=0,
            room_members=9,
        )
        self._process = Process(CURRENT.get().machine)
        self._introducer = Introducer(IntroducerLimits())
        self._keeper = KeeperServer(str(self._folder), limits, is_own_host=lambda _: True)
        await self._keeper.__aenter__()
        VirtualServer.running = self

    async def stop(self) -> None:
        if VirtualServer.running:
            VirtualServer.running = None
            self._process.disconnect(crash=True)
            await self._keeper.__aexit__()

    @classmethod
    def dial(cls, client: Endpoint, *, keeper: bool) -> None:
        """Connect a WebSocket. The client first receives `True`, unless this fails."""
        if (server := cls.running) is None or client.process.machine.connectivity == "offline":
            client.process.call_soon(client.receive, None)
            return
        server._process.call(server._accept_member if keeper else server._accept_signals, client)

    def _accept(self, client: Endpoint, end: Endpoint) -> None:
        client.remote, end.remote = end, client
        for side in client, end:
            side.process.on_death.append(side.close)
        end.send(True)

    def _accept_member(self, client: Endpoint) -> None:
        keeper = self._keeper

        def on_frame(data: bytes) -> None:
            self.liar.record(data)
            keeper.on_frame(connection, data)

        end = _MemberSocket(on_frame, lambda: keeper.on_closed(connection))
        end.lie = Lie(self.liar)
        self._accept(client, end)
        connection = keeper.connect(end, None)

    def _accept_signals(self, client: Endpoint) -> None:
        rules = self._introducer
        socket, _ = rules.on_opened(time.monotonic())
        self._clients[socket] = Endpoint(
            lambda text: self._flush(rules.on_frame(socket, text, time.monotonic())),
            lambda: self._flush(rules.on_closed(socket)),
        )
        self._accept(client, self._clients[socket])

    def _flush(self, sockets: Iterable[ClientSocket]) -> None:
        for socket in sockets:
            for frame in iter(socket.take, None):
                self._clients[socket].send(frame.decode())
            if socket.closing is not None:
                self._clients[socket].close()


class _MemberSocket(Endpoint):
    lie: Lie

    def send(self, data: object) -> None:
        super().send(self.lie.tell(data) if isinstance(data, bytes) else data)

    def close(self, code: int = 0, reason: str = "") -> None:
        super().close()

    def hold(self) -> None: ...
    def release(self) -> None: ...
    def admit(self, largest_frame: int | None) -> None: ...


class _KeeperSocket:
    def __init__(self) -> None:
        self._received = asyncio.Queue[Any]()
        self.end = Endpoint(self._received.put_nowait, partial(self._received.put_nowait, None))

    async def send(self, data: bytes) -> None:
        self.end.send(data)

    async def receive(self) -> Any:
        if (data := await self._received.get()) is None:
            raise ConnectionError("the WebSocket has closed")
        return data


class VirtualPlatform(NativePlatform):
    @asynccontextmanager
    async def connect(self, url: str) -> AsyncIterator[Any]:
        socket = _KeeperSocket()
        try:
            VirtualServer.dial(socket.end, keeper=True)
            await socket.receive()
            yield socket
        finally:
            socket.end.close()


class VirtualKeeperTransport(KeeperTransport):
    _platform = VirtualPlatform()


class _DataChannel:
    """A `WebRTCConnection` whose SDP is its number. Nobody is told when its tab crashes."""

    _all: ClassVar[list[_DataChannel]] = []

    def __init__(self, session: WebRTCSession) -> None:
        self._session = session
        self._end = Endpoint(self._receive, partial(session.on_ended, "the channel was closed"))
        self._number = len(self._all)
        self._all.append(self)

    def make_offer(self) -> None:
        digest = ":".join(["AB"] * 32)
        sdp = f"a=ice-ufrag:{self._number}\r\na=ice-pwd:x\r\na=fingerprint:sha-256 {digest}\r\n"
        self._end.process.call_soon(self._end.receive, sdp)

    def make_answer(self, sdp: str) -> None:
        self.make_offer()

    def take_answer(self, sdp: str) -> None:
        other = self._all[int(sdp.split(maxsplit=1)[0].removeprefix("a=ice-ufrag:"))]._end
        self._end.remote, other.remote = other, self._end
        for end in self._end, other:
            end.send(True)

    def _receive(self, data: Any) -> None:
        if isinstance(data, str):
            self._session.on_local_description(data)
        elif data is True:
            self._session.on_opened()
        else:
            self._session.receive(data)

    def transmit(self, frame: bytes) -> bool:
        self._end.send(frame)
        return not self._end.is_closed

    def take_candidate(self, candidate: object) -> None: ...

    def buffered(self) -> int:
        return 0

    def close(self) -> None:
        self._end.close()


class VirtualTransport(MeshTransport):
    """Replaces `BrowserTransport`."""

    def _connect(self, session: WebRTCSession, ice_servers: Sequence[object]) -> Any:
        return _DataChannel(session)

    def _open_websocket(self, address: str, owner: SocketOwner) -> Any:
        end = Endpoint(
            lambda data: owner.on_opened() if data is True else owner.on_received(data),
            owner.on_closed,
        )
        VirtualServer.dial(end, keeper=False)
        return end

    _open_broker_socket = _open_websocket
