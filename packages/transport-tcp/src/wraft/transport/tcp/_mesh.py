"""The connections of one member to all others: who is at each end, and what to connect to next."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Collection, Iterable
from pathlib import Path
from typing import Final

import msgspec

from wraft.transport.common import AddressFailed, ConnectionSettings, LossReason
from wraft.transport.common.events import Callbacks
from wraft.transport.common.fencing import Fence, IncarnationHistory
from wraft.transport.common.framing import FrameError, Incarnation, Yielded, encode
from wraft.transport.common.node_id import name_of
from wraft.transport.common.time_share import TimeShare
from wraft.transport.tcp._addresses import Address, AddressBook, Addresses, OwnAddresses
from wraft.transport.tcp._certificates import Keyring
from wraft.transport.tcp._client_connection import ServedClients
from wraft.transport.tcp._connection import CONNECT_TIMEOUT, TlsConnection
from wraft.transport.tcp._control_frames import (
    CLIENT,
    TOKEN_PREFIX,
    PeerIdentity,
    PeerInfo,
    decode_info,
)
from wraft.transport.tcp._dialer import Dialer
from wraft.transport.tcp._listener import PendingConnections
from wraft.transport.tcp._peers import TcpEvent, TcpPeers, TcpSession

_MAX_PENDING: Final = 256
"""Accepted connections that have not proved the cluster key or a token yet."""
_ALONE_TIMEOUT: Final = 3.0
"""Seconds without a needed peer after which a member connects to all: it may know only old ones."""
_SECOND_DIAL_DELAY: Final = 0.3
"""Seconds by which one of two members dials later, so that usually only one connection is made."""


class Mesh:
    """The `ConnectionOwner` of all of `member`'s connections. Create it in its event loop.

    :param join: addresses of members to begin with
    :param history: the incarnations that the member's storage has recorded; None disables clone
        detection
    """

    def __init__(
        self,
        member: str,
        keyring: Keyring,
        callbacks: Callbacks[TcpEvent],
        *,
        join: Iterable[Address],
        address_file: Path | None,
        interest: Interest,
        history: IncarnationHistory | None,
        settings: ConnectionSettings,
    ) -> None:
        self._member = member
        self._callbacks = callbacks
        self._join = tuple(join)
        self._keyring = keyring
        self._interest = interest
        self._settings = settings
        self._loop = asyncio.get_running_loop()
        self._process = secrets.token_hex(8)
        self._fence = Fence(member, history, callbacks, self._on_superseded)
        self._fence.seen.add(member, self._fence.own)
        self.table = TcpPeers(
            member=member,
            fence=self._fence,
            callbacks=callbacks,
            clock=self._loop.time,
            settings=settings,
            wants=self._wants,
        )
        self.handshakes = TimeShare()
        """The time for accepted connections until their proof. Dialed ones do not wait for it."""
        self.clients = ServedClients(member, self._loop.time, settings, self.handshakes)
        self.book = AddressBook(member, address_file, self._on_news)
        self._own_addresses = OwnAddresses((), 0)
        self._connected = self.table.connected
        self._dialer = Dialer(
            connect=lambda: self.make_connection(server=False),
            is_reached=lambda peer: peer == member or peer in self._connected,
            on_failed=lambda address, why: callbacks.emit(AddressFailed(str(address), why)),
            on_finished=self._wake,
        )
        self._pending = PendingConnections(_MAX_PENDING)
        self._open: dict[TlsConnection, float] = {}
        """All connections, each with the deadline for its handshake."""
        self._sessions: dict[TlsConnection, TcpSession] = {}
        """Those whose peer has proved who it is."""
        self._released = asyncio.Event()
        self._next_round = 0.0
        self._timer: asyncio.TimerHandle | None = None

    def make_connection(self, *, server: bool) -> TlsConnection:
        return TlsConnection(self, self._keyring.tls, server=server)

    @property
    def is_searching(self) -> bool:
        """Whether an address in `join` has not been tried yet."""
        return not all(map(self._dialer.has_tried, self._join))

    def start(self, own_addresses: OwnAddresses) -> None:
        self._own_addresses = own_addresses
        self.book.set_own(own_addresses.known)
        self.tick()

    def on_interest_changed(self) -> None:
        """Tell the peers that `interest` has changed."""
        for session in self._sessions.values():
            self._inform(session, {})
        self._wake()

    def stop(self) -> None:
        """Close everything. No callback is called afterwards."""
        if self._callbacks.stopped:
            return
        self._callbacks.stopped = True
        if self._timer is not None:
            self._timer.cancel()
        self.table.close()
        self.clients.close()
        for connection in self._open:
            connection.close()

    async def wait_closed(self, seconds: float) -> None:
        """Wait after `stop` until everything that was sent has left. Then close what is left."""
        await self._dialer.stop()
        try:
            async with asyncio.timeout(seconds):
                while self._open:
                    self._released.clear()
                    await self._released.wait()
        except TimeoutError:
            for connection in self._open:
                connection.abort()

    # ------------------------------------------------------------------------------ what is due

    def tick(self) -> None:
        """Do what is due, and set the timer for the next time."""
        if self._callbacks.stopped:
            return
        now = self._loop.time()
        if self._next_round <= now:
            self._next_round = now + self._settings.ping_interval
            self.table.tick(now)
            self.clients.tick(now)
            for connection, until in list(self._open.items()):
                if until <= now and not connection.settled.done():
                    connection.abort()
        self._fence.tick(now)
        next_at = min(self._dialer.dial(now, self._wanted(now)), self._next_round)
        if self._fence.deadline is not None:
            next_at = min(next_at, self._fence.deadline)
        self._wake(next_at)

    def _wake(self, when: float = 0.0) -> None:
        """Schedule `tick`, by default immediately."""
        if not self._callbacks.stopped:
            if self._timer is not None:
                self._timer.cancel()
            self._timer = self._loop.call_at(when, self.tick)

    def _wanted(self, now: float) -> dict[Address, float]:
        """Return the addresses to connect to, each with the delay of its first attempt."""
        connected = self._connected
        dialer = self._dialer
        wanted: dict[Address, float] = {}
        names = set(map(name_of, connected)) - {""}
        for peer in self.book.entries.keys() - connected.keys() - {self._member}:
            # A member that lost its disk has a new id and the old name.
            if name_of(peer) not in names and self._interest.needs(peer, now, connected):
                delay = 0.0 if self._member < peer else _SECOND_DIAL_DELAY
                for address in self.book.addresses_of(peer):
                    if not dialer.has_found_others(address):
                        wanted[address] = delay
        if self._interest.needs_all(now, connected) or not connected:
            for address in self._join:
                if not dialer.has_reached_all(address):
                    wanted[address] = 0.0
        return wanted

    # ---------------------------------------------------------------------- reports of connections

    def on_accepted(self, connection: TlsConnection) -> None:
        if self._callbacks.stopped:
            connection.abort()
            return
        self._open[connection] = self._loop.time() + CONNECT_TIMEOUT
        self._pending.add(connection)
        connection.throttle(self.handshakes)

    def on_encrypted(self, connection: TlsConnection) -> None:
        if not connection.is_server:
            self._open[connection] = self._loop.time() + CONNECT_TIMEOUT
            self._identify(connection, "0" * 16)

    def on_control(self, connection: TlsConnection, frame: bytes) -> None:
        if not connection.is_proved:
            if connection.is_server and frame.startswith(TOKEN_PREFIX):
                self.clients.check_token(connection, frame, self.book, self._pending.remove)
            elif connection.has_certificate() and not self.clients.is_checking(connection):
                self._on_identity(connection, frame)
            else:
                raise FrameError("it has no certificate, and sends no token")
            return
        session = self._sessions.get(connection)
        if session is None:
            return
        info = decode_info(frame)
        is_first = session.info is None
        self.book.merge(info.book)
        if is_first:
            self.table.choose(session, info)
        session.info = info

    def on_lost(self, connection: TlsConnection, detail: str) -> None:
        if connection in self._sessions:
            self._sessions[connection].protocol.end(LossReason.CLOSED, detail)
            self._wake()
        else:
            self.clients.on_lost(connection, detail)

    def on_released(self, connection: TlsConnection) -> None:
        self._pending.remove(connection)
        self.clients.on_released(connection)
        self._sessions.pop(connection, None)
        self._open.pop(connection, None)
        if not self._open:
            self._released.set()

    # ------------------------------------------------------------------------------- who is there

    def _identify(self, connection: TlsConnection, name: str) -> None:
        identity = PeerIdentity(
            member=self._member,
            process=self._process,
            connection=name,
            incarnation=self._fence.own,
        )
        prover = self._keyring.prover_of(connection.protocol)
        connection.send_control(prover.encode(identity, *connection.ends))

    def _on_identity(self, connection: TlsConnection, frame: bytes) -> None:
        identity = self._keyring.prover_of(connection.protocol).decode(frame, *connection.ends)
        connection.is_proved = True
        connection.throttle(None)
        connection.member = identity.member
        self._pending.remove(connection)
        name = identity.connection
        if connection.is_server:
            name = secrets.token_hex(8)
            self._identify(connection, name)
        if identity.role == CLIENT:
            self.clients.add(connection, identity.member, self.book.entries)
            return
        if identity.member == self._member and not self._is_older_clone(connection, identity):
            connection.close()
            return
        session = self.table.add(connection, identity, name)
        if session is not None:
            self._own_addresses.on_connected(connection.local_host())
            self.book.set_own(self._own_addresses.known)
            self._sessions[connection] = session
            self._inform(session, self.book.entries)

    def _is_older_clone(self, connection: TlsConnection, identity: PeerIdentity) -> bool:
        """Whether an older incarnation of this member is at the other end.

        If a newer one is there, this member stops.
        """
        own, other = self._fence.own, identity.incarnation
        if own is None or other is None or identity.process == self._process:
            return False
        if other.is_newer_than(own):
            connection.transmit(encode(Yielded(self._member, own)))
            self._fence.on_newer(other)
            return False
        return True

    def _on_superseded(self, own: Incarnation, newer: Incarnation) -> None:
        self.table.yield_to(own, newer, self.stop)

    def _wants(self, session: TcpSession) -> bool:
        now = self._loop.time()
        connected = self._connected
        is_needed = session.info is None or session.info.needed
        return self._interest.needs(session.peer, now, connected) or (
            is_needed and self._interest.accepts(session.peer, now, connected)
        )

    # ---------------------------------------------------------------------------------- addresses

    def _inform(self, session: TcpSession, book: dict[str, Addresses]) -> None:
        info = PeerInfo(
            needed=self._interest.needs(session.peer, self._loop.time(), self._connected),
            lost=self.table.last_lost(session.peer),
            book=book,
        )
        session.connection.send_control(msgspec.json.encode(info))

    def _on_news(self, news: dict[str, Addresses]) -> None:
        for session in self._sessions.values():
            self._inform(session, news)
        self.clients.inform(news)
        self._wake()


class Interest:
    """The peers that this member needs, and whether it accepts others."""

    def __init__(self) -> None:
        self._needed: frozenset[str] | None = None
        self._accepts_others = True
        self._lonely_since: float | None = None

    def choose(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Set the needed peers; None: all."""
        self._needed = needed
        self._accepts_others = accept_others
        self._lonely_since = None

    def needs_all(self, now: float, connected: Collection[str]) -> bool:
        """Whether this member needs everyone now."""
        if self._needed is None:
            return True
        if self._needed.intersection(connected) if self._needed else connected:
            self._lonely_since = None
            return False
        if self._lonely_since is None:
            self._lonely_since = now
        return now - self._lonely_since >= _ALONE_TIMEOUT

    def needs(self, peer: str, now: float, connected: Collection[str]) -> bool:
        """Whether this member needs a connection to this peer."""
        return self.needs_all(now, connected) or (self._needed is not None and peer in self._needed)

    def accepts(self, peer: str, now: float, connected: Collection[str]) -> bool:
        """Whether this member accepts a connection that only the peer needs."""
        return self._accepts_others or self.needs(peer, now, connected)
