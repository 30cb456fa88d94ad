"""The protocol between two peers: handshake, messages, backpressure and liveness.

    new --on_opened()--> handshake --hello and ready received--> connected --end()--> ended

A misbehaving peer ends the connection and never causes an exception. Each transport provides its
own channels.
"""

from __future__ import annotations

import enum
from collections import deque
from collections.abc import Callable, Iterator
from typing import Protocol

from wraft.transport.common.events import LossReason
from wraft.transport.common.framing import (
    CHUNK_BYTE,
    CHUNK_HEADER,
    MAX_WHOLE,
    PROTOCOL,
    WHOLE_BYTE,
    Assembler,
    Bye,
    Chunk,
    Earlier,
    FrameError,
    Hello,
    Incarnation,
    IncarnationFrame,
    Ping,
    Pong,
    Ready,
    Superseded,
    Yielded,
    decode,
    encode,
    split,
)
from wraft.transport.common.settings import ConnectionSettings

LOW_THRESHOLD = 64 * 2**10
"""`PeerProtocol.on_drained` is called when the bytes in the channel fall to this number."""

CHANNEL_LIMIT = 256 * 2**10
"""How many bytes of large messages the channel holds at a time. The rest stays in the send queue,
where small messages can overtake it."""

_ROUNDS_BETWEEN_PINGS = 30
"""Even a busy connection is pinged occasionally, to measure its round-trip time."""


LEAVING = "it left"
"""The reason for `PeerProtocol.close` if the member leaves the cluster's room."""


class Channel(Protocol):
    """An ordered, reliable channel of binary messages."""

    def transmit(self, frame: bytes) -> bool:
        """Send a frame without raising. Returns False if the channel is closed, or about to be."""

    def buffered(self) -> int:
        """Return how many transmitted bytes have not reached the network yet."""


class _State(enum.Enum):
    NEW = enum.auto()
    HANDSHAKE = enum.auto()
    CONNECTED = enum.auto()
    ENDED = enum.auto()


