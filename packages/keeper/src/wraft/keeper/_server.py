"""The rooms of a keeper, and the connections of their members.

A room exists in memory only while a member is connected. Safety never depends on that memory,
because the copy is read for each request: in its transaction, or as `_heartbeats.py` describes.
"""

import asyncio
import logging
import secrets
import time
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from math import inf
from typing import Final, NamedTuple, Protocol, Self

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from msgspec import DecodeError, Struct
from msgspec.structs import replace

from wraft.core import NodeId
from wraft.core._keeper import Keeper, KeeperRequest, is_removed
from wraft.core._types import NOOP, Term, timestamp_of
from wraft.core._wire.codec import (
    decode_header,
    decode_keeper_message,
    encode_header,
    encode_message,
)
from wraft.core._wire.messages import AppendEntries, FetchLog, FetchReply, Header, Removal
from wraft.core.errors import MalformedMessage, UnsupportedVersion
from wraft.keeper._group_commit import SECONDS_IN_DAY, GroupCommit, Job
from wraft.keeper._health import HealthCheck
from wraft.keeper._heartbeats import Heartbeat, Heartbeats
from wraft.keeper._stored_copy import (
    ROW_BYTES,
    Limits,
    RejectionError,
    StoredCopy,
    Transaction,
    Version,
)
from wraft.keeper._viewers import ViewerConnection, Viewers
from wraft.transport.keeper import frames
from wraft.transport.keeper.frames import encode_frame

logger = logging.getLogger("wraft.keeper")

# Close codes: RFC 6455, section 7.4.1, and IANA's registry.
_REFUSED: Final = 1008
_CONNECT_AGAIN: Final = 1012

_PENDING_BYTES: Final = 256 * 1024
"""Reading from a member pauses while its pending requests exceed this size."""
_REQUEST_BYTES: Final = 16 * 1024
"""The overhead that each request adds towards `_PENDING_BYTES`."""
_TOTAL_PENDING_BYTES: Final = 16_000_000
"""The memory for all pending requests. An address may use only as much as remains free, which
leaves space for the others. A request beyond that ends its connection."""
_JOB_BYTES: Final = 2048
"""The memory of a pending request without its data."""
_LONGEST_CLUSTER_ID: Final = 230
"""Bytes. With more, the header of a reply could exceed its 255 bytes."""
_LONGEST_NOOP: Final = 256
"""Bytes in a sealed no-op."""
_LONGEST_HEARTBEAT: Final = 1024
"""Bytes in a heartbeat that a room remembers, as no limit counts that memory."""
_MAX_ENTRIES: Final = 4096
"""Entries per request, which blocks other rooms. Members send up to 1024 by default."""
_REFUSAL_SECONDS: Final = 1.0
"""The minimum interval between rejections of requests, which a leader repeats with each
heartbeat."""
_SPACE_SECONDS: Final = 1.0
"""The minimum interval between checks of the space for a copy, because summing a share is slow."""
_IDLE_SPACE_SECONDS: Final = 30.0
"""The same for a copy that does not change."""
_SWEEP_SECONDS: Final = 3600.0
_SWEEP_COPIES: Final = 16
"""How many expired copies are deleted before members get their turn."""
_REPORT_SECONDS: Final = 3600.0
_MAX_ADDRESSES: Final = 100_000


class MemberSocket(Protocol):
    """The WebSocket of a member. No method calls the keeper before it returns."""

    def send(self, frame: bytes) -> None:
        """Send a binary message, or close the WebSocket if its queue is full."""

    def close(self, code: int, reason: str) -> None:
        """Close the WebSocket after what was sent."""

    def hold(self) -> None:
        """Pause reading until `release`."""

    def release(self) -> None:
        """Undo one `hold`."""

    def admit(self, largest_frame: int | None) -> None:
        """Mark the member as joined, and accept frames up to this size (None: only small ones)."""


