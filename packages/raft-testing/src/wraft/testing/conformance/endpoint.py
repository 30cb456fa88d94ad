"""The transports of one conformance test, with the callbacks that a member would pass to them."""

import threading
from collections.abc import Sequence
from types import TracebackType
from typing import Self

import anyio

from wraft.core.interfaces import Transport
from wraft.core.types import NodeId
from wraft.testing.conformance.waiting import until

_FIRST_RETRY = 0.02
"""Seconds until a payload is sent again. The interval doubles each time."""


class Endpoint:
    """One transport.

    :param sending: the members that are inside ``send`` now, shared by all endpoints
    :param echo: send each payload back from inside ``deliver``
    """

    def __init__(
        self, node_id: NodeId, transport: Transport, sending: list[NodeId], *, echo: bool = False
    ) -> None:
        self.node_id = node_id
        self.transport = transport
        self.peers: frozenset[NodeId] = frozenset()
        self.received: list[tuple[NodeId, bytes]] = []
        """The sender and the payload of all messages."""
        self.calls = 0
        """How often a callback was called."""
        self.faults: list[str] = []
        """Calls that are not allowed."""
        self._echo = echo
        self._sending = sending
        self._thread = 0

    async def start(self) -> None:
        """Start the transport."""
        self._thread = threading.get_ident()
        await self.transport.start(self.node_id, self._deliver, self._peers_changed)

    def send(self, peer: NodeId, payload: bytes) -> bool:
        """Send a payload once.

        :raises AssertionError: ``send`` raised an exception, or returned no bool
        """
        self._sending.append(self.node_id)
        try:
            sent = self.transport.send(peer, payload)
        except Exception as error:
            raise AssertionError(f"send of {len(payload)} bytes raised {error!r}") from error
        finally:
            self._sending.pop()
        assert isinstance(sent, bool), f"send returned {sent!r} instead of True or False"
        return sent

    async def send_until_received(
        self,
        receiver: "Endpoint",
        payload: bytes,
        timeout: float,  # noqa: ASYNC109 - it adds a message
    ) -> None:
        """Send a payload until it arrives, since the network may lose some."""
        message = (self.node_id, payload)
        interval = _FIRST_RETRY
        with anyio.move_on_after(timeout):
            while message not in receiver.received:
                self.send(receiver.node_id, payload)
                with anyio.move_on_after(interval):
                    await until(lambda: message in receiver.received, "", timeout)
                interval *= 2
        assert message in receiver.received, (
            f"a payload of {len(payload)} bytes did not arrive unchanged, with its sender "
            f"(waited {timeout:g} seconds)"
        )

    def _deliver(self, sender: NodeId, payload: bytes) -> None:
        self._check_call("deliver")
        self.received.append((sender, bytes(payload)))
        if self._echo:
            self.send(sender, payload)

    def _peers_changed(self, peers: frozenset[NodeId]) -> None:
        self._check_call("peers_changed")
        self.peers = frozenset(peers)

    def _check_call(self, name: str) -> None:
        self.calls += 1
        if self._sending:
            self.faults.append(f"{name} was called from inside send")
        if threading.get_ident() != self._thread:
            self.faults.append(f"{name} was called in another thread than the event loop's")


class Endpoints:
    """All transports of one network. They are stopped at the end."""

    def __init__(self, endpoints: Sequence[Endpoint], timeout: float) -> None:
        self.endpoints = endpoints
        self._timeout = timeout

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        for endpoint in self.endpoints:
            await endpoint.transport.stop()

    async def start(self) -> Sequence[Endpoint]:
        """Start all transports, and wait until they are connected."""
        for endpoint in self.endpoints:
            await endpoint.start()
        await self.connected(self.endpoints)
        return self.endpoints

    async def connected(self, endpoints: Sequence[Endpoint]) -> None:
        """Wait until each of these transports has reported exactly the others as its peers."""
        members = frozenset(endpoint.node_id for endpoint in endpoints)
        for endpoint in endpoints:
            await until(
                lambda one=endpoint: one.peers == members - {one.node_id},  # type: ignore[misc] # mypy cannot infer `one`
                f"{endpoint.node_id} did not report exactly the other members as its peers",
                self._timeout,
            )
