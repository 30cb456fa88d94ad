"""Members that only meet in a room: they connect to the introducer as all do, but make no links."""

from __future__ import annotations

import asyncio
import time
from random import Random

from wraft.transport.common.signalling import Joined, Left, ServerFrame, Welcome
from wraft.transport.webrtc import IntroducerChanged, IntroducerState, SignalIgnored, TransportEvent
from wraft.transport.webrtc._signalling.client import IntroducerClient
from wraft.transport.webrtc._signalling.frames import SocketOwner
from wraft.transport.webrtc.native import NativeSocket


class RoomMember:
    """A member of a room."""

    def __init__(self, address: str, room: str, number: int) -> None:
        self.member = f"{number:016x}"
        self.peers: set[str] = set()
        """Who can be reached."""
        self.losses = 0
        """How often it had no introducer."""
        self._closing: set[asyncio.Task[None]] = set()
        self._timer: asyncio.TimerHandle | None = None
        self._client = IntroducerClient(
            address,
            self.member,
            room,
            open_socket=self._open_socket,
            clock=time.monotonic,
            rng=Random(number),
            emit=self._on_event,
            on_frame=self._on_frame,
            on_disconnected=lambda _client: self.peers.clear(),
            schedule=self.schedule,
        )

    def start(self) -> None:
        self._client.connect()
        self.schedule()

    async def stop(self) -> None:
        self._client.leave()
        if self._timer is not None:
            self._timer.cancel()
        if self._closing:
            await asyncio.wait(self._closing)

    def _open_socket(self, address: str, owner: SocketOwner) -> NativeSocket:
        return NativeSocket(address, owner, on_closing=self._closing.add)

    def _on_frame(self, _client: IntroducerClient, frame: ServerFrame) -> None:
        match frame:
            case Welcome(members):
                self.peers.update(members)
            case Joined(member):
                self.peers.add(member)
            case Left(member):
                self.peers.discard(member)

    def _on_event(self, event: TransportEvent) -> None:
        assert not isinstance(event, SignalIgnored), event
        if isinstance(event, IntroducerChanged):
            self.losses += event.state is not IntroducerState.JOINED

    def schedule(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        deadline = self._client.deadline
        if deadline is not None:
            delay = max(0.0, deadline - time.monotonic())
            self._timer = asyncio.get_running_loop().call_later(delay, self._tick)

    def _tick(self) -> None:
        self._client.tick(time.monotonic())
        self.schedule()