class Statistics(Struct):
    """A keeper's current gauges, and its counters since it started."""

    rooms: int = 0
    members: int = 0
    viewers: int = 0
    copies: int = 0
    """Copies in the database, as of this process's last change or hourly sweep."""
    stored_bytes: int = 0
    requests: int = 0
    transactions: int = 0
    relayed_bytes: int = 0
    expired: int = 0
    refusals: dict[str, int] = {}


class _Room:
    def __init__(self, name: bytes) -> None:
        self.name = name
        self.members: dict[NodeId, MemberConnection] = {}
        self.keeper = Keeper(frames.SEAL_BYTES)
        """Only the thread of the database uses it."""
        self.refused_at = inf
        """Since when its entries are rejected. Likewise only for that thread."""
        self.space_checked_at = -inf
        """Likewise only for that thread."""
        self.available_bytes = 0
        """What the members know as `Copy.available_bytes`."""
        self.keeper_id: NodeId | None = None
        """The id of the copy that the members know."""
        self.is_closed = False
        self.term: Term | None = None
        """The copy's term after this process's last transaction."""
        self.pending_jobs = 0
        self.idle_leader: tuple[MemberConnection, Heartbeat] | None = None
        """Set while the room's latest job is an idle heartbeat that has changed nothing."""

    def end_idleness(self) -> None:
        """Call this before adding a job, which must not overtake a heartbeat that waits."""
        if self.idle_leader is None:
            return
        _, heartbeat = self.idle_leader
        self.idle_leader = None
        if heartbeat.is_waiting:
            heartbeat.is_waiting = False
            heartbeat.submit()


class _Outcome(NamedTuple):
    """The copy of a room after a job, and the job's answer."""

    keeper_id: NodeId | None = None
    used_bytes: int = 0
    term_before: Term | None = None
    term: Term | None = None
    answer: Sequence[bytes] | RejectionError = ()
    has_changed: bool = False
    is_closed: bool = False
    secret: bytes = b""
    available_bytes: int | None = None
    """None if it was not checked."""
    version: Version | None = None
    """Set if the job was an idle heartbeat, whose answer holds while the copy has this version."""
    expires: float = 0.0
    """When that heartbeat needs a transaction again, to check the space and record the use."""


