"""Fencing: when a member runs twice, the older incarnation stops, and the newer one learns of it.

A member can run twice if its storage was cloned with a browser profile, data directory or machine.
Each start is a new incarnation, identified by a number that the storage increments and by a random
nonce, because two clones can reach the same number. Incarnations are ordered by number and then by
nonce, so all members agree on the newest one, whatever the order in which they learn of them.

A member that is connected to a newer incarnation of a peer sends `Superseded` to the older one and
ignores its further messages. Usually the older incarnation no longer exists, because its page was
reloaded or its browser crashed. If it is still running, it answers `Yielded` and stops. That answer
is forwarded to the newer incarnation, which thereby learns of the clone.

A newer incarnation also learns of the older ones that its peers have seen (`Earlier`). If its own
storage recorded a different start under the same number, or if an older one was still running, its
storage is a clone and may lack entries that the other incarnation acknowledged, so it stops too.

Both cases change the member's journal, so all input must come from an authenticated connection and
never from a signal: an introducer or broker could replay a statement that used to be true.
"""

import enum
from collections.abc import Callable
from functools import partial
from typing import Protocol

import msgspec

from wraft.transport.common.events import Callbacks, OlderIncarnationSeen
from wraft.transport.common.framing import (
    MAX_EARLIER,
    Earlier,
    FrameError,
    Incarnation,
    IncarnationFrame,
    Superseded,
    Yielded,
    decode,
    encode,
)
from wraft.transport.common.peer_protocol import Channel, PeerProtocol

_MAX_MEMBERS = 256
_ANSWER_TIMEOUT = 3.0
"""Seconds that an older incarnation has to answer before its connection is closed."""


class IncarnationHistory(msgspec.Struct, frozen=True):
    """The latest incarnations that a member's storage has recorded.

    `number` is the number of the running one; `nonces` are in order, the running one's last.
    """

    number: int
    nonces: tuple[str, ...]

    @property
    def running(self) -> Incarnation:
        return Incarnation(self.number, self.nonces[-1])

    def lacks(self, older: Incarnation) -> bool:
        """Whether the storage recorded another incarnation with this number, so it is a clone.

        False for one from before the history: a member can start often without meeting a peer.
        """
        place = len(self.nonces) - 1 - (self.number - older.number)
        return 0 <= place < len(self.nonces) and self.nonces[place] != older.nonce


class Recency(enum.Enum):
    """How an incarnation compares to the newest known one of its member."""

    CURRENT = enum.auto()
    """It is the newest one, the first one known, or the member does not count incarnations."""
    NEWER = enum.auto()
    OLDER = enum.auto()


class IncarnationsSeen:
    """The newest known incarnation of each member, and some older ones.

    Only add what a peer states about itself on a connection. Memory use is bounded.
    """

    def __init__(self) -> None:
        self._newest: dict[str, Incarnation] = {}
        self._earlier: dict[str, tuple[Incarnation, ...]] = {}
        self._reported: set[str] = set()
        """Members whose newest incarnation has received its older ones."""

    def newest(self, member: str) -> Incarnation | None:
        return self._newest.get(member)

    def earlier(self, member: str) -> tuple[Incarnation, ...]:
        """Return the older incarnations to report to the newest one, which is connected now.

        They are the latest ones seen since another incarnation of the member was connected.
        """
        if member in self._newest:
            self._reported.add(member)
        return self._earlier.get(member, ())

    def add(self, member: str, incarnation: Incarnation | None) -> Recency:
        """Record the incarnation that a member names on a connection, and compare it."""
        if incarnation is None:
            return Recency.CURRENT
        known = self._newest.get(member)
        if known is not None and not incarnation.is_newer_than(known):
            older = known.is_newer_than(incarnation)
            return Recency.OLDER if older else Recency.CURRENT
        self._newest[member] = incarnation
        if len(self._newest) > _MAX_MEMBERS:
            oldest = next(iter(self._newest))
            del self._newest[oldest]
            self._earlier.pop(oldest, None)
            self._reported.discard(oldest)
        if known is None:
            return Recency.CURRENT
        before = () if member in self._reported else self._earlier.get(member, ())
        self._reported.discard(member)
        self._earlier[member] = (*before, known)[-MAX_EARLIER:]
        return Recency.NEWER


class ClosableChannel(Channel, Protocol):
    """A connection to a peer, with one channel."""

    def close(self) -> None:
        """Close the connection and stop reporting events. Idempotent."""


class PeerSession(Protocol):
    """A connection to a peer, and the protocol that runs over it."""

    receive: Callable[[bytes], None]
    """Takes each frame of the channel."""

    @property
    def connection(self) -> ClosableChannel:
        """The connection."""

    @property
    def protocol(self) -> PeerProtocol:
        """The protocol that runs over it."""


