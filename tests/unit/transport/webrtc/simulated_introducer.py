"""A simulated introducer, the sockets to it, and their faults."""

import json
from collections.abc import Callable
from random import Random
from typing import Any, Protocol

from tests.unit.transport.common.virtual_clock import VirtualClock
from wraft.transport.webrtc._signalling.frames import SocketOwner


class Process(Protocol):
    """The page or process that a socket belongs to."""

    frozen: bool

    def postpone(self, arrival: Callable[[], None]) -> None:
        """Let something arrive when it is not frozen any more."""


class SimulatedIntroducer:
    """An introducer of one room. The public attributes are faults, and may change any time."""

    def __init__(self, clock: VirtualClock, rng: Random) -> None:
        self.clock = clock
        self.is_up = True
        self.signal_loss = 0.0
        self.signal_duplicates = 0.0
        self.signal_delay = (0.001, 0.002)
        """Unequal delays reorder signals, which a real introducer does not."""
        self.ice_servers: list[object] = []
        self.room: dict[str, SimulatedSocket] = {}
        self._rng = rng

    def kill(self) -> None:
        self.is_up = False
        sockets, self.room = list(self.room.values()), {}
        for socket in sockets:
            socket.break_off()

    def receive(self, socket: "SimulatedSocket", text: str) -> None:
        """Handle a text frame of a client."""
        frame = json.loads(text)
        if frame["type"] == "join":
            self._join(socket, frame)
        elif frame["type"] == "leave":
            self.remove(socket, "left")
        elif frame["type"] == "ping":
            socket.deliver({"type": "pong"})
        else:
            self.relay(socket.member, frame["to"], frame["body"])

    def _join(self, socket: "SimulatedSocket", frame: Any) -> None:
        socket.member = frame["member"]
        if old := self.room.get(socket.member):
            old.deliver({"type": "refused", "code": "replaced", "message": "!", "fatal": True})
            self.remove(old, "replaced")
        others = sorted(self.room)
        welcome = {"type": "welcome", "protocol": 1, "member": socket.member, "limits": {}}
        more = {"members": others, "ice_servers": self.ice_servers}
        socket.deliver({**welcome, **more})
        for member in others:
            self.room[member].deliver({"type": "joined", "member": socket.member})
        self.room[socket.member] = socket

    def remove(self, socket: "SimulatedSocket", reason: str) -> None:
        if self.room.get(socket.member) is socket:
            del self.room[socket.member]
            for other in self.room.values():
                other.deliver({"type": "left", "member": socket.member, "reason": reason})

    def relay(self, sender: str, to: str, body: object) -> None:
        copies = 2 if self._rng.random() < self.signal_duplicates else 1
        for _ in range(copies):
            if to in self.room and self._rng.random() >= self.signal_loss:
                frame = {"type": "signal", "sender": sender, "body": body}
                self.room[to].deliver(frame, self._rng.uniform(*self.signal_delay))


class SimulatedSocket:
    """A `Socket` between a process and an introducer."""

    def __init__(
        self, introducer: SimulatedIntroducer, process: Process, owner: SocketOwner
    ) -> None:
        self.member = ""
        self.is_open = True
        self.owner = owner
        self.introducer = introducer
        self._process = process
        introducer.clock.after(0.005, self._finish_opening)

    def _finish_opening(self) -> None:
        if self.is_open:
            if self.introducer.is_up:
                self.owner.on_opened()
            else:
                self.break_off()

    def send(self, text: str) -> None:
        if self.is_open:
            self.introducer.clock.after(0.001, lambda: self.introducer.receive(self, text))

    def close(self) -> None:
        self.is_open = False
        self.introducer.clock.after(0.002, lambda: self.introducer.remove(self, "lost"))

    def deliver(self, frame: object, delay: float = 0.001) -> None:
        """Send a frame of the introducer to the member."""
        text = json.dumps(frame)
        self.introducer.clock.after(delay, lambda: self._arrive(text))

    def _arrive(self, text: str) -> None:
        if self._process.frozen:
            self._process.postpone(lambda: self._arrive(text))
        elif self.is_open:
            self.owner.on_received(text)

    def break_off(self) -> None:
        """Break the connection. The member notices it."""
        if self.is_open:
            self.is_open = False
            self.introducer.clock.after(0.001, self.owner.on_closed)
