"""The client of one introducer: joins the room, sends signals, and reconnects."""

from __future__ import annotations

import enum
from collections.abc import Callable
from random import Random
from typing import Any

import msgspec

from wraft.transport.common.dialing import retry_delay
from wraft.transport.common.introducer_addresses import address_for_room, public_address
from wraft.transport.common.peer_protocol import Liveness, RoundResult
from wraft.transport.common.signalling import (
    PROTOCOL,
    RETRY_SOON,
    Joined,
    Rejection,
    ServerFrame,
    Welcome,
    decode,
)
from wraft.transport.common.time_share import LeakyBucket
from wraft.transport.webrtc._events import (
    IntroducerChanged,
    IntroducerRejected,
    IntroducerState,
    IntroducerStatus,
    SignalIgnored,
    TransportEvent,
)
from wraft.transport.webrtc._signalling.frames import MAX_FRAME_LENGTH, OpenSocket, Socket

JOIN_TIMEOUT = 10.0
"""Seconds from opening the socket to the welcome."""
PING_INTERVAL = 3.0
"""Seconds of silence before a ping. Two unanswered pings end the socket: after a change of address,
TCP would take minutes to notice."""
FIRST_DELAY = 0.5
"""Seconds before the first new attempt; doubled for each further one, up to `MAX_DELAY`."""
MAX_DELAY = 10.0
LOST_DELAY = 5.0
"""If the member was in the room, most likely all clients of the introducer are reconnecting. So the
first attempts are spread evenly over these seconds, and half of them replace `FIRST_DELAY`."""
REFUSED_DELAY = 40.0
"""Seconds before retrying after a rejection, for example because the room is full."""
RESET_BACKOFF_AFTER = 10.0
"""After these seconds in the room, earlier failures are forgotten."""
_BURST = 40.0
"""An introducer is disconnected when it is this many seconds ahead of its allowed rate: 500 frames,
1 MiB or 10 new members a second. Each new member costs an attempt to connect."""
_WELCOME_RATE = 50
"""Members per second. After a large welcome, the client waits longer before it joins again."""

_UNREACHABLE = (
    "The introducer cannot be reached; trying again. Existing connections are not affected."
)


class _Phase(enum.Enum):
    CLOSED = enum.auto()
    """No socket. The next attempt is at `deadline`; after `leave` there is none."""
    OPENING = enum.auto()
    JOINING = enum.auto()
    JOINED = enum.auto()


