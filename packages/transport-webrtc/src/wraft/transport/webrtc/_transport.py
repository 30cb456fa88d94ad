"""`MeshTransport`, the base class of the WebRTC transports for browsers and processes."""

from __future__ import annotations

import asyncio
import logging
import re
import time
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Sequence
from random import SystemRandom

from wraft.transport.common import ConnectionSettings, PeerStats
from wraft.transport.common.introducer_addresses import (
    ADDRESS_DESCRIPTION,
    address_with_token,
    is_broker_address,
    is_introducer_address,
)
from wraft.transport.common.member_transport import MemberTransport
from wraft.transport.common.redaction import safe_repr
from wraft.transport.common.settings import IceServer
from wraft.transport.webrtc._events import IntroducerState, IntroducerStatus, TransportEvent
from wraft.transport.webrtc._mesh.mesh import Mesh
from wraft.transport.webrtc._mesh.peers import WebRTCConnection, WebRTCSession
from wraft.transport.webrtc._signalling.frames import OpenSocket, Socket, SocketOwner

_ICE_URL = re.compile("(stun|turn)s?:.")


class MeshTransport(MemberTransport[Mesh, TransportEvent], ABC):
    """A mesh of data channels with all other members of a cluster.

    Implements wraft.core's `Transport`, `FencingTransport` and `SelectiveTransport`. Use it only in
    the event loop that runs `start`.

    :param introducers: one or more introducer addresses, such as `wss://host:port/v1`. The member
        joins its room at all of them, and needs only one to work. For an MQTT broker, use
        `mqtts://host:port/mqtt`; see docs/reference/mqtt.md
    :param cluster_key: 32 lower-case hexadecimal digits; the introducer sees only a hash of it
    :param ice_servers: STUN and TURN servers in addition to those that the introducer advertises
    :param access_token: fetches a token before each connection, for introducers that require one;
        see docs/how_to/run_an_introducer.md
    :param on_event: called with each event; must not raise
    :param settings: the limits and timeouts of each connection
    :raises ValueError: the address, the key or the URL of a STUN or TURN server is malformed.
    :raises TypeError: another argument has the wrong type.
    """

    def __init__(
        self,
        introducers: str | Sequence[str],
        cluster_key: str,
        *,
        ice_servers: Sequence[IceServer] = (),
        access_token: AccessToken | None = None,
        on_event: Callable[[TransportEvent], None] | None = None,
        settings: ConnectionSettings | None = None,
    ) -> None:
        self._introducers = (introducers,) if isinstance(introducers, str) else tuple(introducers)
        if not self._introducers:
            raise ValueError("introducers is empty, but must have an address")
        for address in self._introducers:
            if not is_introducer_address(address):
                raise ValueError(f"introducers has {safe_repr(address)}, not {ADDRESS_DESCRIPTION}")
        if any(map(is_broker_address, self._introducers)):
            self._require_mqtt()
        for server in ice_servers:
            _check_ice_server(server)
        if settings is not None and not isinstance(settings, ConnectionSettings):
            raise TypeError(f"settings is {safe_repr(settings)}, but must be a ConnectionSettings")
        self._settings = settings or ConnectionSettings()
        super().__init__(cluster_key, on_event, self._settings.max_payload)
        self._ice_servers = tuple(ice_servers)
        self._access_token = access_token
        self._timer: asyncio.TimerHandle | None = None
        self._wakes_at = 0.0
        self._closing: set[asyncio.Task[None]] = set()
        self._needed: frozenset[str] | None = None
        self._accepts_others = True
        self._excluded: frozenset[str] = frozenset()

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None:
        """Start connecting in the background, and return immediately.

        :param node_id: this member's id, see `wraft.transport.common.new_node_id`
        :param deliver: called with the sender and the payload of each message
        :param peers_changed: called with the connected peers after each change
        :raises RuntimeError: it was called before.
        :raises ValueError: `node_id` is malformed.
        """
        callbacks = self._prepare_start(node_id, deliver, peers_changed)
        self._loop = asyncio.get_running_loop()
        self._mesh = Mesh(
            node_id,
            self._cluster_key,
            self._introducers,
            callbacks,
            open_socket=self._open_socket,
            connect=self._connect,
            wake_at=self._wake_at,
            clock=time.monotonic,
            rng=SystemRandom(),
            history=self._history,
            ice_servers=self._ice_servers,
            settings=self._settings,
        )
        self._protocols = self._mesh.connected
        self.choose_peers(self._needed, accept_others=self._accepts_others)
        self.exclude_peers(self._excluded)
        self._mesh.start()

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Connect only to some peers. Two members connect if either needs it and both accept.

        A member that reaches none of the needed peers for a few seconds connects to everyone.

        :param needed: the peers that this member needs, or None for all
        :param accept_others: whether to accept connections from other peers
        """
        self._needed = needed
        self._accepts_others = accept_others
        if self._mesh is not None:
            self._mesh.choose_peers(needed, accept_others=accept_others)

    def exclude_peers(self, peers: frozenset[str]) -> None:
        """Stop connecting to these peers, which another transport reaches."""
        self._excluded = peers
        if self._mesh is not None:
            self._mesh.exclude_peers(peers)

    def set_fallback_peers(self, peers: frozenset[str]) -> None:
        """Retry these peers rarely, because another transport reaches them."""
        if self._mesh is not None:
            self._mesh.set_fallback_peers(peers)

    def drop(self, peer: str) -> bool:
        """Simulate a failed connection to a peer, which then reconnects. False if not connected."""
        return self._mesh is not None and self._mesh.drop(peer)

    async def stop(self) -> None:
        """Leave the cluster's room, and wait until all tasks and sockets are gone. Idempotent.

        No callback is called once this has started. It takes at most two seconds, plus five in a
        process whose STUN or TURN server does not answer. If the call is cancelled, cleanup
        continues.
        """
        self.leave()
        while self._closing:
            await asyncio.wait(self._closing)

    def leave(self) -> None:
        """Stop without waiting, for example in a page's `pagehide` event. Idempotent.

        The remaining cleanup happens in the background, if the event loop keeps running.
        """
        if self._mesh is not None:
            self._mesh.stop()
        if self._timer is not None:
            self._timer.cancel()

    @property
    def introducer_state(self) -> IntroducerState:
        """The best state among all introducers. Connections to peers do not depend on it."""
        return self._mesh.best_introducer.state if self._mesh else IntroducerState.CONNECTING

    @property
    def introducers(self) -> tuple[IntroducerStatus, ...]:
        """The status of each introducer. Empty before `start`."""
        return (
            tuple(introducer.status for introducer in self._mesh.introducers) if self._mesh else ()
        )

    @property
    def error(self) -> str | None:
        """A user-facing message about why no introducer works, or None if one does."""
        return self._mesh.best_introducer.error if self._mesh else None

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about everyone in the room and everyone connected."""
        return self._mesh.stats() if self._mesh else {}

    # ----------------------------------------------------------------------------- the mesh's I/O

    @abstractmethod
    def _connect(
        self, session: WebRTCSession, ice_servers: Sequence[IceServer]
    ) -> WebRTCConnection:
        """See `Connect`."""

    @abstractmethod
    def _open_websocket(self, address: str, owner: SocketOwner) -> Socket:
        """Open a connection to an introducer."""

    @abstractmethod
    def _open_broker_socket(self, address: str, owner: SocketOwner) -> Socket:
        """Open a connection to an MQTT broker, which speaks to `owner` like an introducer."""

    def _require_mqtt(self) -> None:
        """Raise `ModuleNotFoundError` if the MQTT client is not installed."""

    def _open_socket(self, address: str, owner: SocketOwner) -> Socket:
        if is_broker_address(address):
            return self._open_broker_socket(address, owner)
        if self._access_token is None:
            return self._open_websocket(address, owner)
        return TokenSocket(address, owner, self._access_token, self._open_websocket)

    def _track(self, closing: asyncio.Task[None]) -> None:
        """Let `stop` wait for a task that closes a socket or a connection."""
        self._closing.add(closing)
        closing.add_done_callback(self._closing.discard)

    def _wake_at(self, when: float) -> None:
        if self._timer is not None:
            if self._wakes_at <= when:
                return  # waking too early does no harm, and costs less than a new timer
            self._timer.cancel()
        self._wakes_at = when
        self._timer = self._loop.call_later(max(0.0, when - time.monotonic()), self._wake)

    def _wake(self) -> None:
        self._timer = None
        if self._mesh is not None:
            self._mesh.tick()


