"""Members that only meet in a room: they connect to the introducer as all do, but make no links."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence
from random import Random

from wraft.transport.webrtc import IceServer, IntroducerState, IntroducerStatus
from wraft.transport.webrtc.mesh.backend import Peering, WebRTCConnection
from wraft.transport.webrtc.mesh.introducers import Introducers
from wraft.transport.webrtc.native.websocket import NativeSocket
from wraft.transport.webrtc.signalling import Refusal, ServerFrame
from wraft.transport.webrtc.signalling.frames import Joined, Left, SocketOwner


class RoomMember:
    """A member of a room. Is an `IntroducersOwner`, and the part of a `Backend` that it needs."""

    def __init__(self, address: str, room: str, number: int) -> None:
        self.member = f"{number:016x}"
        self.peers: set[str] = set()
        """Who can be reached."""
        self.losses = 0
        """How often it had no introducer."""
        self._closing: set[asyncio.Task[None]] = set()
        self._timer: asyncio.TimerHandle | None = None
        self._introducers = Introducers(
            self.member,
            room,
            [address],
            backend=self,
            clock=time.monotonic,
            rng=Random(number),
            owner=self,
        )

    def start(self) -> None:
        self._introducers.start()
        self.schedule()

    async def stop(self) -> None:
        self._introducers.leave()
        if self._timer is not None:
            self._timer.cancel()
        if self._closing:
            await asyncio.wait(self._closing)

    def open_socket(self, address: str, owner: SocketOwner) -> NativeSocket:
        return NativeSocket(address, owner, on_closing=self._closing.add)

    def connect(self, peering: Peering, ice_servers: Sequence[IceServer]) -> WebRTCConnection:
        raise NotImplementedError

    def wake_at(self, when: float) -> None:
        raise NotImplementedError

    # ------------------------------------------------------------------ reports of the introducers

    def on_found(self, peers: Sequence[str]) -> None:
        self.peers.update(peers)

    def on_rerouted(self, peers: Sequence[str]) -> None:
        pass

    def on_unreachable(self, peers: Sequence[str]) -> None:
        self.peers.difference_update(peers)

    def on_introducer_frame(self, frame: ServerFrame) -> None:
        if isinstance(frame, Joined):
            self.peers.add(frame.member)
        elif isinstance(frame, Left):
            self.peers.discard(frame.member)

    def on_invalid_frame(self, reason: str) -> None:
        raise AssertionError(reason)

    def on_introducer_refusal(self, address: str, refusal: Refusal) -> None:
        pass  # the state changes, too

    def on_introducer_changed(self, status: IntroducerStatus) -> None:
        self.losses += status.state is not IntroducerState.JOINED

    def schedule(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        deadline = self._introducers.deadline
        if deadline is not None:
            delay = max(0.0, deadline - time.monotonic())
            self._timer = asyncio.get_running_loop().call_later(delay, self._tick)

    def _tick(self) -> None:
        self._introducers.tick(time.monotonic())
        self.schedule()