class Fence:
    """The incarnations of all members, and the connections to older ones.

    :param history: the incarnations that the storage of `member` has recorded; None disables clone
        detection
    :param on_superseded: called once with the local incarnation and a newer one, while the
        connections are still open
    """

    def __init__(
        self,
        member: str,
        history: IncarnationHistory | None,
        callbacks: Callbacks[OlderIncarnationSeen],
        on_superseded: Callable[[Incarnation, Incarnation], None],
    ) -> None:
        self.own = None if history is None else history.running
        """The incarnation of `member`."""
        self.seen = IncarnationsSeen()
        self.deadline: float | None = None
        self._member = member
        self._history = history
        self._callbacks = callbacks
        self._on_superseded = on_superseded
        self._is_superseded = False
        self._has_seen_yielded = False
        self._unrecorded: set[Incarnation] = set()
        """Older incarnations of this member that were reported as missing in its storage."""
        self._closing: dict[PeerSession, float] = {}
        """When to close each connection to an older incarnation of a peer."""
        self._yielded: dict[str, Incarnation] = {}
        """The incarnation of each peer that yielded, until the newest one learns of it."""

    # ------------------------------------------------------------- the incarnations of this member

    def on_newer(self, incarnation: Incarnation) -> None:
        """Stop if this incarnation of this member is newer than the running one."""
        if not self._is_superseded and self.own is not None and incarnation.is_newer_than(self.own):
            self._is_superseded = True
            self._callbacks.schedule_yield(partial(self._on_superseded, self.own, incarnation))

    def _on_earlier(self, older: Incarnation) -> None:
        """Report a clone if the storage lacks an older incarnation of this member."""
        is_lacking = self._history is not None and self._history.lacks(older)
        if is_lacking and older not in self._unrecorded:
            self._unrecorded.add(older)
            self._callbacks.cloned()

    def _on_yielded(self, older: Incarnation) -> None:
        """Report a clone, because an older incarnation of this member still ran."""
        if not self._has_seen_yielded and self.own is not None and self.own.is_newer_than(older):
            self._has_seen_yielded = True
            self._callbacks.emit(OlderIncarnationSeen(older.number))
            self._callbacks.cloned()

    # --------------------------------------------------------------------- frames from and to peers

    def on_frame(self, protocol: PeerProtocol, frame: IncarnationFrame) -> None:
        """Handle a frame of a peer about incarnations."""
        if isinstance(frame, Superseded):
            self.on_newer(frame.by)
        elif isinstance(frame, Earlier):
            for incarnation in frame.incarnations:
                self._on_earlier(incarnation)
        elif frame.member == self._member:
            self._on_yielded(frame.incarnation)
        elif frame.member == protocol.peer:
            self._yielded[protocol.peer] = frame.incarnation

    def inform(self, protocol: PeerProtocol) -> None:
        """Tell a connected peer which older incarnations of it were seen, and which one yielded."""
        if earlier := self.seen.earlier(protocol.peer):
            protocol.send_ahead(Earlier(earlier))
        yielded = self._yielded.get(protocol.peer)
        newest = self.seen.newest(protocol.peer)
        if yielded is not None and newest is not None and newest.is_newer_than(yielded):
            del self._yielded[protocol.peer]
            protocol.send_ahead(Yielded(protocol.peer, yielded))

    # ------------------------------------------------- connections to older incarnations of peers

    def close_superseded(
        self, now: float, session: PeerSession, newest: Incarnation, on_yielded: Callable[[], None]
    ) -> None:
        """Tell an older incarnation of a peer that it is superseded, and close its connection.

        `on_yielded` is called if it answers in time.
        """
        session.protocol.abandon()
        session.connection.transmit(encode(Superseded(newest)))
        session.receive = partial(self._on_last_frame, session, on_yielded)
        self._closing[session] = now + _ANSWER_TIMEOUT
        self._update_deadline()

    def tick(self, now: float) -> None:
        """Close the connections that are due."""
        for session, until in list(self._closing.items()):
            if until <= now:
                self._close(session)

    def stop(self) -> None:
        for session in list(self._closing):
            self._close(session)

    def _on_last_frame(
        self, session: PeerSession, on_yielded: Callable[[], None], data: bytes
    ) -> None:
        try:
            frame = decode(data)
        except FrameError:
            return
        if isinstance(frame, Yielded):
            self.on_frame(session.protocol, frame)
            self._close(session)
            on_yielded()

    def _close(self, session: PeerSession) -> None:
        if self._closing.pop(session, None) is not None:
            session.connection.close()
        self._update_deadline()

    def _update_deadline(self) -> None:
        self.deadline = min(self._closing.values(), default=None)