class PeerProtocol:
    """The state machine of one connection between the local `member` and `peer`.

    The owner calls `on_opened` when the channel is open, `receive` for each frame, `on_drained`
    when the channel has little left to send, `tick` every `ping_interval` seconds, and `close` to
    end the connection.

    The protocol calls `on_connected` once, `deliver` for each message, `on_incarnation_frame` for
    the frames that `fencing.py` handles, and `on_ended` once if the connection ends for any reason
    other than `close`. It makes no calls after that.

    See `SendQueue` for the order in which messages arrive.

    :param incarnation: the incarnation of `member`, sent in its hello
    """

    def __init__(
        self,
        member: str,
        peer: str,
        channel: Channel,
        *,
        settings: ConnectionSettings,
        clock: Callable[[], float],
        deliver: Callable[[str, bytes], None],
        on_connected: Callable[[PeerProtocol], None],
        on_ended: Callable[[PeerProtocol, LossReason, str], None],
        on_incarnation_frame: Callable[[PeerProtocol, IncarnationFrame], None],
        incarnation: Incarnation | None = None,
    ) -> None:
        self.peer = peer
        self.round_trip: float | None = None
        """Seconds between the latest ping and its pong."""
        self._channel = channel
        self._transmit = channel.transmit
        self._settings = settings
        self._clock = clock
        self._deliver = deliver
        self._on_connected = on_connected
        self._on_ended = on_ended
        self._on_incarnation_frame = on_incarnation_frame
        self._state = _State.NEW
        self._handshake = Handshake(member, peer, settings.max_payload, incarnation=incarnation)
        self.connected = False
        """The handshake is complete, and the connection has not ended."""
        self._liveness = Liveness(
            clock(), interval=settings.ping_interval, dead_after=settings.dead_after
        )
        self._assembler = Assembler(settings.max_payload)
        self._queue = SendQueue(clock, settings.overtake_after)
        self._credit = -1
        """Bytes that `send` may hand to the channel before it checks the buffer again. Below 0: it
        has to check now."""
        self._nonce = 0
        self._pinged_at: float | None = None
        self._rounds = 0

    @property
    def peer_incarnation(self) -> Incarnation | None:
        """The incarnation that the peer's hello has named."""
        return self._handshake.peer_incarnation

    @property
    def buffered(self) -> int:
        """Bytes in the send queue and in the channel."""
        return self._queue.size + self._channel.buffered()

    @property
    def memory(self) -> int:
        """Bytes that are buffered in both directions."""
        return self.buffered + self._assembler.size

    # ------------------------------------------------------------------------------------- messages

    def send(self, payload: bytes) -> bool:
        """Send or queue a message.

        Returns False if not connected, if more than `send_limit` is buffered, or if the message is
        too large for the peer.
        """
        size = len(payload)
        credit = self._credit - size
        if credit < 0 or size > MAX_WHOLE:
            return self._send_checked(payload)
        self._credit = credit
        return self._transmit(WHOLE_BYTE + payload)

    def receive(self, frame: bytes) -> None:
        """Handle a frame from the channel. Its message is delivered before this returns."""
        self._liveness.received = True
        if self.connected and frame[:1] == WHOLE_BYTE:
            self._deliver(self.peer, frame[1:])
        else:
            self._receive_other(frame)

    def on_drained(self) -> None:
        """Refill the channel, whose buffer is nearly empty."""
        # The channel drains only while the peer acknowledges. On a slow network this is the sign of
        # life of a peer whose pong waits behind everything that was sent before the ping.
        self._liveness.received = True
        self._fill_channel()

    def _send_checked(self, payload: bytes) -> bool:
        size = len(payload)
        if not self.connected or size > self._handshake.max_message:
            return False
        room = self._settings.send_limit - self.buffered
        if room < 0:
            return False
        if size <= MAX_WHOLE and self._queue.is_empty:
            self._credit = room - size
            return self._transmit(WHOLE_BYTE + payload)
        self._credit = -1
        self._queue.add(payload)
        self._fill_channel()
        return True

    def _fill_channel(self) -> None:
        """Hand frames of the queue to the channel, up to `CHANNEL_LIMIT`."""
        if not self.connected:
            return
        room = CHANNEL_LIMIT - self._channel.buffered()
        while room > 0:
            frame = self._queue.next_frame()
            if frame is None or not self._transmit(frame):
                return
            room -= len(frame)
            if room <= 0:  # If the network took everything, no drain event will follow.
                room = CHANNEL_LIMIT - self._channel.buffered()

    # -------------------------------------------------------------------------- handshake and pings

    def on_opened(self) -> None:
        """Start the handshake, now that the channel is open."""
        if self._state is _State.NEW:
            self._state = _State.HANDSHAKE
            self._liveness.received = True
            self._transmit(encode(self._handshake.hello))

    def tick(self, now: float) -> None:
        """End a round: repeat the hello, ping a silent peer, or disconnect a dead one."""
        if self._state not in {_State.HANDSHAKE, _State.CONNECTED}:
            return
        self._fill_channel()
        result = self._liveness.end_round(now)
        self._rounds += 1
        if result is RoundResult.DEAD:
            silence = f"nothing received for {self._settings.dead_after:g} seconds"
            self.end(LossReason.SILENT, silence)
        elif not self.connected:
            self._transmit(encode(self._handshake.hello))
        elif result is RoundResult.PING or self._rounds % _ROUNDS_BETWEEN_PINGS == 1:
            self._nonce = (self._nonce + 1) % 2**32
            self._pinged_at = now
            self._transmit(encode(Ping(self._nonce)))

    def _receive_other(self, frame: bytes) -> None:
        """Handle every case except a whole message on an established connection."""
        if self._state is _State.ENDED:
            return
        if self._state is _State.NEW:
            self.on_opened()  # the first frame can come before the report that the channel is open
        try:
            payload = self._handle(frame)
        except FrameError as error:
            self.end(LossReason.PROTOCOL_ERROR, str(error))
            return
        except IncompatibleProtocol as error:
            self.end(LossReason.INCOMPATIBLE, str(error))
            return
        if payload is not None and self.connected:
            self._deliver(self.peer, payload)

    def _handle(self, frame: bytes) -> bytes | None:
        """Handle a frame. Return the message that it completes, if any."""
        if not self.connected and frame[:1] in {WHOLE_BYTE, CHUNK_BYTE}:
            self._handshake.on_message()
            self._connect_if_complete()
            if frame[:1] == WHOLE_BYTE:
                return frame[1:]
        match decode(frame):
            case Chunk() as chunk:
                return self._assembler.add(chunk)
            case Ping(nonce):
                self._answer(Pong(nonce))
            case Pong(nonce):
                self._measure_round_trip(nonce)
            case Hello() as hello:
                self._handshake.on_hello(hello)
                self._answer(Ready())
                self._connect_if_complete()
            case Ready():
                self._handshake.on_ready()
                self._connect_if_complete()
            case Bye(reason):
                self.end(LossReason.BYE, reason)
            case Superseded() | Yielded() | Earlier() as about:
                self._on_incarnation_frame(self, about)
        return None

    def _connect_if_complete(self) -> None:
        if self._handshake.is_complete and not self.connected:
            self._state = _State.CONNECTED
            self.connected = True
            self._on_connected(self)

    def _answer(self, answer: Pong | Ready) -> None:
        # A peer that sends requests and never reads must not fill the memory with answers.
        if self._channel.buffered() <= self._settings.send_limit:
            self._transmit(encode(answer))

    def _measure_round_trip(self, nonce: int) -> None:
        if nonce == self._nonce and self._pinged_at is not None:
            self.round_trip = self._clock() - self._pinged_at
            self._pinged_at = None

    # ------------------------------------------------------------------------------------------ end

    def end(self, reason: LossReason, detail: str) -> None:
        """End the connection because of the peer or the channel, and call `on_ended`."""
        if self._state is not _State.ENDED:
            self.close(f"{reason}: {detail}")
            self._on_ended(self, reason, detail)

    def close(self, reason: str) -> None:
        """End the connection and tell the peer the reason. `on_ended` is not called."""
        was = self._state
        self.abandon()
        if was in {_State.HANDSHAKE, _State.CONNECTED}:
            self._transmit(encode(Bye(reason)))

    def abandon(self) -> None:
        """End the connection without telling anyone."""
        self._state = _State.ENDED
        self.connected = False
        self._credit = -1
        self._queue.clear()

    def send_ahead(self, frame: Yielded | Earlier) -> None:
        """Send a frame ahead of all queued messages."""
        if self.connected:
            self._transmit(encode(frame))


