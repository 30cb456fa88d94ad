"""One introducer of a member: executes what its client asks for."""

from collections.abc import Callable, Iterable
from typing import Any, Protocol

from wraft.transport.webrtc.events import IntroducerState, IntroducerStatus
from wraft.transport.webrtc.mesh.backend import Backend
from wraft.transport.webrtc.signalling import client as signalling
from wraft.transport.webrtc.signalling.client import IntroducerClient
from wraft.transport.webrtc.signalling.introducer_address import public_address
from wraft.transport.webrtc.signalling.introducer_frames import ServerFrame, Welcome
from wraft.transport.webrtc.signalling.introducer_socket import Socket


class IntroducerOwner(Protocol):
    """Learns what an introducer sends, and what becomes of the connection to it."""

    def on_frame(self, introducer: "Introducer", frame: ServerFrame) -> None:
        """Take a frame."""

    def on_invalid_frame(self, reason: str) -> None:
        """A frame was ignored."""

    def on_disconnected(self, introducer: "Introducer") -> None:
        """It reaches nobody until its next `Welcome`. May be reported again."""

    def on_state_changed(self, introducer: "Introducer") -> None:
        """Its `status` changed."""

    def schedule(self) -> None:
        """A deadline may have changed."""


class Introducer:
    """An introducer at `address`. Is a `SocketOwner`."""

    is_member = False

    def __init__(
        self,
        address: str,
        client: IntroducerClient,
        *,
        backend: Backend,
        clock: Callable[[], float],
        owner: IntroducerOwner,
    ) -> None:
        self.client = client
        self._address = address
        self._backend = backend
        self._clock = clock
        self._owner = owner
        self._socket: Socket | None = None
        self._has_left = False

    @property
    def status(self) -> IntroducerStatus:
        """Its state now."""
        client = self.client
        return IntroducerStatus(
            public_address(self._address), client.state, client.problem, client.code
        )

    def start(self) -> None:
        """Begin to connect. Call it once."""
        self._execute(self.client.start(self._clock()))

    def signal(self, to: str, body: dict[str, Any]) -> None:
        """Send a signal to a member of the room."""
        self._execute(self.client.signal(to, body))

    def reconnect(self) -> None:
        """Connect anew at once, because the network changed."""
        self._execute(self.client.reconnect(self._clock()))

    def tick(self, now: float) -> None:
        """Do what is due."""
        self._execute(self.client.tick(now))

    def leave(self) -> None:
        """Leave the room, and report nothing any more. Idempotent."""
        self._execute(self.client.leave())
        self._has_left = True

    # ---------------------------------------------------------------------- reports of the socket

    def on_opened(self) -> None:
        """See `SocketOwner`."""
        self._execute(self.client.on_opened())
        self._owner.schedule()

    def on_received(self, text: str) -> None:
        """See `SocketOwner`."""
        self._execute(self.client.on_received(self._clock(), text))
        self._owner.schedule()

    def on_closed(self) -> None:
        """See `SocketOwner`."""
        self._execute(self.client.on_closed(self._clock()))
        self._owner.schedule()

    def _execute(self, actions: Iterable[signalling.Action]) -> None:
        for action in actions:
            if self._has_left:
                return  # a report to the owner had this effect
            match action:
                case signalling.OpenSocket(is_planned):
                    self._close_socket()
                    if not is_planned:
                        self._owner.on_disconnected(self)
                    self._socket = self._backend.open_socket(self._address, self)
                case signalling.SendText(text):
                    if self._socket is not None:
                        self._socket.send(text)
                case signalling.CloseSocket():
                    self._close_socket()
                case signalling.StateChanged(state):
                    if state is not IntroducerState.JOINED:
                        self._owner.on_disconnected(self)
                    self._owner.on_state_changed(self)
                case signalling.InvalidFrame(reason):
                    self._owner.on_invalid_frame(reason)
                case Welcome():
                    # After a planned new connection, others may be there.
                    self._owner.on_disconnected(self)
                    self._owner.on_frame(self, action)
                case _:
                    self._owner.on_frame(self, action)

    def _close_socket(self) -> None:
        if self._socket is not None:
            self._socket.close()
            self._socket = None
