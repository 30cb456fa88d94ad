"""`NativeTransport`: the transport of a member in a process without a browser.

It needs the extra: `wraft-transport-webrtc[native]`.
"""

import asyncio
from collections.abc import Callable, Sequence
from functools import partial

from wraft.transport.webrtc.ice import IceServer
from wraft.transport.webrtc.mesh.backend import Peering
from wraft.transport.webrtc.mqtt.broker_socket import BrokerSocket
from wraft.transport.webrtc.signalling.addresses import is_broker_address
from wraft.transport.webrtc.signalling.frames import Socket, SocketOwner
from wraft.transport.webrtc.transport import AsyncioBackend, MeshTransport

try:
    from wraft.transport.webrtc.native.connection import NativeConnection
    from wraft.transport.webrtc.native.websocket import NativeSocket
except ModuleNotFoundError as error:
    missing = str(error.name).partition(".")[0]
    raise ModuleNotFoundError(
        f"NativeTransport needs {missing}: install wraft[webrtc], see docs/how_to/install.md",
        name=missing,
    ) from error


class _Backend(AsyncioBackend):
    """`mesh.backend.Backend` in a process."""

    def __init__(self, cluster_key: str) -> None:
        super().__init__()
        self._cluster_key = cluster_key
        self._closing: set[asyncio.Task[None]] = set()

    def open_socket(self, address: str, owner: SocketOwner) -> Socket:
        if is_broker_address(address):
            return open_broker_socket(address, self._cluster_key, owner, on_closing=self._track)
        return self.open_with_token(address, owner, partial(NativeSocket, on_closing=self._track))

    def connect(self, peering: Peering, ice_servers: Sequence[IceServer]) -> NativeConnection:
        return NativeConnection(peering, ice_servers, on_closing=self._track)

    async def wait_closed(self) -> None:
        """Wait until the tasks and sockets of everything that was closed are gone."""
        while self._closing:
            await asyncio.wait(self._closing)

    def _track(self, closing: "asyncio.Task[None]") -> None:
        self._closing.add(closing)
        closing.add_done_callback(self._closing.discard)


class NativeTransport(MeshTransport[_Backend]):
    """The transport of a member in a process. See `MeshTransport` for its methods.

    It connects to browser windows and to other processes. Of `ice_servers` it uses one STUN and one
    TURN server.
    """

    def _make_backend(self) -> _Backend:
        return _Backend(self._cluster_key)

    async def stop(self) -> None:
        """Leave the cluster's room, and wait until all tasks and sockets are gone. Idempotent.

        No callback is called after this has begun. It takes at most two seconds, and five more if
        a STUN or TURN server does not answer. If it is cancelled, the rest continues by itself.
        """
        self.leave()
        if self._backend is not None:
            await self._backend.wait_closed()


def open_broker_socket(
    address: str,
    cluster_key: str,
    owner: SocketOwner,
    *,
    on_closing: Callable[[asyncio.Task[None]], None],
) -> Socket:
    """Open a connection to an MQTT broker, which speaks to `owner` like an introducer.

    :param on_closing: called with a task that ends when the connection is closed, after `close`
    """
    # The MQTT client takes long to load, and few members need it.
    from wraft.transport.webrtc.native.mqtt import NativePlatform  # noqa: PLC0415  see above

    return BrokerSocket(address, cluster_key, owner, NativePlatform(), on_closing=on_closing)
