"""The connection to one keeper, which carries requests and replies and reconnects automatically.

One task reads and one writes, and each finishes a frame before starting the next, so frames stay in
order even though a page encrypts asynchronously. Both tasks and the queue end with their WebSocket,
so no reply reaches a later connection. The safety of a keeper's vote depends on this.
"""

import asyncio
import logging
import re
import secrets
import time
from collections import deque
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from functools import partial
from random import SystemRandom
from typing import Final, TypeAlias
from urllib.parse import urlsplit

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from wraft.core import OperationRefused
from wraft.core._keeper import KeeperReply, KeeperRequest
from wraft.core._wire.codec import (
    decode_header,
    decode_keeper_message,
    encode_header,
    encode_message,
)
from wraft.core._wire.messages import AppendEntries, AppendReply, FetchLog, FetchReply, Header
from wraft.core.errors import MalformedMessage, UnsupportedVersion
from wraft.transport.common import (
    AddressFailed,
    ConnectionFailed,
    ConnectionSettings,
    OlderIncarnationSeen,
    PeerConnected,
    PeerLost,
    SupersededBy,
)
from wraft.transport.common.dialing import retry_delay
from wraft.transport.common.peer_protocol import Liveness, RoundResult
from wraft.transport.common.redaction import safe_repr
from wraft.transport.common.time_share import LeakyBucket
from wraft.transport.keeper import frames
from wraft.transport.keeper._platform import Flooded, Platform, Socket, Unsupported
from wraft.transport.keeper._quiet import IdleHeartbeat
from wraft.transport.keeper._sealing import (
    Forged,
    LogKey,
    open_reply,
    seal_request,
    signer_of,
    view_key_of,
)

Token: TypeAlias = str | Callable[[], Awaitable[str]]
"""An access token for keepers that require one, or a function that fetches one per connection."""

_FIRST_DELAY: Final = 0.1
_LONGEST_DELAY: Final = 5.0
"""The longest backoff, in seconds. A connection that lasts this long resets the backoff."""
_REPLACED_DELAY: Final = 20.0
"""Extra backoff after a clone has replaced this member, or the two would keep evicting each
other."""
_FLOOD_DELAYS: Final = (2.0, 10.0, 60.0)
"""Extra backoff after consecutive floods. The first may be the backlog of a suspended page."""
_HANDSHAKE_TIMEOUT: Final = 20.0
_FLUSH_TIMEOUT: Final = 1.0
_ERROR_LIFETIME: Final = 30.0
"""Seconds after which an error is cleared. A persistent error recurs sooner than that."""
_ROUNDS_BETWEEN_PINGS: Final = 10
"""Even a busy connection is pinged occasionally, to learn the size of the copy."""
_MAX_CHANGES: Final = 16
"""A connection is replaced after this many changes of `KeeperInfo`, other than its size. Each costs
work and a line in the log, so a server must not cause them at its own pace."""
_BURST: Final = 3.0
"""Seconds of pauses that may be outstanding: see `KeeperConnection._throttle`."""
_SMALL: Final = 512
"""Bytes in a reply, apart from its entries or its chunk."""

_FORGED: Final = "forged"
_NO_SPACE: Final = ("quota", "full")
_ADDRESS: Final = re.compile(r"(?!.*[?&]token=)wss?://[^\s/#?@]+(/[^\s#]*)?")
"""Addresses are logged, so they must not contain a password or a token."""

_log = logging.getLogger("wraft.transport.keeper")


def is_keeper_address(url: object) -> bool:
    """Whether `url` is a valid keeper address, such as `wss://example.org/keeper/v1`."""
    if not isinstance(url, str) or not _ADDRESS.fullmatch(url):
        return False
    try:
        parts = urlsplit(url)
        return parts.port != 0 and bool(parts.hostname)
    except ValueError:
        return False


