"""`KeeperTransport`, the base class of the keeper transports for processes and pages."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from functools import partial
from typing import TYPE_CHECKING, ClassVar, Final

from wraft.core import (
    NoLeader,
    OperationRefused,
    OutcomeUnknown,
    RaftError,
    Stopped,
    is_keeper,
)
from wraft.core._consensus.membership.other_clusters import are_separate
from wraft.core._keeper import KeeperRequest
from wraft.core._wire.codec import decode_any_message, decode_header
from wraft.core._wire.messages import NO_HEADER, Header, Removal
from wraft.transport.common import (
    AddressFailed,
    ConnectionSettings,
    Kind,
    LossReason,
    PeerState,
    PeerStats,
    new_node_id,
)
from wraft.transport.common.cluster_key import key_bytes, kind_of
from wraft.transport.common.events import Callbacks
from wraft.transport.common.fencing import Fence
from wraft.transport.common.framing import Incarnation
from wraft.transport.common.member_transport import MemberTransport
from wraft.transport.keeper._connection import (
    KeeperChanged,
    KeeperConnection,
    KeeperEvent,
    KeeperInfo,
    Owner,
    Token,
    check_addresses,
)
from wraft.transport.keeper._platform import Platform
from wraft.transport.keeper._relay import Relay
from wraft.transport.keeper.frames import MAX_FRAME_BYTES, Raft

if TYPE_CHECKING:  # `wraft status` imports this module, and must start quickly.
    from wraft.core import Admin

_MAX_PAYLOAD: Final = MAX_FRAME_BYTES * 3 // 4
"""Leaves room for encryption, which adds to each entry."""

DEFAULT_SETTINGS: Final = ConnectionSettings(
    max_payload=_MAX_PAYLOAD, ping_interval=2.0, dead_after=8.0
)


class OtherCopy(OperationRefused):
    """A keeper stores another cluster with this key, or this one from before a forced recovery.

    That copy may have writes that this cluster lacks. `keep(replace=True)` deletes it.
    """


class NewerCopy(OperationRefused):
    """A keeper stores this cluster from after a forced recovery that left this member out.

    That copy cannot be replaced. Save this member's data, and rejoin with an empty storage.
    """


class KeeperTransport(MemberTransport["_Mesh", KeeperEvent]):
    """Connects a member to keepers, and to the other members through them.

    Implements wraft.core's `Transport` and `FencingTransport`. Use it alone, or as the last part of
    a `CombinedTransport`. A keeper counts as a peer while it has a copy of the cluster. With a
    devices-only key (`Kind.DEVICES`), keepers only relay: they never become peers or get the log.

    :param cluster_key: 32 lower-case hexadecimal digits. Keepers never learn it
    :param urls: one or more keeper addresses, such as `wss://example.org/keeper/v1`. All members
        must use the same ones
    :param on_event: called with each event; must not raise
    :param token: an access token for keepers that require one, or a function that fetches one
        before each connection
    :param settings: the queue limits, and the timeouts for silent keepers and members
    :raises ValueError: the key or an address is malformed, or an address is repeated.
    """

    _platform: ClassVar[Platform]

    def __init__(
        self,
        cluster_key: str,
        urls: str | Sequence[str],
        *,
        on_event: Callable[[KeeperEvent], None] | None = None,
        token: Token | None = None,
        settings: ConnectionSettings = DEFAULT_SETTINGS,
    ) -> None:
        super().__init__(cluster_key, on_event, min(settings.max_payload, _MAX_PAYLOAD))
        urls = (urls,) if isinstance(urls, str) else tuple(urls)
        check_addresses(urls)
        if not urls or len(set(urls)) < len(urls):
            raise ValueError("urls must have at least one address, and each only once")
        self._only_relays = kind_of(cluster_key) is Kind.DEVICES
        self._unconnected = tuple(KeeperInfo(url, only_relays=self._only_relays) for url in urls)
        self._token = token or ""
        self._settings = settings
        self._excluded: frozenset[str] = frozenset()
        self._on_limit: Callable[[str, int, int], None] = lambda *_: None

    @property
    def keepers(self) -> tuple[KeeperInfo, ...]:
        """What is known about each keeper, in the order of `urls`."""
        if self._mesh is None:
            return self._unconnected
        return tuple(keeper.info for keeper in self._mesh.keepers)

    def observe_limits(self, callback: Callable[[str, int, int], None]) -> None:
        """Report each keeper's size limit. See wraft.core's `KeepingTransport`."""
        self._on_limit = callback

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None:
        """Start connecting in the background, and return immediately.

        :raises RuntimeError: it was started before.
        :raises ValueError: `node_id` is malformed.
        """
        secret = key_bytes(self._cluster_key)
        callbacks = self._prepare_start(
            node_id, deliver, lambda members: peers_changed(members.union(mesh.copies))
        )
        mesh: _Mesh = _Mesh(callbacks, self._settings.ping_interval, self._on_limit)
        mesh.keepers = self._make_connections(mesh)
        mesh.relay = Relay(
            member=node_id,
            keepers=mesh.keepers,
            derive=partial(self._platform.cipher, secret),
            fence=Fence(node_id, self._history, callbacks, mesh.on_superseded),
            callbacks=callbacks,
            clock=time.monotonic,
            settings=self._settings,
            excluded=self._excluded,
        )
        self._mesh = mesh
        self._protocols = mesh.relay.connected
        mesh.start(node_id)

    def send(self, peer: str, payload: bytes) -> bool:
        """Send a message to a keeper, or relay it to a member. See `Transport.send`."""
        if self._mesh is not None and is_keeper(peer) and len(payload) <= self.max_payload:
            return self._mesh.send_to_keeper(peer, payload)
        return super().send(peer, payload)

    def _make_connections(self, owner: Owner) -> list[KeeperConnection]:
        return [
            KeeperConnection(
                info,
                owner,
                platform=self._platform,
                cluster_key=self._cluster_key,
                token=self._token,
                settings=self._settings,
            )
            for info in self._unconnected
        ]

    async def close_room(
        self,
        timeout: float = 15.0,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> None:
        """Make each keeper delete its copy and tell later visitors that the link was replaced.

        This cannot be undone, and does not consult the cluster. It works without `start` and is
        safe to retry.

        :param timeout: seconds for the keepers to answer
        :raises OperationRefused: the key is devices-only; or a keeper rejected the request or did
            not answer, and the others have closed the room
        """
        self._require_kept_key()

        async def close(keeper: KeeperConnection) -> None:
            async with _answer_of(keeper, timeout):
                await keeper.close_room()

        keepers = self._make_connections(Owner())
        for keeper in keepers:
            keeper.start(new_node_id())
        try:
            errors = await asyncio.gather(*map(close, keepers), return_exceptions=True)
        finally:
            for keeper in keepers:
                keeper.close()
            for keeper in keepers:
                await keeper.wait_closed()
        for error in filter(None, errors):
            raise error

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Stop relaying between the learners of a large cluster. See `SelectiveTransport`."""
        if self._mesh is not None:
            # If keepers vote, any member can become the leader at any time.
            needs_all = accept_others or any(map(is_keeper, needed or ()))
            self._mesh.relay.needed = None if needs_all else needed
            self._mesh.relay.update()

    def pause_relay(self, *, is_paused: bool) -> None:
        """Simulate a partition from all members, or end it. The keepers stay connected."""
        if self._mesh is not None:
            self._mesh.relay.is_paused = is_paused
            if is_paused:
                for peer in list(self._mesh.relay.current):
                    self.drop(peer)

    def drop(self, peer: str) -> bool:
        """Simulate a failed connection to a member, which reconnects. False if there is none."""
        channel = self._mesh.relay.current.get(peer) if self._mesh else None
        if channel is not None:
            channel.protocol.end(LossReason.CLOSED, "dropped on request")
        return channel is not None

    def exclude_peers(self, peers: frozenset[str]) -> None:
        """Stop relaying to these members, which another transport reaches."""
        self._excluded = peers
        if self._mesh is not None:
            self._mesh.relay.excluded = peers
            self._mesh.relay.update()

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about the keepers with a copy, and the members behind them."""
        if self._mesh is None:
            return {}
        return self._mesh.relay.stats() | {
            keeper_id: PeerStats(PeerState.CONNECTED, keeper.buffered)
            for keeper_id, keeper in self._mesh.copies.items()
        }

    async def ping(self) -> None:
        """Make one round trip to a majority of the keepers, or raise `OperationRefused`."""
        keepers = self._running().keepers
        asked = [
            asyncio.create_task(keeper.inquire()) for keeper in keepers if keeper.info.keeper_id
        ]
        try:
            answers = asyncio.as_completed(asked, timeout=self._settings.dead_after)
            for _ in range(len(keepers) // 2 + 1):
                await next(answers)
        except TimeoutError, StopIteration:
            raise OperationRefused("too few keepers have answered") from None
        finally:
            for task in asked:
                task.cancel()

    def leave(self) -> None:
        """Stop without waiting, as a closing page must. No callback is called afterwards."""
        if self._mesh is not None:
            self._mesh.close()

    async def stop(self) -> None:
        """Flush queued messages for at most a second, and disconnect. Idempotent."""
        self.leave()
        if self._mesh:
            for keeper in self._mesh.keepers:
                await keeper.wait_closed()

    async def keep(
        self,
        admin: Admin,
        *,
        replace: bool = False,
        by: str = "",
        timeout: float = 15.0,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> None:
        """Hand the votes to the keepers permanently, creating their copies if necessary.

        This is safe to retry. Calling it again also replaces a keeper that has lost its copy,
        provided that the others form a majority. The leader must be connected to the same keepers.

        :param admin: the `Admin` of this transport's node
        :param replace: delete any copies of another cluster with this key, with all their writes.
            Nothing is deleted unless this cluster has a leader
        :param by: who requests the change; see `Admin`
        :param timeout: seconds for the keepers to answer. `Admin.set_keepers` has its own timeout
        :raises OtherCopy, NewerCopy: a keeper has such a copy; nothing was changed
        :raises OperationRefused: the key is devices-only, or a keeper rejected the request or did
            not answer; the voters are unchanged
        :raises OutcomeUnknown: see `Admin.set_keepers`; also raised for any failure after it has
            started to delete a copy
        :raises NoLeader, Stopped: see `Admin.set_keepers`
        """
        self._require_kept_key()
        mesh = self._running()
        others = []
        for keeper in mesh.keepers:
            async with _answer_of(keeper, timeout):
                copy = await keeper.inquire()
            if copy is not None and _is_other(mesh.header, copy[1]):
                _check_replaceable(keeper, mesh.header, copy[1], replace=replace)
                others.append((keeper, copy[0]))
        if others:
            try:
                await admin.confirm_leader(timeout=timeout)
            except NoLeader as error:
                raise NoLeader("this cluster has no leader, so no copy was deleted") from error
        try:
            for keeper, keeper_id in others:
                async with _answer_of(keeper, timeout):
                    await keeper.delete_copy(keeper_id)
            ids = []
            for keeper in mesh.keepers:
                async with _answer_of(keeper, timeout):
                    ids.append(await keeper.create_copy())
            await admin.set_keepers(ids, by=by)
        except RaftError as error:
            # A refusal of `set_keepers` says only that a keeper was too slow.
            reason = next((info.error for info in self.keepers if info.error), None)
            if others:
                raise OutcomeUnknown(
                    "The other copy may already be deleted, but the change did not finish. Try"
                    f" again. The last error was: {reason or error}"
                ) from error
            if reason and isinstance(error, OperationRefused):
                raise OperationRefused(reason) from error
            raise

    def _running(self) -> _Mesh:
        if self._mesh is None or self._mesh.callbacks.stopped:
            raise Stopped("this member is not running")
        return self._mesh

    def _require_kept_key(self) -> None:
        if self._only_relays:
            raise OperationRefused(
                "This cluster's key is devices-only, so keepers store nothing for it. To use"
                " keepers, back it up and restore it with a key from `wraft new --kept`."
            )


@asynccontextmanager
async def _answer_of(keeper: KeeperConnection, seconds: float) -> AsyncIterator[None]:
    try:
        async with asyncio.timeout(seconds):
            yield
    except TimeoutError:
        silence = f"{keeper.name} does not answer. Check the connection, and try again."
        raise OperationRefused(keeper.info.error or silence) from None


def _is_other(own: Header, copy: Header) -> bool:
    """Whether a copy cannot follow this member's cluster.

    Any other copy is safe to use, however old: to Raft it is a follower that was away.
    """
    is_forced = own.cluster == copy.cluster != "" and own.generation != copy.generation
    return is_forced or are_separate(own, copy)


def _check_replaceable(
    keeper: KeeperConnection, own: Header, copy: Header, *, replace: bool
) -> None:
    if own.cluster == copy.cluster and own.generation < copy.generation:
        raise NewerCopy(
            f"{keeper.name} has a newer copy: another member has forced a new cluster. Join that"
            " cluster instead."
        )
    if not replace:
        raise OtherCopy(
            f"{keeper.name} has another copy for this key, which may have changes that are missing"
            " here. Replace it only if you can do without them."
        )


class _Mesh(Owner):
    """The keepers and the relay of a transport that has started."""

    keepers: Sequence[KeeperConnection]
    relay: Relay

    def __init__(
        self,
        callbacks: Callbacks[KeeperEvent],
        interval: float,
        on_limit: Callable[[str, int, int], None],
    ) -> None:
        self.callbacks = callbacks
        self.copies: dict[str, KeeperConnection] = {}
        """The keepers that are peers, by their ids."""
        self.header = NO_HEADER
        """This member's. It greets each new peer, and all of them after a change."""
        self._interval = interval
        self._on_limit = on_limit

    def start(self, member: str) -> None:
        for keeper in self.keepers:
            keeper.start(member)
        self._timer = asyncio.get_running_loop().call_later(self._interval, self._tick)

    def close(self) -> None:
        if not self.callbacks.stopped:
            self.callbacks.stopped = True
            self._timer.cancel()
            self.relay.close()
            self.copies = {}
            for keeper in self.keepers:
                keeper.close()

    def send_to_keeper(self, peer: str, payload: bytes) -> bool:
        keeper = self.copies.get(peer)
        if keeper is None:
            return False
        self.header, message = decode_header(payload), decode_any_message(payload)
        if isinstance(message, Removal):
            keeper.send(Raft(peer, payload))
            return True
        # Other messages are not encrypted, and must never reach a keeper.
        return isinstance(message, KeeperRequest) and keeper.request(
            self.header, message, len(payload)
        )

    def on_changed(self, keeper: KeeperConnection, before: KeeperInfo) -> None:
        if self.callbacks.stopped:
            return
        info = keeper.info
        limits = info.max_bytes, info.available_bytes
        is_news = limits != (before.max_bytes, before.available_bytes)
        if (is_news or info.keeper_id != before.keeper_id) and info.keeper_id and info.max_bytes:
            self._on_limit(info.keeper_id, info.max_bytes, info.available_bytes or info.max_bytes)
        known = self.copies
        # Two addresses that prove the same id lead to one keeper, which has one vote.
        self.copies = {
            keeper.info.keeper_id: keeper for keeper in self.keepers if keeper.info.keeper_id
        }
        if self.copies != known:
            self.callbacks.peers_changed(frozenset(self.relay.connected))
        self.relay.update()
        if keeper.info != before:
            self.callbacks.emit(KeeperChanged(keeper.info, before))

    def on_failed(self, keeper: KeeperConnection) -> None:
        self.callbacks.emit(AddressFailed(keeper.info.url, keeper.failure))

    def on_reply(self, keeper: KeeperConnection, payload: bytes) -> None:
        keeper_id = keeper.info.keeper_id or ""
        if self.copies.get(keeper_id) is keeper:
            self.callbacks.deliver(keeper_id, payload)

    async def on_relayed(self, keeper: KeeperConnection, peer: str, data: bytes) -> bool:
        return not self.callbacks.stopped and await self.relay.on_relayed(keeper, peer, data)

    def on_superseded(self, own: Incarnation, newer: Incarnation) -> None:
        self.relay.yield_to(own, newer, self.close)

    def _tick(self) -> None:
        self._timer = asyncio.get_running_loop().call_later(self._interval, self._tick)
        self.relay.tick()
