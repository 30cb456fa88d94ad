"""The client of the introducer: joins the room, sends signals, and reconnects.

It has no I/O. A backend opens the WebSocket and reports what happens to it. Every method returns
what to do next, and which frames the introducer has sent.
"""

import enum
from collections.abc import Sequence
from random import Random
from typing import Any

import msgspec

from wraft.transport.common import retry_delay
from wraft.transport.webrtc.events import IntroducerState
from wraft.transport.webrtc.settings import SignallingSettings
from wraft.transport.webrtc.signalling.frames import (
    MAX_FRAME_LENGTH,
    PROTOCOL,
    RETRY_SOON,
    Refusal,
    ServerFrame,
    Welcome,
    decode,
)

_UNREACHABLE = "The introducer cannot be reached; trying again. Existing links are not affected."


class OpenSocket(msgspec.Struct, frozen=True):
    """Open a WebSocket. Close an older one, and report nothing about it any more."""


class SendText(msgspec.Struct, frozen=True):
    """Send this text frame."""

    text: str


class CloseSocket(msgspec.Struct, frozen=True):
    """Close the WebSocket, and do not report that it closed."""


class StateChanged(msgspec.Struct, frozen=True):
    """`state` or `problem` changed."""

    state: IntroducerState
    problem: str | None


class InvalidFrame(msgspec.Struct, frozen=True):
    """A frame of the introducer was ignored."""

    reason: str


Action = OpenSocket | SendText | CloseSocket | StateChanged | InvalidFrame | ServerFrame


class _Phase(enum.Enum):
    CLOSED = enum.auto()
    """No WebSocket. The next attempt is at `deadline`; after `leave` there is none."""
    OPENING = enum.auto()
    JOINING = enum.auto()
    JOINED = enum.auto()