class KeeperServer:
    """A keeper. Use it once, as an async context manager, and close all sockets before leaving.

    :param location: a directory for SQLite, or a `postgresql://` URL
    :param is_own_host: whether a `Hello.host` names this keeper. Do not rely on the HTTP request
        for this: another keeper could relay the challenge to its own members and use their
        signatures here
    :param check_token: returns what is wrong with an access token, or None
    :raises DatabaseError: on entering the block, if an undamaged database cannot be opened
    """

    def __init__(
        self,
        location: str,
        limits: Limits,
        *,
        is_own_host: Callable[[str], bool],
        check_token: Callable[[str], str | None] = lambda _: None,
    ) -> None:
        self._location = location
        self._limits = limits
        self._is_own_host = is_own_host
        self._check_token = check_token
        self._loop = asyncio.get_running_loop()
        self._jobs = GroupCommit(limits)
        self._health = HealthCheck(self._jobs)
        self._heartbeats = Heartbeats(self._jobs)
        self._rooms: dict[bytes, _Room] = {}
        self._viewers = Viewers(self._jobs, limits)
        self._statistics = Statistics()
        self._pending: Counter[str | None] = Counter()
        self._total_pending = 0
        self._created: Counter[str] = Counter()
        """Today's new copies of each address. Only the thread of the database uses it."""
        self._created_day = 0
        self._scrubbed: set[int] = set()
        """The copies that were checked since the last sweep. Likewise only for that thread."""
        self._sweeper: asyncio.TimerHandle | None = None
        self._is_stopping = False
        self._next_report = 0.0

    async def __aenter__(self) -> Self:
        await self._jobs.open(self._location)
        self._health.start()
        self._sweep()
        return self

    async def __aexit__(self, *_: object) -> None:
        self._is_stopping = True
        if self._sweeper is not None:
            self._sweeper.cancel()
        self._health.close()
        self._heartbeats.close()
        self._viewers.close()
        await self._jobs.close()

    @property
    def is_healthy(self) -> bool:
        """Whether the database accepted a write, or was merely full, when it was last checked."""
        return self._health.is_healthy

    def connect(self, socket: MemberSocket, address: str | None) -> MemberConnection:
        """Serve a new WebSocket.

        :param address: the address that the client's limits apply to, or None for no limits
        """
        connection = MemberConnection(socket, address)
        socket.send(encode_frame(frames.Challenge(connection.nonce)))
        return connection

    @staticmethod
    def refusal(reason: str, message: str) -> bytes:
        """Return the frame that tells a member why it was rejected."""
        return encode_frame(frames.Rejection(reason, message))

    def statistics(self) -> Statistics:
        statistics = self._statistics
        statistics.rooms = len(self._rooms)
        statistics.members = sum(len(room.members) for room in self._rooms.values())
        statistics.viewers = len(self._viewers)
        statistics.transactions = self._jobs.transactions
        statistics.copies, statistics.stored_bytes = self._jobs.totals
        return statistics

    # --- the frames of members --------------------------------------------------------------------

    def on_frame(self, connection: MemberConnection, data: str | bytes) -> None:
        if connection.is_closed:
            return
        if connection.room is not None and connection.room.idle_leader is not None:
            leader, heartbeat = connection.room.idle_leader
            if leader is connection and self._heartbeats.add(heartbeat, data):
                self._statistics.requests += 1
                return
        try:
            self._handle(connection, data)
        except RejectionError as refusal:
            self._end(connection, refusal)

    def on_closed(self, connection: MemberConnection) -> None:
        """Remove a connection whose WebSocket is closing or closed. Idempotent."""
        if connection.viewer is not None:
            self._viewers.leave(connection.viewer)
            connection.viewer = None
        room = self._leave(connection)
        if room is not None and room.members:
            self._send_peers(room)
        elif room is not None:
            del self._rooms[room.name]

    def _handle(self, connection: MemberConnection, data: str | bytes) -> None:
        if isinstance(data, str):
            raise _invalid("a text frame instead of a binary one")
        try:
            frame = frames.decode_member_frame(data)
        except DecodeError:
            raise _invalid("a frame that the keeper does not know") from None
        room = connection.room
        if connection.viewer is not None or isinstance(frame, frames.Watch | frames.Fetch):
            self._on_viewer_frame(connection, frame)
        elif isinstance(frame, frames.Hello):
            if room is not None:
                raise _invalid("a second Hello")
            self._on_hello(connection, frame)
        elif room is None:
            raise _invalid("another frame before Hello")
        elif isinstance(frame, frames.Raft):
            self._on_request(connection, room, frame, data)
        elif isinstance(frame, frames.Relay):
            receiver = room.members.get(frame.peer)
            if receiver is not None and receiver.is_greeted:
                self._statistics.relayed_bytes += len(frame.data)
                receiver.socket.send(encode_frame(frames.Relay(connection.member, frame.data)))
        else:
            self._add(connection, room, self._job_for(frame, room.name, connection.address))

    def _job_for(
        self, frame: frames.MemberFrame, room: bytes, address: str | None
    ) -> Callable[[Transaction], _Outcome]:
        """Return the work for a frame whose answer is `Copy`."""
        if isinstance(frame, frames.Create):
            return partial(self._create, room, address)
        if isinstance(frame, frames.Close):
            return partial(self._close, room, address)
        if isinstance(frame, frames.Delete):
            return partial(_delete, room, frame.keeper_id)
        return partial(_look, room)

    def _on_viewer_frame(self, connection: MemberConnection, frame: frames.MemberFrame) -> None:
        """Viewers never join a room of members, and their frames reach no other handler."""
        viewer = connection.viewer
        if isinstance(frame, frames.Fetch) and viewer is not None and viewer.request is None:
            self._viewers.on_fetch(viewer, frame)
        elif isinstance(frame, frames.Watch) and viewer is None and connection.room is None:
            if error := self._check_token(frame.token):
                raise RejectionError("token", error)
            name = bytes.fromhex(frames.room_of(frame.public_key))
            connection.viewer = self._viewers.enter(name, connection.socket.send)
            connection.socket.admit(None)
        else:
            raise _invalid("a frame that is not allowed at this point, or with a view-only link")

    def _on_hello(self, connection: MemberConnection, hello: frames.Hello) -> None:
        if error := self._check_token(hello.token):
            raise RejectionError("token", error)
        signed = frames.signed_bytes(connection.nonce, hello.member, hello.host)
        try:
            Ed25519PublicKey.from_public_bytes(hello.public_key).verify(hello.signature, signed)
        except InvalidSignature, ValueError:
            raise _invalid("a wrong signature") from None
        if not self._is_own_host(hello.host):
            raise RejectionError(
                "invalid",
                f"The keeper is not configured for the host {hello.host[:100]!r}. Tell the owner"
                " of the site: add it with --keep-host, or with --domain for wraft web serve.",
            )
        name = bytes.fromhex(frames.room_of(hello.public_key))
        room = self._rooms.get(name) or _Room(name)
        if (older := room.members.get(hello.member)) is not None:
            self._leave(older)
            self._end(older, RejectionError("replaced", "This member has reconnected."))
        elif len(room.members) >= self._limits.room_members:
            raise RejectionError(
                "limit",
                f"The keeper allows {self._limits.room_members} open windows per cluster. Close"
                " one, and try again.",
            )
        self._rooms[name] = connection.room = room
        connection.member = hello.member
        room.members[hello.member] = connection
        self._add(connection, room, partial(self._greet, name))

    def _on_request(
        self, connection: MemberConnection, room: _Room, frame: frames.Raft, data: bytes
    ) -> None:
        try:
            header = decode_header(frame.payload)
            request = decode_keeper_message(frame.payload)
        except UnsupportedVersion:
            raise _invalid("a message of another version") from None
        except MalformedMessage:
            raise _invalid("a damaged message") from None
        if isinstance(request, Removal):
            delete = partial(_delete, room.name, frame.keeper_id, removal=(header, request))
            self._add(connection, room, delete, request_bytes=len(frame.payload))
        if not isinstance(request, KeeperRequest):
            return
        size = len(frame.payload) + ROW_BYTES * _count_entries(header, request)
        keeper_id = frame.keeper_id
        is_idle = isinstance(request, AppendEntries) and request.idle and not request.entries

        def work(transaction: Transaction) -> _Outcome:
            copy = transaction.find(room.name)
            is_needless = connection.is_closed and isinstance(request, FetchLog)
            if copy is None or _describe(copy).keeper_id != keeper_id or is_needless:
                return _describe(copy)
            before = copy.state
            now = time.monotonic()
            copy.waited = now - room.refused_at
            try:
                reply = copy.answer(room.keeper, connection.member, header, request, now)
            except RejectionError as refusal:
                room.refused_at = min(room.refused_at, now)
                return _with_space(_describe(copy, refusal), copy, room, _SPACE_SECONDS)
            if copy.state.last_index > before.last_index:
                room.refused_at = inf
            if isinstance(reply, FetchReply):
                reply = replace(reply, time=timestamp_of(time.time()))
            repair = reply and isinstance(request, AppendEntries) and copy.repair_request()
            head = encode_header(copy.state.header)
            payloads = (encode_message(message, head) for message in (reply, repair) if message)
            answer = [encode_frame(frames.Raft(keeper_id, payload)) for payload in payloads]
            has_changed = copy.state is not before
            outcome = _describe(copy, answer)._replace(
                term_before=before.term, has_changed=has_changed
            )
            interval = _SPACE_SECONDS if has_changed else _IDLE_SPACE_SECONDS
            outcome = _with_space(outcome, copy, room, interval)
            if is_idle and len(answer) == 1:
                expires = room.space_checked_at + _IDLE_SPACE_SECONDS
                return outcome._replace(version=copy.version, expires=expires)
            return outcome

        heartbeat = data if is_idle and len(data) <= _LONGEST_HEARTBEAT else None
        self._add(connection, room, work, request_bytes=size, heartbeat=heartbeat)
        self._statistics.requests += 1

    # --- jobs, in the thread of the database ------------------------------------------------------

    def _greet(self, room: bytes, transaction: Transaction) -> _Outcome:
        copy = transaction.find(room)
        if copy is not None and copy.number not in self._scrubbed:
            self._scrubbed.add(copy.number)  # First, so that a failure cannot lock members out.
            copy.scrub()
        available = None if copy is None else copy.available_bytes()
        return _describe(copy)._replace(available_bytes=available)

    def _create(self, room: bytes, address: str | None, transaction: Transaction) -> _Outcome:
        copy = transaction.find(room)
        if copy is None:
            today = int(time.monotonic() // SECONDS_IN_DAY)
            if today != self._created_day or len(self._created) > _MAX_ADDRESSES:
                self._created_day = today
                self._created.clear()
            if address is not None and self._created[address] >= self._limits.address_copies:
                raise RejectionError(
                    "limit",
                    f"Your network has created {self._limits.address_copies} copies on this server"
                    " today, which is its limit. Try again tomorrow. Until then the data stays on"
                    " your devices.",
                )
            copy = transaction.create(room, address)
            if address is not None:
                self._created[address] += 1
        return _describe(copy)._replace(available_bytes=copy.available_bytes())

    def _close(self, room: bytes, address: str | None, transaction: Transaction) -> _Outcome:
        self._create(room, address, transaction)  # A mark has the limits of a copy.
        if (copy := transaction.find(room)) is not None:
            copy.close()
        return _describe(copy)._replace(has_changed=True)

    # --- answers ----------------------------------------------------------------------------------

    def _add(
        self,
        connection: MemberConnection,
        room: _Room,
        work: Callable[[Transaction], _Outcome],
        request_bytes: int | None = None,
        heartbeat: bytes | None = None,
    ) -> None:
        """Run a job for a member. Its answer is `Copy`, unless the job is a request of Raft.

        :param heartbeat: the frame of that request, if it is an idle heartbeat
        """
        room.end_idleness()
        weight = _REQUEST_BYTES + (request_bytes or 0)
        size = _JOB_BYTES + (request_bytes or 0)
        address = connection.address
        used = 0 if address is None else self._pending[address]
        if used + size > _TOTAL_PENDING_BYTES - self._total_pending:
            raise RejectionError(
                "limit", "The server is busy, or your network is sending too much. Try again later."
            )
        self._pending[address] += size
        self._total_pending += size
        connection.add_pending(weight)
        room.pending_jobs += 1

        def done(outcome: _Outcome | RejectionError) -> None:
            room.pending_jobs -= 1
            self._total_pending -= size
            self._pending[address] -= size
            if not self._pending[address]:
                del self._pending[address]
            connection.add_pending(-weight)
            if isinstance(outcome, RejectionError):
                self._refuse(connection, outcome, is_request=request_bytes is not None)
                return
            self._note(room, outcome, asker=connection if request_bytes is None else None)
            if isinstance(outcome.answer, RejectionError):
                self._refuse(connection, outcome.answer, is_request=True)
            elif not connection.is_closed:
                for frame in outcome.answer:
                    connection.socket.send(frame)
                if heartbeat and outcome.version and not room.pending_jobs:
                    idle = Heartbeat(
                        room=room.name,
                        keeper=room.keeper,
                        frame=heartbeat,
                        reply=outcome.answer[0],
                        version=outcome.version,
                        expires=outcome.expires,
                        send=connection.socket.send,
                        submit=partial(self._submit, connection, heartbeat),
                    )
                    room.idle_leader = connection, idle
            if outcome.has_changed:
                self._viewers.on_written(room.name)

        self._jobs.add(Job(room.name, work, done, connection.address))

    def _submit(self, connection: MemberConnection, heartbeat: bytes) -> None:
        """Give a repeated heartbeat a job after all. If the server is busy, it is dropped."""
        if connection.is_closed:
            return
        self._statistics.requests -= 1  # It was counted when it arrived.
        with suppress(RejectionError):
            self._handle(connection, heartbeat)

    def _note(self, room: _Room, outcome: _Outcome, asker: MemberConnection | None) -> None:
        """Send `Copy` to the member that asked for it, or to all if the copy is another one."""
        is_other = (outcome.keeper_id, outcome.is_closed) != (room.keeper_id, room.is_closed)
        if not is_other and outcome.term_before != room.term:
            # Another process also serves members of this room, who can neither reach ours nor know
            # their leader. After reconnecting, the load balancer sends them all to one process.
            self._disconnect_all(room)
            return
        room.keeper_id = outcome.keeper_id
        room.is_closed = outcome.is_closed
        room.term = outcome.term
        is_resized = outcome.available_bytes not in (None, room.available_bytes)
        if is_other or is_resized:
            room.available_bytes = outcome.available_bytes or 0
        receivers = [
            member
            for member in (room.members.values() if is_other or is_resized else ())
            if member.is_greeted
        ]
        if asker is not None and not asker.is_closed and asker not in receivers:
            receivers.append(asker)
        if not receivers:
            return
        limits = self._limits
        copy = frames.Copy(
            outcome.keeper_id,
            outcome.used_bytes,
            limits.copy_bytes,
            limits.days,
            room.is_closed,
            outcome.secret,
            room.available_bytes,
        )
        for member in receivers:
            member.socket.admit(None if outcome.keeper_id is None else frames.MAX_FRAME_BYTES)
            member.socket.send(encode_frame(copy))
        if asker is not None and not asker.is_closed and not asker.is_greeted:
            asker.is_greeted = True
            self._send_peers(room)

    def _send_peers(self, room: _Room) -> None:
        greeted = [member for member in room.members.values() if member.is_greeted]
        for receiver in greeted:
            others = {other.member: other.number for other in greeted if other is not receiver}
            receiver.socket.send(encode_frame(frames.Peers(others)))

    def _refuse(
        self, connection: MemberConnection, refusal: RejectionError, *, is_request: bool
    ) -> None:
        """Tell a member that a job has changed nothing."""
        now = self._loop.time()
        if refusal.reason == "full" and now >= self._next_report:
            self._next_report = now + _REPORT_SECONDS
            logger.error("the keeper is full: free some disk space, or raise --keep-total-bytes")
        if not connection.is_greeted:
            self._end(connection, refusal)
        elif not connection.is_closed and not (is_request and now < connection.next_refusal):
            connection.next_refusal = now + _REFUSAL_SECONDS
            self._send_refusal(connection, refusal)

    def _send_refusal(self, connection: MemberConnection, refusal: RejectionError) -> None:
        refusals = self._statistics.refusals
        refusals[refusal.reason] = refusals.get(refusal.reason, 0) + 1
        connection.socket.send(self.refusal(refusal.reason, refusal.message))

    # --- the end of connections and of copies -----------------------------------------------------

    def _end(self, connection: MemberConnection, refusal: RejectionError) -> None:
        self._send_refusal(connection, refusal)
        connection.socket.close(_REFUSED, refusal.reason)
        self.on_closed(connection)

    def _leave(self, connection: MemberConnection) -> _Room | None:
        """Take a member out of its room. Return the room, if it was in one."""
        room = connection.room
        connection.room = None
        connection.is_closed = True
        if room is not None:
            del room.members[connection.member]
            room.end_idleness()
            # As a job, because requests of this member may still wait.
            forget = room.keeper.on_disconnected
            self._jobs.add(Job(room.name, lambda _: forget(connection.member), lambda _: None))
        return room

    def _disconnect_all(self, room: _Room) -> None:
        if room.members:
            del self._rooms[room.name]
        for member in tuple(room.members.values()):
            self._leave(member)
            member.socket.close(_CONNECT_AGAIN, "the room has moved: connect again")

    def _sweep(self) -> None:
        """Delete expired copies, a few at a time."""

        def find(transaction: Transaction) -> list[bytes]:
            self._scrubbed.clear()
            transaction.totals()  # for the statistics
            return transaction.find_expired(_SWEEP_COPIES)

        def on_found(rooms: list[bytes] | RejectionError) -> None:
            if self._is_stopping:
                return
            rooms = [] if isinstance(rooms, RejectionError) else rooms
            self._sweeper = self._loop.call_later(_SWEEP_SECONDS, self._sweep)
            for name in rooms:
                expire = partial(Transaction.expire, room=name)
                self._jobs.add(Job(name, expire, partial(on_expired, name, name is rooms[-1])))

        def on_expired(name: bytes, is_last: bool, is_deleted: bool | RejectionError) -> None:  # noqa: FBT001  a callback
            if is_deleted is True:
                self._statistics.expired += 1
                if (room := self._rooms.get(name)) is not None:
                    self._note(room, _Outcome(), asker=None)
            if is_last and not isinstance(is_deleted, RejectionError) and not self._is_stopping:
                self._sweep()

        if self._sweeper is not None:
            self._sweeper.cancel()
        self._jobs.add(Job(None, find, on_found))


class MemberConnection:
    """The keeper's state for one WebSocket, as returned by `KeeperServer.connect`."""

    def __init__(self, socket: MemberSocket, address: str | None) -> None:
        self.socket = socket
        self.address = address
        self.nonce = secrets.token_bytes(frames.NONCE_BYTES)
        self.number = secrets.randbits(53)
        """Random, so that it is also new after a restart."""
        self.member: NodeId = ""
        self.room: _Room | None = None
        self.viewer: ViewerConnection | None = None
        self.is_greeted = False
        """Whether it was sent its first `Copy`. Only then do the others learn of it."""
        self.is_closed = False
        self.next_refusal = 0.0
        self._pending = 0

    def add_pending(self, weight: int) -> None:
        """Count requests that wait for the database, and stop reading while there are many."""
        was_held = self._pending > _PENDING_BYTES
        self._pending += weight
        if was_held != (self._pending > _PENDING_BYTES):
            if was_held:
                self.socket.release()
            else:
                self.socket.hold()


def _delete(
    room: bytes,
    keeper_id: NodeId,
    transaction: Transaction,
    removal: tuple[Header, Removal] | None = None,
) -> _Outcome:
    copy = transaction.find(room)
    is_named = _describe(copy).keeper_id == keeper_id  # Nothing deletes a mark.
    if copy and is_named and (not removal or is_removed(copy.state, *removal)):
        transaction.delete(room)
    return _look(room, transaction)


def _look(room: bytes, transaction: Transaction) -> _Outcome:
    return _describe(transaction.find(room))


def _describe(copy: StoredCopy | None, answer: Sequence[bytes] | RejectionError = ()) -> _Outcome:
    if copy is None:
        return _Outcome()
    if copy.state.is_closed:
        return _Outcome(is_closed=True)
    term = copy.state.term
    return _Outcome(copy.keeper_id, copy.used_bytes, term, term, answer, secret=copy.secret)


def _with_space(outcome: _Outcome, copy: StoredCopy, room: _Room, interval: float) -> _Outcome:
    """Add the space for a copy, unless that was checked within the last `interval` seconds."""
    now = time.monotonic()
    if now < room.space_checked_at + interval:
        return outcome
    room.space_checked_at = now
    return outcome._replace(available_bytes=copy.available_bytes())


def _count_entries(header: Header, request: KeeperRequest) -> int:
    """Count a request's entries. Reject data that no quota would count, or that delays others."""
    if len(header.cluster_id.encode()) > _LONGEST_CLUSTER_ID:
        raise _invalid("a cluster id that is too long")
    entries = request.entries if isinstance(request, AppendEntries) else ()
    if len(entries) > _MAX_ENTRIES:
        raise _invalid(f"more than {_MAX_ENTRIES} entries in one message (max_append_entries)")
    if any(entry.kind == NOOP and len(entry.data) > _LONGEST_NOOP for entry in entries):
        raise _invalid("a no-op with data")
    return len(entries)


def _invalid(what: str) -> RejectionError:
    return RejectionError(
        "invalid", f"This device has sent {what}. Reload the page, or update the program."
    )
