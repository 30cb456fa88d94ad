"""An `IntroducerClient` whose methods return what it did."""

from collections.abc import Callable
from random import Random

import msgspec

from wraft.transport.webrtc import IntroducerStatus
from wraft.transport.webrtc._signalling.client import IntroducerClient
from wraft.transport.webrtc._signalling.frames import SocketOwner

ADDRESS = "ws://introducer.example"
OPEN, CLOSE = "open", "close"


class Sent(msgspec.Struct):
    text: str


class RecordedClient:
    """Is also the client's socket. It records `OPEN`, `CLOSE`, `Sent`, events and frames."""

    def __init__(self, member: str, room: str, seed: int = 0) -> None:
        self._now = 0.0
        self._actions: list[object] = []
        self.client = IntroducerClient(
            ADDRESS,
            member,
            room,
            open_socket=self._open,
            clock=lambda: self._now,
            rng=Random(seed),
            emit=self._actions.append,
            on_frame=lambda _client, frame: self._actions.append(frame),
            on_disconnected=lambda _client: None,
            schedule=lambda: None,
        )

    @property
    def deadline(self) -> float | None:
        return self.client.deadline

    @property
    def status(self) -> IntroducerStatus:
        return self.client.status

    def record(self, call: Callable[[], None], now: float | None = None) -> list[object]:
        self._now = self._now if now is None else now
        self._actions.clear()
        call()
        return self._actions.copy()

    def connect(self) -> list[object]:
        return self.record(self.client.connect)

    def reconnect(self, now: float) -> list[object]:
        return self.record(self.client.reconnect, now)

    def leave(self) -> list[object]:
        return self.record(self.client.leave)

    def tick(self, now: float) -> list[object]:
        return self.record(lambda: self.client.tick(now), now)

    def on_opened(self) -> list[object]:
        return self.record(self.client.on_opened)

    def on_received(self, now: float, text: str) -> list[object]:
        return self.record(lambda: self.client.on_received(text), now)

    def on_closed(self, now: float) -> list[object]:
        return self.record(self.client.on_closed, now)

    def _open(self, _address: str, _owner: SocketOwner) -> "RecordedClient":
        self._actions.append(OPEN)
        return self

    def send(self, text: str) -> None:
        self._actions.append(Sent(text))

    def close(self) -> None:
        self._actions.append(CLOSE)