# ------------------------------------------------------------------------------------ the handshake


class IncompatibleProtocol(ValueError):
    """The peer speaks another version of the peer protocol."""


class Handshake:
    """The handshake of the local `member` with `peer`.

    Each end sends `Hello` once a round until its handshake is complete, and answers every `Hello`
    with `Ready`. So it does not matter which of these frames are lost: as soon as frames get
    through both ways, both handshakes are complete within one round.

    :param max_message: bytes of the largest message that the local member accepts
    """

    def __init__(
        self, member: str, peer: str, max_message: int, *, incarnation: Incarnation | None = None
    ) -> None:
        self.hello = Hello(PROTOCOL, member, max_message, incarnation)
        self.peer_incarnation: Incarnation | None = None
        self.max_message = 0
        """Bytes of the largest message that both ends accept; 0 until the peer's hello."""
        self._peer = peer
        self._received: Hello | None = None
        self._ready = False

    @property
    def is_complete(self) -> bool:
        """Hello and ready were received. The peer can take messages."""
        return self._ready and self._received is not None

    def on_hello(self, hello: Hello) -> None:
        """Handle the peer's hello. The caller answers it with a ready.

        :raises FrameError: it is another member's, or differs from the one before.
        :raises IncompatibleProtocol: the peer speaks another version.
        """
        if hello == self._received:
            return
        if self._received is not None:
            raise FrameError("a second hello that differs from the first")
        if hello.protocol != PROTOCOL:
            raise IncompatibleProtocol(
                f"the peer speaks version {hello.protocol} of the peer protocol, but this member"
                f" speaks version {PROTOCOL}"
            )
        if hello.member != self._peer:
            raise FrameError(f"a hello of another member, {hello.member[:40]!r}")
        self._received = hello
        self.peer_incarnation = hello.incarnation
        self.max_message = min(hello.max_message, self.hello.max_message)

    def on_ready(self) -> None:
        """Handle a ready, which confirms that the peer has received the local hello."""
        self._ready = True

    def on_message(self) -> None:
        """Handle the first message, which implies a ready that was lost.

        The peer sends messages only when it has received the local hello.

        :raises FrameError: the peer has not sent its hello.
        """
        if self._received is None:
            raise FrameError("a message before the hello")
        self._ready = True


