"""Runs in the page: a member that records what its `BrowserTransport` reports."""

import asyncio
import hashlib
import json  # noqa: F401 - for the code that tests run in the page
from collections import defaultdict
from collections.abc import Sequence
from typing import Any

import js
from pyodide.ffi import JsException, create_proxy

from wraft.transport.common import ConnectionSettings, PeerLost
from wraft.transport.webrtc import IceServer, TransportEvent
from wraft.transport.webrtc._browser import event_handlers
from wraft.transport.webrtc._mesh.negotiation import SendBody
from wraft.transport.webrtc._mesh.peers import WebRTCSession
from wraft.transport.webrtc._signalling.signals import Body
from wraft.transport.webrtc.browser import BrowserTransport

made_proxies: list[Any] = []


def _record_proxy(handler: object) -> object:
    proxy = create_proxy(handler)
    if callable(handler):  # not the memory for frames, which lasts as long as the page
        made_proxies.append(proxy)
    return proxy


event_handlers.create_proxy = _record_proxy  # type: ignore[attr-defined]


def live_proxies() -> int:
    """Return how many event handlers have not been destroyed."""
    count = 0
    for proxy in made_proxies:
        try:
            proxy.unwrap()
        except JsException, RuntimeError:
            continue
        count += 1
    return count


def payload_of(size: int) -> bytes:
    """Make a payload in which a swapped or lost part is noticed."""
    return b"".join(index.to_bytes(4) for index in range(size // 4 + 1))[:size]


def digests(sizes: list[int]) -> list[tuple[int, str]]:
    """Return what members record of payloads of these sizes: the size and the hash."""
    return [(size, hashlib.sha256(payload_of(size)).hexdigest()) for size in sizes]


class Member:
    """One member of the mesh.

    :param settings: the arguments of `ConnectionSettings`
    :param ice_servers: the arguments of each `IceServer`
    """

    def __init__(
        self,
        node_id: str,
        introducer: str,
        key: str,
        settings: dict[str, Any],
        ice_servers: Sequence[tuple[Any, ...]] = (),
    ) -> None:
        self.node_id = node_id
        self.events: list[str] = []
        self.lost: list[tuple[str, str]] = []
        self.peers: list[str] = []
        self.received: dict[str, list[tuple[int, str]]] = defaultdict(list)
        self.transport = BrowserTransport(
            introducer,
            key,
            ice_servers=[IceServer(*server) for server in ice_servers],
            on_event=self._on_event,
            settings=ConnectionSettings(**settings),
        )

    async def start(self) -> None:
        """Start, and leave when the page is closed."""
        await self.transport.start(self.node_id, self._deliver, self._on_peers)
        js.window.onpagehide = create_proxy(lambda _event: self.transport.leave())

    def _on_event(self, event: TransportEvent) -> None:
        self.events.append(repr(event))
        if isinstance(event, PeerLost):
            self.lost.append((event.peer, event.reason))

    def _on_peers(self, peers: frozenset[str]) -> None:
        self.peers = sorted(peers)

    def _deliver(self, peer: str, payload: bytes) -> None:
        assert peer in self.peers, "a message of a peer that is not connected"
        self.received[peer].append((len(payload), hashlib.sha256(payload).hexdigest()))

    @property
    def state(self) -> str:
        return self.transport.introducer_state

    def has_event(self, text: str) -> bool:
        """Whether the representation of an event contains this text."""
        return any(text in event for event in self.events)

    def session(self, peer: str) -> WebRTCSession:
        mesh = self.transport._mesh
        assert mesh is not None
        return mesh._table.current[peer]

    def signal(self, peer: str, body: Body) -> None:
        """Send a signal with a valid MAC."""
        mesh = self.transport._mesh
        assert mesh is not None
        mesh._execute([SendBody(peer, body)])

    async def send_all(self, peer: str, sizes: list[int]) -> int:
        """Send messages of these sizes. Returns how often `send` returned False."""
        rejected = 0
        for size in sizes:
            payload = payload_of(size)
            while not self.transport.send(peer, payload):
                rejected += 1
                await asyncio.sleep(0.01)
        return rejected