def _check_ice_server(server: IceServer) -> None:
    if not isinstance(server, IceServer):
        raise TypeError(f"ice_servers has {safe_repr(server)}, but must have IceServer objects")
    urls = server.urls if isinstance(server.urls, list | tuple) else [server.urls]
    if not urls or not all(_ICE_URL.match(str(url)) for url in urls):
        raise ValueError(f"ice_servers has {safe_repr(urls)}, but must have URLs like stun:host")


# ------------------------------------------------------------------------------------------- tokens


AccessToken = Callable[[], Awaitable[str]]
"""Fetches a new token, or "" if there is none, which an introducer that requires one rejects."""

_log = logging.getLogger("wraft.transport.webrtc")


class TokenSocket:
    """A `Socket` that fetches an access token before it connects."""

    def __init__(
        self, address: str, owner: SocketOwner, token: AccessToken, open_socket: OpenSocket
    ) -> None:
        self._address = address
        self._owner = owner
        self._token = token
        self._open_socket = open_socket
        self._socket: Socket | None = None
        self._opening = asyncio.get_running_loop().create_task(self._open())

    def send(self, text: str) -> None:
        if self._socket is not None:
            self._socket.send(text)

    def close(self) -> None:
        self._opening.cancel()
        if self._socket is not None:
            self._socket.close()

    async def _open(self) -> None:
        try:
            token = await self._token()
        except Exception as error:  # noqa: BLE001  it is the user's function
            # Not the whole error: it could have the token.
            _log.warning("no token for the introducer: %s", type(error).__name__)
            self._owner.on_closed()
            return
        self._socket = self._open_socket(address_with_token(self._address, token), self._owner)
