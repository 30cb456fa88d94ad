"""Viewers of a cluster without keepers get its state from a member, in a room of their own.

A viewer asks what follows its position, and the member answers once: when it has something new, or
after some seconds. So a member keeps no backlog. All viewers have the room's key, so a viewer
believes only an answer that is signed, and that repeats the nonce of its question.
`docs/reference/security.md` has the protocol.
"""

import asyncio
import hmac
import logging
import secrets
import time
import zlib
from collections import Counter, deque
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from random import SystemRandom
from typing import Annotated, Any, Final, Protocol, Self

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from wraft.core import CLOSED, MsgpackDecoder, Node, RaftError, SourceStatus, Transport, Viewer
from wraft.core.consensus.log import Snapshot
from wraft.core.viewer_port import Position
from wraft.core.wire.entries import Entry
from wraft.transport.common import ConnectionFailed, new_member_id, retry_delay
from wraft.transport.common.member_id import name_of
from wraft.transport.common.view_key import ViewKey
from wraft.transport.keeper.keys import signer_of, view_key_of
from wraft.transport.keeper.platform import Platform, Signer, Unsupported

__all__ = ["Connect", "Feed", "RoomTransport", "follow_members"]

_log = logging.getLogger("wraft.transport.keeper")

INVITED: Final = "viewers"
"""The name of the metadata that says that a link to view exists."""

# The names in the room. A viewer has the smaller id, so it makes the offer and need not ask for it.
_VIEWER, _MEMBER = "guest", "member"


class RoomTransport(Transport, Protocol):
    """What the feed needs of a transport of `wraft.transport.webrtc`, which documents it."""

    @property
    def problem(self) -> str | None:
        """Why no introducer works."""

    def stats(self) -> Mapping[str, object]:
        """Return who is in the room, or connected."""

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Connect to these peers."""

    def drop(self, peer: str) -> bool:
        """End a link."""

    def leave_room(self) -> None:
        """Leave the introducers, and keep the links."""

    def leave(self) -> None:
        """Stop without waiting."""


class Connect(Protocol):
    """Makes a transport, like `partial(NativeTransport, introducers, settings=VIEWING)`."""

    def __call__(self, key: str, /, *, on_event: Callable[[Any], None]) -> RoomTransport:
        """Make one for the room of this key."""


def room_key(view_key: ViewKey) -> str:
    """Return the key of the viewers' room, in the form of a cluster key."""
    return hmac.digest(view_key.secret, b"wraft viewers room 1", "sha256")[:16].hex()


# ------------------------------------------------------------------------------------- the messages

_NONCE_BYTES: Final = 12
_SIGNATURE_BYTES: Final = 64
_MAX_QUESTION_BYTES: Final = 256


class Question(Struct, frozen=True, array_like=True, forbid_unknown_fields=True):
    """Asks what follows a position. A viewer may send nothing else."""

    position: Position
    nonce: Annotated[bytes, msgspec.Meta(min_length=_NONCE_BYTES, max_length=_NONCE_BYTES)]


class Answer(Struct, frozen=True, array_like=True, tag="wraft feed 1"):
    """Answers several viewers. It follows its signature, and its tag names the purpose of that."""

    nonces: tuple[bytes, ...] = ()
    position: Position = Position()
    """Of the member's state. `data` leads there."""
    data: bytes = b""
    """Nothing, or with zlib: the entries that follow `after`, or without that a snapshot."""
    after: Position | None = None
    has_leader: bool = False
    is_replaced: bool = False
    """The members have made a new link. That stays true, so it needs no nonce."""


_encode: Final = msgspec.msgpack.Encoder().encode
_decode_question: Final = MsgpackDecoder(Question).decode
_decode_answer: Final = MsgpackDecoder(Answer).decode
_decode_entries: Final = MsgpackDecoder(list[Entry]).decode
_decode_snapshot: Final = MsgpackDecoder(Snapshot).decode