def check_addresses(urls: Iterable[str]) -> None:
    """Check the addresses of keepers.

    :raises ValueError: one of the URLs is not a valid keeper address
    """
    for url in urls:
        if not is_keeper_address(url):
            raise ValueError(
                f"urls has {safe_repr(url)}, not a URL that starts with wss:// or ws://"
            )


def room_url(url: str, public_key: bytes) -> str:
    """Return the address to dial. It names the room, for a load balancer."""
    parts = urlsplit(url)
    query = "&".join(filter(None, (parts.query, f"room={frames.room_of(public_key)[:16]}")))
    return parts._replace(path=parts.path.rstrip("/") or frames.PATH, query=query).geturl()


async def get_token(token: Token) -> str:
    """Return the access token for the next connection.

    :raises ConnectionError: the user's function has failed
    """
    try:
        return token if isinstance(token, str) else await token()
    except Exception as error:  # noqa: BLE001 - it is the user's function
        # Not the whole error: it could have the token.
        _log.warning("no token for the keeper: %s", type(error).__name__)
        raise ConnectionError("there is no token") from None


class KeeperInfo(Struct, frozen=True):
    """What a member knows about the keeper at one address."""

    url: str
    connected: bool = False
    keeper_id: str | None = None
    """The id of its copy, as in `Status.keepers`. None if it has no copy or is not connected."""
    used_bytes: int = 0
    max_bytes: int = 0
    days: int = 0
    """The keeper deletes copies that are unused for this many days. 0 means never."""
    error: str | None = None
    """A message about the latest rejection or forgery, or None once that has cleared."""
    is_closed: bool = False
    """The keeper reports that the invite link was replaced, so it will store no copy."""
    only_relays: bool = False
    """The cluster key is devices-only, so any claim of a copy or a replaced link is ignored."""
    available_bytes: int = 0
    """The size of the largest state that it has space for, if less than `max_bytes`; else 0."""
    error_code: str = ""
    """The kind of `error`: the keeper's reason, "forged" or "unsupported"; "" without an error."""


class KeeperChanged(Struct, frozen=True, tag=True):
    """An item of `KeeperTransport.keepers` has changed."""

    keeper: KeeperInfo
    before: KeeperInfo


KeeperEvent: TypeAlias = (
    KeeperChanged
    | AddressFailed
    | PeerConnected
    | PeerLost
    | ConnectionFailed
    | SupersededBy
    | OlderIncarnationSeen
)
"""The first two events concern keepers, and the others concern relayed connections to members."""


class Owner:
    """Receives a connection's events. This base class ignores them, for one-off requests."""

    def on_changed(self, keeper: KeeperConnection, before: KeeperInfo, /) -> None:
        """`info` has changed, or `peers`."""

    def on_failed(self, keeper: KeeperConnection, /) -> None:
        """`failure` has changed."""

    def on_reply(self, keeper: KeeperConnection, payload: bytes, /) -> None:
        """Handle a reply for the core."""

    async def on_relayed(self, _keeper: KeeperConnection, _peer: str, _data: bytes, /) -> bool:
        """Handle data that the keeper has relayed. Return whether a member provably sent it.

        :raises Forged: it is not authentic
        """
        return False


