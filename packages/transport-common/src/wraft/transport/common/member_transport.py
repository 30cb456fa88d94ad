"""The base class of all transports: common arguments, the incarnation, and `send`."""

import operator
import re
from collections.abc import Callable, Mapping
from typing import Final, Generic, TypeVar

from wraft.transport.common.cluster_key import key_bytes
from wraft.transport.common.events import Callbacks
from wraft.transport.common.fencing import IncarnationHistory
from wraft.transport.common.node_id import is_node_id
from wraft.transport.common.peer_protocol import PeerProtocol
from wraft.transport.common.redaction import safe_repr

_NONCE: Final = re.compile("[0-9a-f]{16}")


MeshT = TypeVar("MeshT")
EventT = TypeVar("EventT")


class MemberTransport(Generic[MeshT, EventT]):
    """The base of transports. Subclasses add `stop`, and `start` to set `_mesh` and `_protocols`.

    :param cluster_key: 32 lower-case hexadecimal digits
    :param on_event: called with each event; must not raise
    :param max_payload: the size in bytes of the largest message
    :raises ValueError: the key is malformed.
    :raises TypeError: `on_event` is not a function.
    """

    def __init__(
        self, cluster_key: str, on_event: Callable[[EventT], None] | None, max_payload: int
    ) -> None:
        key_bytes(cluster_key)  # raises if it is malformed
        if on_event is not None and not callable(on_event):
            raise TypeError(f"on_event is {safe_repr(on_event)}, but must be a function")
        self._cluster_key = cluster_key
        self._on_event = on_event or (lambda _: None)
        self._mesh: MeshT | None = None
        self._protocols: Mapping[str, PeerProtocol] = {}
        """The mesh's table of connected peers."""
        self._history: IncarnationHistory | None = None
        self._superseded: Callable[[], None] = lambda: None
        self.schedule_yield: Callable[[Callable[[], None]], object] = operator.call
        self.max_payload = max_payload
        """The size in bytes of the largest message that `send` accepts."""

    def set_incarnation(
        self, number: int, nonces: tuple[str, ...], superseded: Callable[[], None]
    ) -> None:
        """Set the member's incarnation. Call this before `start` to enable clone detection.

        :param number: higher than that of all earlier incarnations in this storage
        :param nonces: 16 random hexadecimal digits for each recent incarnation, ending with this
            one
        :param superseded: called if a newer incarnation is running, an older one was still running,
            or a peer has seen one that conflicts with `nonces`. The member must stop permanently
        :raises ValueError: the number is below 1, or a nonce is malformed.
        """
        if number < 1:
            raise ValueError(f"number is {safe_repr(number)}, but must be at least 1")
        if not nonces or not all(map(_NONCE.fullmatch, nonces)):
            raise ValueError(
                f"nonces is {safe_repr(nonces)}, but must have 16 hexadecimal digits each"
            )
        self._history = IncarnationHistory(number, nonces)
        self._superseded = superseded

    def _prepare_start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> Callbacks[EventT]:
        """Check that the transport can start, and return its callbacks.

        :raises RuntimeError: it was started before.
        :raises ValueError: `node_id` is malformed.
        """
        if not is_node_id(node_id):
            raise ValueError(
                f"node_id is {safe_repr(node_id)}, but must have 16 lower-case hexadecimal digits, "
                "or be a name, '-' and 8 of them. Create one with secrets.token_hex(8) for each "
                "new storage, and keep it for as long as that storage"
            )
        if self._mesh is not None:
            raise RuntimeError("a transport can be started only once: create a new one")
        return Callbacks(
            deliver=deliver,
            peers_changed=peers_changed,
            on_event=self._on_event,
            superseded=self._superseded,
            schedule_yield=self.schedule_yield,
        )

    def send(self, peer: str, payload: bytes) -> bool:
        """Send a message. Returns False if the peer is not connected or the send queue is full.

        :raises ValueError: the payload is larger than `max_payload`.
        """
        if len(payload) > self.max_payload:
            raise ValueError(
                f"the payload has {len(payload)} bytes, but at most {self.max_payload} are allowed"
            )
        protocol = self._protocols.get(peer)
        return protocol is not None and protocol.send(payload)
