"""`NativeTransport`: the transport of a member in a process without a browser.

It needs the extra: `pip install "wraft-transport-webrtc[native]"`.
"""

import asyncio
from collections.abc import Sequence
from functools import partial

from wraft.transport.webrtc.connection_codes.transport import CodeTransport
from wraft.transport.webrtc.mesh.backend import Peering
from wraft.transport.webrtc.mesh.transport import AsyncioBackend
from wraft.transport.webrtc.mqtt.broker_socket import BrokerSocket
from wraft.transport.webrtc.mqtt.client import Platform
from wraft.transport.webrtc.signalling.broker_address import is_broker_address
from wraft.transport.webrtc.signalling.introducer_frames import IceServer
from wraft.transport.webrtc.signalling.introducer_socket import Socket, SocketOwner

try:
    from wraft.transport.webrtc.native.connection import NativeConnection
    from wraft.transport.webrtc.native.websocket import NativeSocket
except ModuleNotFoundError as error:
    missing = str(error.name).partition(".")[0]
    raise ModuleNotFoundError(
        f"NativeTransport needs {missing}: pip install 'wraft-transport-webrtc[native]'",
        name=missing,
    ) from error


class _Backend(AsyncioBackend):
    """`mesh.backend.Backend` in a process."""

    def __init__(self, cluster_key: str, mqtt: Platform | None) -> None:
        super().__init__()
        self._cluster_key = cluster_key
        self._mqtt = mqtt
        self._closing: set[asyncio.Task[None]] = set()

    def open_socket(self, address: str, owner: SocketOwner) -> Socket:
        if self._mqtt is not None and is_broker_address(address):
            return BrokerSocket(
                address, self._cluster_key, owner, self._mqtt, on_closing=self._track
            )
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


class NativeTransport(CodeTransport[_Backend]):
    """The transport of a member in a process. See `MeshTransport` for its methods.

    It connects to browser windows and to other processes. Of `ice_servers` it uses one STUN and one
    TURN server.
    """

    def _make_backend(self) -> _Backend:
        uses_mqtt = any(is_broker_address(address) for address in self._introducers)
        return _Backend(self._cluster_key, load_mqtt() if uses_mqtt else None)

    async def stop(self) -> None:
        """Leave the cluster's room, and wait until all tasks and sockets are gone. Idempotent.

        No callback is called after this has begun. It takes at most two seconds, and five more if
        a STUN or TURN server does not answer. If it is cancelled, the rest continues by itself.
        """
        self.leave()
        if self._backend is not None:
            await self._backend.wait_closed()


def load_mqtt() -> Platform:
    """Return the MQTT client. It takes long to load, and few members need it."""
    from wraft.transport.webrtc.native.mqtt import NativePlatform  # noqa: PLC0415  see above

    return NativePlatform()