async def _sign(signer: Signer, answer: Answer) -> bytes:
    data = _encode(answer)
    return await signer.sign(data) + data


async def _wait(event: asyncio.Event, seconds: float | None = None) -> None:
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await event.wait()
    event.clear()


# -------------------------------------------------------------------------------------- the member

HEARTBEAT: Final = 4.0
"""Seconds after which a question is answered although nothing is new."""

# A member pauses after all that it does for viewers, so they get a fixed share of it. More viewers,
# or more writes, make the answers rarer.
ROUND_PAUSE: Final = 0.1
_MESSAGE_PAUSE: Final = 0.01
_BYTES_PER_SECOND: Final = 2**20
_PAUSE_FACTOR: Final = 20
"""Seconds of pause for a second of encoding."""
_ROUND_BYTES: Final = 2**20
"""Of one answer, over all its viewers. Newcomers to a large state must not hold up the others."""
_BATCH_VIEWERS: Final = 32
_BATCH_BYTES: Final = 2**16
"""So many viewers share a signature, and get their answer in one turn of the event loop."""
_FEW_BYTES: Final = 2**14
"""Entries of this size are sent even if a snapshot is smaller."""
_RETRY_SECONDS: Final = 2.0


class Feed:
    """Serves the viewers of a running node while its block runs: `async with Feed(...)`.

    It connects to nothing until a member has called `invite`, nor while the cluster has keepers.

    :param connect: makes a transport with the settings `SERVING_VIEWERS`
    """

    def __init__(
        self, node: Node[Any, Any], cluster_key: str, connect: Connect, platform: Platform
    ) -> None:
        self.viewers: frozenset[str] = frozenset()
        """The viewers that are connected to this member."""
        self._node = node
        self._cluster_key = cluster_key
        self._connect = connect
        self._platform = platform
        self._port = node.serve_viewers()
        self._signer: Signer
        self._transport: RoomTransport | None = None
        self._is_invited = False
        self._tasks: list[asyncio.Task[None]] = []
        self._wake = asyncio.Event()
        self._questions: dict[str, tuple[Question, float]] = {}
        """Each with the time at which it is due, the oldest first."""
        self._answered: set[str] = set()
        self._snapshot: Answer | None = None
        self._snapshot_bytes = 0
        self._stop_observing_state: Callable[[], None] | None = None

    async def __aenter__(self) -> Self:
        self._stop_observing_status = self._node.observe_status(lambda _: self._wake.set())
        self._tasks.append(asyncio.create_task(self._run()))
        return self

    async def __aexit__(self, *_: object) -> None:
        self._stop_observing_status()
        for task in self._tasks:
            task.cancel()
        await asyncio.wait(self._tasks)
        await self._close()

    def invite(self) -> None:
        """Somebody has a link to view. This member serves at once, the others after a commit."""
        if not self._is_invited:
            self._is_invited = True
            self._tasks.append(asyncio.create_task(self._announce()))
            self._wake.set()

    def leave(self) -> None:
        """Tell the viewers at once that this member goes, for example in a page's `pagehide`."""
        if self._transport is not None:
            self._transport.leave()

    async def _announce(self) -> None:
        admin = self._node.admin
        while INVITED not in admin.metadata:
            try:
                await admin.set_metadata({INVITED: b""})
            except RaftError:
                await asyncio.sleep(_RETRY_SECONDS)

    async def _run(self) -> None:
        try:
            while True:
                await self._step()
                await asyncio.sleep(ROUND_PAUSE)
                due = min((due for _, due in self._questions.values()), default=None)
                await _wait(self._wake, None if due is None else due - time.monotonic())
        except Unsupported as error:
            _log.warning("this member serves no viewers: %s", error)
        except Exception:  # noqa: BLE001 - `State.snapshot` is the user's code; the member goes on
            _log.exception("this member serves no more viewers")
        await self._close()

    async def _step(self) -> None:
        metadata = self._node.admin.metadata
        if not (self._is_invited or INVITED in metadata):
            return
        status, position = self._node.status(), self._port.position
        if status.keepers or status.problem or CLOSED in metadata:
            await self._close()
            return
        if position is None:
            await self._close()
            await asyncio.sleep(_RETRY_SECONDS)
            self._wake.set()  # The status does not say when the state is there.
            return
        if self._transport is None:
            await self._open()
        await self._serve(position, has_leader=status.leader is not None)

    async def _open(self) -> None:
        self._signer = await signer_of(self._cluster_key, self._platform)
        key = room_key(await view_key_of(self._cluster_key, self._platform))
        self._transport = self._connect(key, on_event=lambda _: None)
        await self._transport.start(new_member_id(_MEMBER), self._on_message, self._on_viewers)

    async def _close(self) -> None:
        transport = self._transport
        if transport is None:
            return
        if self.viewers and CLOSED in self._node.admin.metadata:
            message = await _sign(self._signer, Answer(is_replaced=True))
            for viewer in self.viewers:
                transport.send(viewer, message)
            # They leave when they have it. A link that ends earlier can lose it.
            deadline = time.monotonic() + _RETRY_SECONDS
            while self.viewers and (left := deadline - time.monotonic()) > 0:
                await _wait(self._wake, left)
        await transport.stop()
        self._transport = self._snapshot = None  # A repair changes the state, not the position.
        self._on_viewers(frozenset())

    def _on_viewers(self, viewers: frozenset[str]) -> None:
        for gone in self.viewers - viewers:
            self._questions.pop(gone, None)
            self._answered.discard(gone)
        self.viewers = viewers
        if viewers and self._stop_observing_state is None:
            self._stop_observing_state = self._node.observe_state(self._wake.set)
        elif not viewers and self._stop_observing_state is not None:
            self._stop_observing_state()
            self._stop_observing_state = None
            self._wake.set()

    def _on_message(self, viewer: str, data: bytes) -> None:
        question = None
        if len(data) <= _MAX_QUESTION_BYTES and viewer not in self._questions:
            with suppress(msgspec.DecodeError):
                question = _decode_question(data)
        if question is not None:
            delay = HEARTBEAT if viewer in self._answered else 0
            self._questions[viewer] = question, time.monotonic() + delay
            self._wake.set()
        elif self._transport is not None:
            self._transport.drop(viewer)

    async def _serve(self, position: Position, *, has_leader: bool) -> None:
        """Answer the questions that are due. It encodes once for each position."""
        now = time.monotonic()
        groups: dict[Position, list[str]] = {}
        for viewer, (question, due) in self._questions.items():
            if question.position != position and not position.is_behind(question.position):
                groups.setdefault(question.position, []).append(viewer)
            elif due <= now:
                groups.setdefault(position, []).append(viewer)
        need_snapshot: list[str] = []
        for after, viewers in groups.items():
            began = time.process_time()
            entries = self._port.entries(after, position, max(self._snapshot_bytes, _FEW_BYTES))
            data = zlib.compress(_encode(entries), 1) if entries else b""
            pause = (time.process_time() - began) * _PAUSE_FACTOR
            if entries is None:
                need_snapshot += viewers
            else:
                await self._send(viewers, Answer((), position, data, after, has_leader))
            await asyncio.sleep(pause)
        if need_snapshot:
            await self._send_snapshot(set(need_snapshot), has_leader=has_leader)

    async def _send_snapshot(self, viewers: Collection[str], *, has_leader: bool) -> None:
        """Encode one only if the state has changed: no viewer can cause more than the writes do."""
        position, began = self._port.position, time.process_time()
        if position is None or CLOSED in self._node.admin.metadata:
            return
        if self._snapshot is None or self._snapshot.position != position:
            data = _encode(self._port.snapshot(position))
            self._snapshot = Answer((), position, zlib.compress(data, 1))
            self._snapshot_bytes = len(data)
        pause = (time.process_time() - began) * _PAUSE_FACTOR
        oldest_first = [viewer for viewer in self._questions if viewer in viewers]
        await self._send(oldest_first, replace(self._snapshot, has_leader=has_leader))
        await asyncio.sleep(pause)

    async def _send(self, viewers: Sequence[str], answer: Answer) -> None:
        size = len(answer.data) + 1
        if len(viewers) > (most := max(1, _ROUND_BYTES // size)):
            viewers = viewers[:most]
            self._wake.set()
        count = min(max(1, _BATCH_BYTES // size), _BATCH_VIEWERS)
        for start in range(0, len(viewers), count):
            batch = [one for one in viewers[start : start + count] if one in self._questions]
            nonces = tuple(self._questions.pop(viewer)[0].nonce for viewer in batch)
            self._answered.update(batch)
            message = await _sign(self._signer, replace(answer, nonces=nonces))
            for viewer in batch:
                if self._transport is not None and not self._transport.send(viewer, message):
                    self._transport.drop(viewer)  # It asks, but does not read.
            await asyncio.sleep(len(batch) * (_MESSAGE_PAUSE + len(message) / _BYTES_PER_SECOND))


# -------------------------------------------------------------------------------------- the viewer

PATIENCE: Final = 3 * HEARTBEAT
"""Seconds until a viewer leaves a source that does not show that it is up to date. It doubles each
time, because a large state or a slow network may be the reason."""
_MAX_PATIENCE: Final = 16 * PATIENCE
_MAX_WAITING: Final = 32
"""So many viewers wait in the room for a member. The others come back later, or they would fill it,
and no member could enter."""
_COME_BACK_SECONDS: Final = 5.0, 60.0
"""The first delay, and the longest."""

_NO_CONNECTION: Final = "This device cannot connect to those who have the data."
_NO_ANSWER: Final = "Those who have it have not answered yet."
_NO_LEADER: Final = "Too few of those who can make changes are here."


async def follow_members(
    view_key: ViewKey,
    viewer: Viewer[Any],
    report: Callable[[SourceStatus], None],
    connect: Connect,
    platform: Platform,
) -> None:
    """Feed `viewer` from whichever member is there, until it is cancelled or the link is replaced.

    The viewer never gets an older state of its cluster than it has, nor one that no member had.

    :param report: called when the status changes; must not raise
    :param connect: makes a transport with the settings `VIEWING`
    """
    await _Follower(view_key, viewer, report, connect, platform).run()


class _Follower:
    def __init__(
        self,
        view_key: ViewKey,
        viewer: Viewer[Any],
        report: Callable[[SourceStatus], None],
        connect: Connect,
        platform: Platform,
    ) -> None:
        self._view_key = view_key
        self._viewer = viewer
        self._report = report
        self._connect = connect
        self._platform = platform
        self._rng = SystemRandom()
        self._status = SourceStatus()
        self._tried: Counter[str] = Counter()
        self._failures = 0
        self._patience = PATIENCE
        self._wake = asyncio.Event()
        self._inbox: deque[bytes] = deque(maxlen=2)  # An answer, and that the link is replaced.
        self._is_linked = self._has_ended = False

    async def run(self) -> None:
        while not self._status.is_replaced and self._viewer.problem is None:
            self._inbox.clear()
            self._wake.clear()
            self._is_linked = self._has_ended = False
            transport = self._connect(room_key(self._view_key), on_event=self._on_event)
            try:
                await transport.start(new_member_id(_VIEWER), self._on_message, self._on_peers)
                if member := await self._choose(transport):
                    await self._follow(transport, member)
            except Unsupported as error:
                self._update(problem=str(error))
                return
            finally:
                await transport.stop()
            self._update(is_live=False)
            self._failures += 1
            if not self._status.is_replaced:
                delays = (0.3, 5.0) if member else _COME_BACK_SECONDS
                await asyncio.sleep(retry_delay(self._rng, self._failures, *delays))

    async def _choose(self, transport: RoomTransport) -> str | None:
        """Wait for a member. Prefer one that has not failed."""
        while True:
            await _wait(self._wake)
            present = transport.stats()
            if members := [peer for peer in present if name_of(peer) == _MEMBER]:
                break
            self._update(problem=transport.problem or "")
            if len(present) >= _MAX_WAITING:
                return None
        self._update(problem=self._status.problem or _NO_ANSWER)
        self._rng.shuffle(members)
        member = min(members, key=self._tried.__getitem__)
        self._tried = Counter({one: self._tried[one] + (one == member) for one in members})
        return member

    async def _follow(self, transport: RoomTransport, member: str) -> None:
        """Return when the member is gone, silent or false."""
        transport.choose_peers(frozenset({member}), accept_others=False)
        while not self._is_linked:
            if self._has_ended or member not in transport.stats():
                if member in transport.stats():
                    self._update(problem=_NO_CONNECTION)
                return
            await _wait(self._wake)
        try:
            async with asyncio.timeout(self._patience) as limit:
                while True:
                    asked_at = time.monotonic()
                    answer = await self._ask(transport, member)
                    if answer is None or not self._take(answer):
                        return
                    transport.leave_room()  # A place there is needed only to connect.
                    self._failures = 0
                    if time.monotonic() - asked_at < PATIENCE and self._status.is_live:
                        self._patience = PATIENCE
                    if self._status.is_live:
                        limit.reschedule(asyncio.get_running_loop().time() + self._patience)
        except TimeoutError:
            self._patience = min(2 * self._patience, _MAX_PATIENCE)

    async def _ask(self, transport: RoomTransport, member: str) -> Answer | None:
        """Return a member's answer to this very question. None: something else came, or nothing."""
        nonce = secrets.token_bytes(_NONCE_BYTES)
        transport.send(member, _encode(Question(self._position(), nonce)))
        while not self._inbox:
            if self._has_ended:
                return None
            await _wait(self._wake)
        message = self._inbox.popleft()
        signature, data = message[:_SIGNATURE_BYTES], message[_SIGNATURE_BYTES:]
        if not (
            data and await self._platform.verify(self._view_key.public_key, [(data, signature)])
        ):
            return None
        try:
            answer: Answer = _decode_answer(data)
        except msgspec.DecodeError:  # Members have signed it for another purpose.
            return None
        return answer if answer.is_replaced or nonce in answer.nonces else None

    def _take(self, answer: Answer) -> bool:
        """Return whether to ask this source again.

        Another viewer may be in the middle, and have asked with this nonce for another position.
        """
        if answer.is_replaced:
            self._update(is_replaced=True, is_live=False, problem="")
            return False
        own = self._position()
        if answer.position.is_behind(own) and answer.data:
            return False
        if answer.data and answer.after is None:
            self._viewer.restore(_decode_snapshot(zlib.decompress(answer.data)))
        elif answer.data and answer.after == own:
            self._viewer.apply(_decode_entries(zlib.decompress(answer.data)))
        elif answer.data:
            return False
        has_all = answer.position == self._position()
        self._update(
            has_data=self._viewer.index > 0,
            is_live=has_all and answer.has_leader,
            problem="" if answer.has_leader else _NO_LEADER,
        )
        return self._viewer.problem is None

    def _position(self) -> Position:
        viewer, configuration = self._viewer, self._viewer.configuration
        return Position(configuration.cluster, configuration.forced_at, viewer.term, viewer.index)

    def _update(self, **changes: object) -> None:
        status = replace(self._status, **changes)
        if status != self._status:
            self._status = status
            self._report(status)

    def _on_message(self, _member: str, data: bytes) -> None:
        self._inbox.append(data)
        self._wake.set()

    def _on_peers(self, peers: frozenset[str]) -> None:
        self._is_linked |= bool(peers)
        self._has_ended |= not peers
        self._wake.set()

    def _on_event(self, event: object) -> None:
        self._has_ended |= isinstance(event, ConnectionFailed)
        self._wake.set()