class IntroducerClient:
    """The membership of `member` in one room.

    The owner executes the returned actions in order, and calls `tick` at `deadline`. `on_opened`,
    `on_received` and `on_closed` report on the newest WebSocket only.

    It tries again after every refusal: otherwise one frame would keep the member away for good.
    """

    def __init__(
        self,
        member: str,
        room: str,
        *,
        rng: Random,
        settings: SignallingSettings | None = None,
    ) -> None:
        self.state = IntroducerState.CONNECTING
        self.problem: str | None = None
        """What is wrong, as a sentence for the user of a page."""
        self.code: str | None = None
        """The code of the refusal that `problem` describes."""
        self.deadline: float | None = None
        self._member = member
        self._room = room
        self._rng = rng
        self._settings = settings or SignallingSettings()
        self._phase = _Phase.CLOSED
        self._failures = 0
        self._first_delay = self._settings.first_delay
        self._joined_at = 0.0

    def start(self, now: float) -> list[Action]:
        """Begin to connect. Call it once."""
        return self._open(now)

    def on_opened(self) -> list[Action]:
        """The WebSocket is open."""
        if self._phase is not _Phase.OPENING:
            return []
        self._phase = _Phase.JOINING
        join = {"type": "join", "protocol": PROTOCOL, "room": self._room, "member": self._member}
        return [_send(join)]

    def on_received(self, now: float, text: str) -> Sequence[Action]:
        """Take a text frame. An invalid one is ignored."""
        if len(text) > MAX_FRAME_LENGTH:
            return [InvalidFrame(f"a frame of {len(text)} characters")]
        try:
            frame = decode(text)
        except msgspec.DecodeError as error:
            return [InvalidFrame(str(error))]
        if isinstance(frame, Refusal):
            return self._refused(now, frame)
        if isinstance(frame, Welcome):
            if self._phase is not _Phase.JOINING:
                return [InvalidFrame("a second welcome")]
            return self._joined(now, frame)
        if self._phase is not _Phase.JOINED:
            return [InvalidFrame("a frame before the welcome")]
        return [frame]

    def on_closed(self, now: float) -> list[Action]:
        """The WebSocket closed, or could not be opened."""
        if self._phase is _Phase.CLOSED:
            return []
        return self._retry_later(now)

    def reconnect(self, now: float) -> list[Action]:
        """Connect anew at once, because the network changed and the WebSocket may be dead.

        Without this a dead WebSocket stays unnoticed for minutes: connected members send nothing on
        it. After a refusal the client still waits.
        """
        is_closed = self._phase is _Phase.CLOSED
        if is_closed and (self.deadline is None or self.state is IntroducerState.REFUSED):
            return []
        self._failures = 0
        self._first_delay = self._settings.first_delay
        return [*([] if is_closed else [CloseSocket()]), *self._open(now)]

    def signal(self, to: str, body: dict[str, Any]) -> list[Action]:
        """Send a signal to another member. It is dropped if the client is not in the room."""
        if self._phase is not _Phase.JOINED:
            return []
        return [_send({"type": "signal", "to": to, "body": body})]

    def leave(self) -> list[Action]:
        """Leave the room and stop for good."""
        phase = self._phase
        self._phase = _Phase.CLOSED
        self.deadline = None
        if phase is _Phase.CLOSED:
            return []
        leave = [_send({"type": "leave"})] if phase is _Phase.JOINED else []
        return [*leave, CloseSocket()]

    def tick(self, now: float) -> list[Action]:
        """Begin the next attempt, or give up one that takes too long."""
        if self.deadline is None or now < self.deadline:
            return []
        if self._phase is _Phase.CLOSED:
            return self._open(now)
        return [CloseSocket(), *self._retry_later(now)]

    def _open(self, now: float) -> list[Action]:
        self._phase = _Phase.OPENING
        self.deadline = now + self._settings.join_timeout
        return [OpenSocket()]

    def _joined(self, now: float, welcome: Welcome) -> list[Action]:
        self._phase = _Phase.JOINED
        self._joined_at = now
        self.deadline = None
        return [*self._set_state(IntroducerState.JOINED, None), welcome]

    def _retry_later(self, now: float) -> list[Action]:
        settings = self._settings
        was_in_room = self._phase is _Phase.JOINED
        if was_in_room and now - self._joined_at >= settings.reset_backoff_after:
            self._failures = 0
        self._phase = _Phase.CLOSED
        self._failures += 1
        if self.state is IntroducerState.REFUSED:
            # `problem` keeps the reason of the refusal: it is still the best explanation.
            self.deadline = now + retry_delay(
                self._rng, 1, settings.slow_delay, settings.slow_delay
            )
            return []
        if was_in_room:
            self._first_delay = settings.lost_delay / 2
        if was_in_room and self._failures == 1:
            delay = self._rng.uniform(0.0, settings.lost_delay)
        else:
            delay = retry_delay(self._rng, self._failures, self._first_delay, settings.max_delay)
        self.deadline = now + delay
        if was_in_room:  # nothing is wrong yet, for example if the introducer starts again
            return self._set_state(IntroducerState.CONNECTING, None)
        return self._set_state(IntroducerState.LOST, _UNREACHABLE)

    def _refused(self, now: float, refusal: Refusal) -> list[Action]:
        if not refusal.fatal or self._phase is _Phase.CLOSED:
            return [refusal]
        if refusal.code in RETRY_SOON:
            return [refusal, CloseSocket(), *self._retry_later(now)]
        changed = self._set_state(IntroducerState.REFUSED, refusal.message, refusal.code)
        self._retry_later(now)
        return [refusal, CloseSocket(), *changed]

    def _set_state(
        self, state: IntroducerState, problem: str | None, code: str | None = None
    ) -> list[Action]:
        if (state, problem) == (self.state, self.problem):
            return []
        self.state = state
        self.problem = problem
        self.code = code
        return [StateChanged(state, problem)]


def _send(frame: dict[str, Any]) -> SendText:
    return SendText(msgspec.json.encode(frame).decode())