# ----------------------------------------------------------------------------------------- liveness


class RoundResult(enum.Enum):
    """What to do at the end of a round."""

    ALIVE = enum.auto()
    PING = enum.auto()
    """Nothing was received in this round: send a ping."""
    DEAD = enum.auto()


class Liveness:
    """Counts the rounds in which nothing was received from the peer.

    The channels of a killed browser window stay open for many seconds, so only silence reveals a
    dead peer. But a hidden or suspended page receives nothing either, so a member that was itself
    suspended gives its peers a full round to answer before declaring them dead.

    Set `received` for each frame. It is a plain attribute because reading a clock for each message
    would cost more than the rest of its handling.
    """

    __slots__ = (
        "_dead_after",
        "_interval",
        "_last",
        "_silent_rounds",
        "_since",
        "_was_late",
        "received",
    )

    def __init__(self, now: float, *, interval: float, dead_after: float) -> None:
        self.received = True
        self._interval = interval
        self._dead_after = dead_after
        self._last = now
        self._since = now
        self._silent_rounds = 0
        self._was_late = False

    def end_round(self, now: float) -> RoundResult:
        """Judge the time since the last call. Call it every `interval` seconds.

        A peer is dead after two pings and `dead_after` seconds without an answer. A call that is
        much too late means that this process was suspended, and the count starts again. But if the
        call before was late too, the round counts: the timers of this process are just slow.
        """
        late = now - self._last > 2.5 * self._interval
        resumed = late and not self._was_late
        self._was_late = late
        self._last = now
        if self.received:
            self.received = False
            self._silent_rounds = 0
            self._since = now
            return RoundResult.ALIVE
        if resumed:
            self._silent_rounds = 0
            self._since = now
        if self._silent_rounds >= 2 and now - self._since >= self._dead_after:
            return RoundResult.DEAD
        self._silent_rounds += 1
        return RoundResult.PING


# ----------------------------------------------------------------------------------- the send queue


class SendQueue:
    """Messages leave in the order they were added, with one exception.

    When a small message, of at most `MAX_WHOLE` bytes, has waited for `overtake_after` seconds, all
    small messages overtake the large ones. Otherwise a snapshot would delay heartbeats.
    """

    def __init__(self, clock: Callable[[], float], overtake_after: float) -> None:
        self.size = 0
        """Bytes of the messages that wait."""
        self._clock = clock
        self._overtake_after = overtake_after
        self._waiting: deque[bytes] = deque()
        self._overtaking: deque[bytes] = deque()
        self._small_since: deque[float] = deque()
        """When each small message in `_waiting` was added."""
        self._chunks: Iterator[bytes] | None = None
        """The rest of the large message that is being sent."""

    @property
    def is_empty(self) -> bool:
        """No message waits. `size` cannot tell: a message can have no bytes."""
        return not (self.size or self._waiting or self._overtaking)

    def add(self, payload: bytes) -> None:
        self._waiting.append(payload)
        self.size += len(payload)
        if len(payload) <= MAX_WHOLE:
            self._small_since.append(self._clock())

    def next_frame(self) -> bytes | None:
        """Take the next frame off the queue; None if it is empty."""
        since = self._small_since
        if since and self._clock() - since[0] >= self._overtake_after:
            self._let_small_messages_overtake()
        if self._overtaking:
            return self._whole(self._overtaking.popleft())
        while True:
            if self._chunks is not None:
                frame = next(self._chunks, None)
                if frame is not None:
                    self.size -= len(frame) - CHUNK_HEADER.size
                    return frame
                self._chunks = None
            if not self._waiting:
                return None
            payload = self._waiting.popleft()
            if len(payload) <= MAX_WHOLE:
                self._small_since.popleft()
                return self._whole(payload)
            self._chunks = split(payload)

    def clear(self) -> None:
        self._waiting.clear()
        self._overtaking.clear()
        self._small_since.clear()
        self._chunks = None
        self.size = 0

    def _let_small_messages_overtake(self) -> None:
        self._small_since.clear()
        self._overtaking.extend(payload for payload in self._waiting if len(payload) <= MAX_WHOLE)
        self._waiting = deque(payload for payload in self._waiting if len(payload) > MAX_WHOLE)

    def _whole(self, payload: bytes) -> bytes:
        self.size -= len(payload)
        return WHOLE_BYTE + payload