class KeeperConnection:
    """Connects to the keeper at `info.url` from `start` to `close`."""

    def __init__(
        self,
        info: KeeperInfo,
        owner: Owner,
        *,
        platform: Platform,
        cluster_key: str,
        token: Token,
        settings: ConnectionSettings,
    ) -> None:
        self.info = info
        self.peers: dict[str, int] = {}
        """The members that the keeper can relay to, and the numbers of their connections."""
        self.buffered = 0
        """Bytes in the queue."""
        self.failure = ""
        """Why the latest attempt has not reached the keeper."""
        self.name = f"The keeper at {urlsplit(info.url).netloc}"
        """The subject of error messages."""
        self._owner = owner
        self._platform = platform
        self._cluster_key = cluster_key
        self._token = token
        self._settings = settings
        self._queue: deque[tuple[int, Callable[[], Awaitable[frames.MemberFrame]]]] = deque()
        self._has_work = asyncio.Event()
        self._changed = asyncio.Event()
        self._task: asyncio.Task[None] | None = None
        self._is_closing = self._has_answered = False
        self._liveness = self._new_liveness()
        self._heartbeat: IdleHeartbeat | None = None
        """The latest request, if it was an idle leader's heartbeat."""
        self._reason = ""
        """The reason code of the current error."""
        self._reported_at = 0.0
        self._match_index = self._changes = 0
        self._inquiries: dict[FetchLog, Header | None] = {}
        self._unanswered = self._fetches = self._fetch_limit = 0
        """The small and the large replies that are due, and the most bytes that were asked for."""
        self._unsolicited: tuple[float, int] | None = None
        """The arrival time and size of the latest frame, unless it is exempt from `_throttle`."""
        self._pauses = LeakyBucket()

    def start(self, member: str) -> None:
        self._task = asyncio.get_running_loop().create_task(self._run(member))

    def close(self) -> None:
        """Flush the queue, with a short timeout, and disconnect."""
        if self._task is not None and not self._is_closing:
            self._is_closing = True
            self._has_work.set()
            delay = _FLUSH_TIMEOUT if self.info.connected else 0
            timer = self._task.get_loop().call_later(delay, self._task.cancel)
            self._task.add_done_callback(lambda _: timer.cancel())

    async def wait_closed(self) -> None:
        if self._task is not None:
            await asyncio.wait({self._task})

    # -------------------------------------------------------------------------------------- sending

    def request(self, header: Header, request: KeeperRequest, size: int) -> bool:
        """Send a request of about `size` bytes. Returns False with no copy or a full queue."""
        keeper_id = self.info.keeper_id
        if keeper_id is None or self.buffered > self._settings.send_limit:
            return False
        heartbeat = self._heartbeat
        if not (isinstance(request, AppendEntries) and request.idle and not request.entries):
            self._heartbeat = None
        elif heartbeat is None or (heartbeat.header, heartbeat.request) != (header, request):
            self._heartbeat = IdleHeartbeat(header, request)
        elif reply := heartbeat.recent_reply():
            self._liveness.received = True  # A keeper that was not asked is not silent.
            asyncio.get_running_loop().call_soon(self._owner.on_reply, self, reply)
            return True

        async def seal() -> frames.Raft:
            sealed = await seal_request(self._log_key, header, request)
            # Both counts are capped, or a keeper could save up replies for a flood.
            self._unanswered = min(self._unanswered + 1, 256)
            if isinstance(request, FetchLog) and request.limit:
                self._fetches = min(self._fetches + 1, 4)
                self._fetch_limit = max(self._fetch_limit, request.limit)
            return frames.Raft(keeper_id, encode_message(sealed, encode_header(header)))

        return self.enqueue(size, seal)

    def enqueue(self, size: int, make: Callable[[], Awaitable[frames.MemberFrame]]) -> bool:
        """Queue a frame that is built when its turn comes. Returns False if not connected."""
        if not self.info.connected:
            return False
        self._queue.append((size, make))
        self.buffered += size
        self._has_work.set()
        return True

    def send(self, frame: frames.MemberFrame) -> None:
        """Send a small frame, unless the queue is full."""
        if self.buffered <= self._settings.send_limit:
            self.enqueue(64, lambda: asyncio.sleep(0, frame))

    # ------------------------------------------------------------------------------------- the copy

    async def create_copy(self) -> str:
        """Return the id of the copy, creating it if necessary.

        :raises OperationRefused: the keeper rejects the request
        """
        if self.info.keeper_id is None and not self.info.is_closed:
            self._update(error=None, error_code="")
            await self._ask(
                partial(self.send, frames.Create()),
                lambda: self.info.keeper_id or self.info.error,
            )
        if self.info.keeper_id is None:
            raise OperationRefused(self.info.error or frames.NEW_LINK)
        return self.info.keeper_id

    async def close_room(self) -> None:
        """Ask the keeper to replace the copy with a marker."""
        await self._ask(partial(self.send, frames.Close()), lambda: self.info.is_closed)

    async def delete_copy(self, keeper_id: str) -> None:
        await self._ask(
            partial(self.send, frames.Delete(keeper_id)),
            lambda: self.info.connected and self.info.keeper_id != keeper_id,
        )

    async def inquire(self) -> tuple[str, Header] | None:
        """Return the id of the copy, and the header that names its cluster. None: there is none."""
        # The reply repeats the request, and so the number that tells it from those for the core.
        request = FetchLog(after=0, limit=0, offset=2**62 + secrets.randbits(61))
        self._inquiries[request] = None
        try:
            await self._ask(
                partial(self.request, Header(), request, 64),
                lambda: (
                    self.info.connected and (self._inquiries[request] or not self.info.keeper_id)
                ),
            )
        finally:
            header = self._inquiries.pop(request)
        return (self.info.keeper_id, header) if header and self.info.keeper_id else None

    async def _ask(self, send: Callable[[], object], is_answered: Callable[[], object]) -> None:
        """Repeat a request in each round: the connection can break, and the queue can be full."""
        while not is_answered():
            await self._until(lambda: self.info.connected)
            send()
            with suppress(TimeoutError):
                async with asyncio.timeout(self._settings.ping_interval):
                    await self._until(is_answered)

    async def _until(self, condition: Callable[[], object]) -> None:
        while not condition():
            self._changed.clear()
            await self._changed.wait()

    def _update(self, **changes: object) -> None:
        before, self.info = self.info, replace(self.info, **changes)
        if self.info != replace(before, used_bytes=self.info.used_bytes):
            self._changes += 1
        self._changed.set()
        self._owner.on_changed(self, before)

    def _report(self, reason: str, message: str) -> None:
        self._reason = reason
        self._reported_at = time.monotonic()
        self._update(error=message, error_code=reason)

    def _report_forgery(self) -> None:
        self._report(
            _FORGED,
            f"{self.name} sent forged or damaged data, which was ignored. Tell its operator.",
        )

    # ------------------------------------------------------------------------------- the connection

    async def _run(self, member: str) -> None:
        failures = 0
        floods = 0
        rng = SystemRandom()
        while True:
            began = time.monotonic()
            pause = 0.0
            try:
                await self._connect(member)
            except Unsupported as error:
                self._report("unsupported", str(error))
                return
            except Flooded:
                floods = floods if time.monotonic() - began < _FLOOD_DELAYS[-1] else 0
                pause = _FLOOD_DELAYS[min(floods, len(_FLOOD_DELAYS) - 1)]
                floods = floods + 1
            except OSError as error:  # TimeoutError is one.
                self._on_failed(str(error) or "no answer")
            except Exception:  # noqa: BLE001 - it is logged, and the next attempt may work
                _log.exception("%s: the connection failed", self.name)
            finally:
                self._queue.clear()
                self.buffered = 0
                self.peers = {}
                self._update(connected=False, keeper_id=None)
            if self._is_closing:
                return
            failures = 1 if time.monotonic() - began > _LONGEST_DELAY else failures + 1
            delay = pause + retry_delay(rng, failures, _FIRST_DELAY, _LONGEST_DELAY)
            if self._reason == "replaced" and self._reported_at >= began:
                delay += _REPLACED_DELAY
            await asyncio.sleep(delay)

    def _on_failed(self, failure: str) -> None:
        if failure != self.failure and not self._has_answered:
            self.failure = failure
            self._changed.set()
            self._owner.on_failed(self)

    async def _connect(self, member: str) -> None:
        """Make one connection, and use it until it ends."""
        self._has_answered = False
        self._changes = 0
        self._unsolicited = None
        async with asyncio.timeout(_HANDSHAKE_TIMEOUT) as deadline:
            signer = await signer_of(self._cluster_key, self._platform)
            view_key = await view_key_of(self._cluster_key, self._platform)
            self._log_key = LogKey(self._platform, view_key, signer)
            token = await get_token(self._token)
            async with self._platform.connect(room_url(self.info.url, signer.public_key)) as socket:
                challenge = await self._receive(socket, frames.Challenge)
                assert isinstance(challenge, frames.Challenge)  # noqa: S101 - for the type checker
                host = frames.host_of(self.info.url)
                signed = frames.signed_bytes(challenge.nonce, member, host)
                [signature] = await signer.sign([signed])
                hello = frames.Hello(
                    signer.public_key, signature, member, token, host, observes_limit=True
                )
                await socket.send(frames.encode_frame(hello))
                deadline.reschedule(None)
                await self._use(socket)

    async def _use(self, socket: Socket) -> None:
        self._liveness = self._new_liveness()
        self._unanswered = 0
        self._unsolicited = None
        work = (self._read(socket), self._write(socket), self._watch())
        tasks = [asyncio.create_task(coroutine) for coroutine in work]
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for task in tasks:
                task.cancel()
            self.peers = {}
            self._update(connected=False, keeper_id=None)  # Closing the socket can take a while.
            results = await asyncio.gather(*tasks, return_exceptions=True)
        for result in results:
            if isinstance(result, Exception):
                raise result

    def _new_liveness(self) -> Liveness:
        interval = self._settings.ping_interval
        dead_after = self._settings.dead_after
        return Liveness(time.monotonic(), interval=interval, dead_after=dead_after)

    async def _watch(self) -> None:
        """Return when the keeper is silent for too long."""
        rounds = 0
        heartbeat_at_ping = None
        while True:
            await asyncio.sleep(self._settings.ping_interval)
            now = time.monotonic()
            rounds = rounds + 1
            result = self._liveness.end_round(now)
            if result is RoundResult.DEAD:
                return
            may_have_grown = self._heartbeat is None or self._heartbeat is not heartbeat_at_ping
            is_ping_due = may_have_grown and rounds % _ROUNDS_BETWEEN_PINGS == 0
            if result is RoundResult.PING or is_ping_due:
                heartbeat_at_ping = self._heartbeat
                self.send(frames.Ping())
            if self.info.error and now - self._reported_at > _ERROR_LIFETIME:
                self._update(error=None, error_code="")

    async def _write(self, socket: Socket) -> None:
        while self._queue or not self._is_closing:
            if self._queue:
                size, make = self._queue.popleft()
                await socket.send(frames.encode_frame(await make()))
                self.buffered -= size
            else:
                self._has_work.clear()
                await self._has_work.wait()

    # ------------------------------------------------------------------------------------ receiving

    async def _receive(self, socket: Socket, expected: type = object) -> frames.KeeperFrame:
        """Return the next frame that is not a rejection."""
        while True:
            if self._changes > _MAX_CHANGES:
                raise ConnectionError
            if self._unsolicited is not None:
                await self._throttle(*self._unsolicited)
            frame = None
            data = await socket.receive()
            self._unsolicited = time.monotonic(), len(data)
            with suppress(msgspec.DecodeError):
                frame = frames.decode_keeper_frame(data)
            self._liveness.received = self._has_answered = True
            self.failure = ""
            if self._heartbeat is not None:
                self._heartbeat.forget_reply()
            if isinstance(frame, frames.Rejection):
                self._report(frame.reason, f"{self.name} rejected the request: {frame.printable}")
            elif frame is not None and isinstance(frame, expected):
                return frame
            else:
                self._report("invalid", f"{self.name} does not speak the keeper protocol.")
                raise ConnectionError

    async def _throttle(self, arrived_at: float, size: int) -> None:
        """Limit the frames that a keeper can send at will to a tenth of the time, and 16 MiB/s."""
        now = time.monotonic()
        # The process may have been suspended meanwhile, so one frame never uses the whole burst.
        seconds = min(10 * (now - arrived_at) + size / 2**24, _BURST / 2)
        await asyncio.sleep(max(0, self._pauses.add(now, seconds) - _BURST))

    async def _read(self, socket: Socket) -> None:
        while True:
            try:
                match await self._receive(socket):
                    case frames.Copy() as copy:
                        self._on_copy(copy)
                    case frames.Peers(members):
                        self._on_peers(members)
                    case frames.Raft(keeper_id, payload) if keeper_id == self.info.keeper_id:
                        await self._on_reply(payload)
                        if len(payload) > _SMALL and self._fetches:
                            self._fetches = self._fetches - 1
                            self._unsolicited = None
                        elif len(payload) <= _SMALL and self._unanswered:
                            self._unanswered = self._unanswered - 1
                            self._unsolicited = None
                    case frames.Relay(peer, data):
                        if await self._owner.on_relayed(self, peer, data):
                            self._unsolicited = None
            except Forged, MalformedMessage, UnsupportedVersion:
                self._report_forgery()

    def _on_peers(self, members: dict[str, int]) -> None:
        if members and not self.peers and self._heartbeat is not None:
            # The newcomer is about to ask the keeper whether it hears a leader.
            self.request(self._heartbeat.header, self._heartbeat.request, 64)
        self.peers = members
        self._update()

    def _on_copy(self, copy: frames.Copy) -> None:
        if self.info.only_relays:
            copy = frames.Copy(None, 0, 0, 0)
        if copy.keeper_id not in (None, frames.keeper_id_of(copy.secret)):
            self._report(_FORGED, f"{self.name} claims a copy that is not its own. Stop using it.")
            raise ConnectionError
        info = self.info
        is_new = not info.connected or copy.keeper_id != info.keeper_id
        if is_new:
            self._match_index = 0
            self._heartbeat = None
            self._inquiries = dict.fromkeys(self._inquiries)
        is_over = is_new and self._reason != _FORGED
        self._update(
            connected=True,
            error=None if is_over else info.error,
            error_code="" if is_over else info.error_code,
            keeper_id=copy.keeper_id,
            used_bytes=copy.used_bytes,
            max_bytes=copy.max_bytes,
            available_bytes=copy.available_bytes,
            days=copy.days,
            is_closed=copy.is_closed,
        )
        if copy.is_closed:
            self._report("new-link", f"{self.name} says: {frames.NEW_LINK}")

    async def _on_reply(self, payload: bytes) -> None:
        said = decode_header(payload)
        reply = decode_keeper_message(payload)
        if not isinstance(reply, KeeperReply):
            raise Forged  # The core would believe a message that only members may send.
        is_batch = isinstance(reply, FetchReply) and len(reply.entries) > 1
        if is_batch and len(payload) > self._fetch_limit + _SMALL:
            raise Forged  # Verifying thousands of signatures would block the member.
        header = Header(*said.origin)
        if isinstance(reply, FetchReply) and reply.request.offset >= 2**62:
            if reply.request in self._inquiries:
                self._inquiries[reply.request] = header
                self._changed.set()
            return
        if isinstance(reply, AppendReply) and reply.accepted:
            has_grown = 0 < self._match_index < reply.match_index
            self._match_index = max(self._match_index, reply.match_index)
            if has_grown and self.info.error and self._reason in _NO_SPACE:
                self._update(error=None, error_code="")
        opened = await open_reply(self._log_key, header, reply)
        encoded = encode_message(opened, encode_header(header))
        if self._heartbeat is not None and isinstance(reply, AppendReply) and not self.peers:
            self._heartbeat.on_reply(reply, encoded)
        self._owner.on_reply(self, encoded)