class IntroducerClient:
    """The membership of `member` in one room, at the introducer at `address`. Is a `SocketOwner`.

    It retries after every rejection, because otherwise a single frame could lock the member out
    permanently. The owner calls `tick` at `deadline`. Any callback may call `leave`.

    :param on_frame: called with the welcome, and with each later frame except refusals
    :param on_disconnected: called when the client reaches nobody until its next welcome
    :param schedule: called when a report of the socket may have changed `deadline`
    """

    def __init__(
        self,
        address: str,
        member: str,
        room: str,
        *,
        open_socket: OpenSocket,
        clock: Callable[[], float],
        rng: Random,
        emit: Callable[[TransportEvent], None],
        on_frame: Callable[[IntroducerClient, ServerFrame], None],
        on_disconnected: Callable[[IntroducerClient], None],
        schedule: Callable[[], None],
    ) -> None:
        self.status = IntroducerStatus(public_address(address), IntroducerState.CONNECTING)
        self.deadline: float | None = None
        self._address = address_for_room(address, room)
        self._join = {"type": "join", "protocol": PROTOCOL, "room": room, "member": member}
        self._open_socket = open_socket
        self._clock = clock
        self._rng = rng
        self._emit = emit
        self._on_frame = on_frame
        self._on_disconnected = on_disconnected
        self._schedule = schedule
        self._socket: Socket
        self._liveness: Liveness
        self._phase = _Phase.CLOSED
        self._failures = 0
        self._first_delay = FIRST_DELAY
        self._joined_at = self._next_join = 0.0
        self._received = LeakyBucket()

    def connect(self) -> None:
        """Begin an attempt. The owner calls this once."""
        self._phase = _Phase.OPENING
        self.deadline = self._clock() + JOIN_TIMEOUT
        self._socket = self._open_socket(self._address, self)

    def reconnect(self) -> None:
        """Connect again immediately, because the network changed and the socket may be dead.

        After a refusal the client still waits.
        """
        was_refused = self.status.state is IntroducerState.REFUSED
        if self._phase is _Phase.CLOSED and (self.deadline is None or was_refused):
            return
        self._failures = 0
        self._first_delay = FIRST_DELAY
        self._close()
        self.connect()
        self._on_disconnected(self)

    def signal(self, to: str, body: object) -> None:
        """Send a signal to another member. It is dropped if the client is not in the room."""
        if self._phase is _Phase.JOINED:
            self._send({"type": "signal", "to": to, "body": body})

    def leave(self) -> None:
        """Leave the room and stop permanently. Idempotent."""
        if self._phase is _Phase.JOINED:
            self._send({"type": "leave"})
        self._close()

    def tick(self, now: float) -> None:
        """Begin the next attempt, ping a silent introducer, or give up on the socket."""
        if self.deadline is None or now < self.deadline:
            return
        if self._phase is _Phase.CLOSED:
            self.connect()
            return
        result = self._liveness.end_round(now) if self._phase is _Phase.JOINED else RoundResult.DEAD
        self.deadline = now + PING_INTERVAL
        if result is RoundResult.PING:
            self._send({"type": "ping"})
        elif result is RoundResult.DEAD:
            self._retry_later()

    # ------------------------------------------------------------------------ reports of the socket

    def on_opened(self) -> None:
        if self._phase is _Phase.OPENING:
            self._phase = _Phase.JOINING
            self._send(self._join)

    def on_received(self, text: str) -> None:
        """Handle a frame from the introducer, ignoring it if it is invalid."""
        if self._received.add(self._clock(), 1 / 500 + len(text) / 2**20) > _BURST:
            self._emit(SignalIgnored("introducer", "too many frames"))
            self.on_closed()
            return
        try:
            frame = self._read(text)
        except (ValueError, msgspec.DecodeError) as error:
            self._emit(SignalIgnored("introducer", str(error)))
            return
        if isinstance(frame, Rejection):
            self._on_refusal(frame)
        else:
            if isinstance(frame, Welcome):
                now = self._joined_at = self._clock()
                self._next_join = now + len(frame.members) / _WELCOME_RATE
                self._phase = _Phase.JOINED
                self.deadline = now + PING_INTERVAL
                self._liveness = Liveness(now, interval=PING_INTERVAL, dead_after=2 * PING_INTERVAL)
                self._set_state(IntroducerState.JOINED)
            elif isinstance(frame, Joined):
                self._received.add(self._clock(), 1 / 10)
            self._liveness.received = True
            self._on_frame(self, frame)
        self._schedule()

    def on_closed(self) -> None:
        if self._phase is not _Phase.CLOSED:
            self._retry_later()
            self._schedule()

    def _read(self, text: str) -> ServerFrame:
        if len(text) > MAX_FRAME_LENGTH:
            raise ValueError(f"a frame of {len(text)} characters")
        frame: ServerFrame = decode(text)
        if isinstance(frame, Welcome):
            if self._phase is not _Phase.JOINING:
                raise ValueError("a second welcome")
        elif self._phase is not _Phase.JOINED and not isinstance(frame, Rejection):
            raise ValueError("a frame before the welcome")
        return frame

    def _on_refusal(self, refusal: Rejection) -> None:
        address = self.status.address
        self._emit(IntroducerRejected(address, refusal.code, refusal.message, refusal.fatal))
        if refusal.fatal and self._phase is not _Phase.CLOSED:
            self._retry_later(None if refusal.code in RETRY_SOON else refusal)

    def _retry_later(self, refusal: Rejection | None = None) -> None:
        """Close the socket, and plan the next attempt."""
        now = self._clock()
        was_in_room = self._phase is _Phase.JOINED
        # An earlier refusal is still the best explanation of a failure, so its status stays.
        is_refused = refusal is not None or self.status.state is IntroducerState.REFUSED
        if was_in_room and now - self._joined_at >= RESET_BACKOFF_AFTER:
            self._failures = 0
        self._failures += 1
        self._close()
        delay = self._next_delay(was_in_room=was_in_room, is_refused=is_refused)
        self.deadline = max(now + delay, self._next_join)
        self._on_disconnected(self)
        if refusal is not None:
            self._set_state(IntroducerState.REFUSED, refusal.message, refusal.code)
        elif was_in_room:  # nothing is wrong yet, for example if the introducer is restarting
            self._set_state(IntroducerState.CONNECTING)
        elif not is_refused:
            self._set_state(IntroducerState.LOST, _UNREACHABLE)

    def _next_delay(self, *, was_in_room: bool, is_refused: bool) -> float:
        if is_refused:
            return retry_delay(self._rng, 1, REFUSED_DELAY, REFUSED_DELAY)
        if self._received.add(self._clock(), 0) > _BURST:
            # Returning sooner would make the members of a large room flood each other forever.
            return retry_delay(self._rng, 1, _BURST, _BURST)
        if was_in_room:
            self._first_delay = LOST_DELAY / 2
            if self._failures == 1:
                return self._rng.uniform(0.0, LOST_DELAY)
        return retry_delay(self._rng, self._failures, self._first_delay, MAX_DELAY)

    def _set_state(
        self, state: IntroducerState, error: str | None = None, code: str | None = None
    ) -> None:
        if (state, error) != (self.status.state, self.status.error):
            self.status = IntroducerStatus(self.status.address, state, error, code)
            self._emit(IntroducerChanged(self.status.address, state, error, code))

    def _send(self, frame: dict[str, Any]) -> None:
        self._socket.send(msgspec.json.encode(frame).decode())

    def _close(self) -> None:
        if self._phase is not _Phase.CLOSED:
            self._socket.close()
        self._phase = _Phase.CLOSED
        self.deadline = None
