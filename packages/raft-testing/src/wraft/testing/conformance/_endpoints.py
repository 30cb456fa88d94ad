"""Uses the transports under test as members do, and checks every call in both directions."""

import inspect
import secrets
import socket
import sys
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import AsyncExitStack, contextmanager
from functools import partial
from itertools import permutations
from traceback import walk_stack
from types import FrameType
from typing import Any, Self

import anyio
import anyio.lowlevel

from wraft.core import NodeId
from wraft.core.interfaces import FencingTransport, Transport
from wraft.testing.conformance._calls import interrupted_after, returned, shut_down
from wraft.testing.conformance._sockets import owned_by
from wraft.testing.conformance._waiting import until

_FIRST_RETRY = 0.02
"""Seconds before a payload is resent. The interval doubles, up to a tenth of the timeout."""

_SLOW_NETWORK = 2**20
"""Bytes per second. Resending large payloads sooner would congest such a network."""

_SLOW_SENDS = 5
"""How many sends in a row must stall to count as blocking. A busy machine can stall a few."""

_BLOCKING_METHODS = frozenset({"connect", "recv", "recv_into", "sendall", "read"})
_BLOCKS = "but must never block: queue the payload for a task or thread, or return False"


class Endpoint:
    """One start of a member: a transport, and what it has reported."""

    def __init__(self, node_id: NodeId, transport: Transport, network: Endpoints) -> None:
        self.node_id = node_id
        self.transport = transport
        self.peers: frozenset[NodeId] = frozenset()
        self.received: Counter[tuple[NodeId, bytes]] = Counter()
        """How often each payload has arrived, with its sender."""
        self.on_payload: Callable[[NodeId, bytes], object] = lambda _sender, _payload: None
        self.on_peers: Callable[[frozenset[NodeId]], object] = lambda _peers: None
        self._network = network
        self._thread = threading.get_ident()
        self._is_stopped = False
        self._slow_sends = 0

    async def start(self) -> None:
        if isinstance(self.transport, FencingTransport):
            nonces = self._network.nonces[self.node_id]
            nonces.append(secrets.token_hex(8))
            superseded = partial(self._network.faults.append, "a sole incarnation was superseded")
            self.transport.set_incarnation(len(nonces), tuple(nonces), superseded)
        await self.connect()

    async def start_for_node(
        self,
        _node_id: NodeId,
        deliver: Callable[[NodeId, bytes], None],
        peers_changed: Callable[[frozenset[NodeId]], None],
    ) -> None:
        """Stand in for `Transport.start`."""
        self.on_payload, self.on_peers = deliver, peers_changed
        await self.connect()

    async def connect(self) -> None:
        timeout = self._network.timeout
        with interrupted_after(2 * timeout, "start"), owned_by(self.transport):
            starting = self.transport.start(self.node_id, self._deliver, self._peers_changed)
            await returned(starting, "start, which must not wait for peers,", timeout)

    async def stop(self) -> None:
        async def stop() -> None:
            await self.transport.stop()
            self._is_stopped = True  # `shut_down` returns a few event loop iterations later.

        await shut_down(self.transport, stop, self._network.timeout)

    # --- send -------------------------------------------------------------------------------------

    def send(self, peer: NodeId, payload: bytes) -> bool:
        """Send a payload once. A fault surfaces later, because the caller may be a callback."""
        network = self._network
        network.check()
        message = (self.node_id, peer, hash(payload))
        was_accepted = network.accepted.setdefault(message, False)
        network.sending += 1
        try:
            with interrupted_after(network.timeout, "send"), self._watching_for_waits():
                sent: object = self.transport.send(peer, payload)
        except Exception as error:  # noqa: BLE001 - it is a fault
            sent = False
            network.faults.append(f"send of {len(payload)} bytes raised {error!r}")
        finally:
            network.sending -= 1
        if inspect.iscoroutine(sent):
            sent.close()
        if not isinstance(sent, bool):
            network.faults.append(f"send returned {sent!r} instead of True or False")
        network.accepted[message] = was_accepted or sent is True
        return sent is True

    @contextmanager
    def _watching_for_waits(self) -> Iterator[None]:
        """Recognize blocking by what is called, or else by repeated stalls that use no CPU time."""
        is_profiled = sys.getprofile() is not None
        start, cpu_start = time.monotonic(), time.process_time()
        if not is_profiled:
            sys.setprofile(self._on_call)
        try:
            yield
        finally:
            if not is_profiled:
                sys.setprofile(None)
        is_slow = time.monotonic() - start > 0.05 + 50 * (time.process_time() - cpu_start)
        self._slow_sends = self._slow_sends + 1 if is_slow else 0
        if self._slow_sends >= _SLOW_SENDS:
            self._network.faults.append(f"send waited {_SLOW_SENDS} times in a row, {_BLOCKS}")

    def _on_call(self, frame: FrameType, event: str, function: Any) -> None:
        if event == "c_call" and _blocks(function):
            self._network.faults.append(f"send called {function.__qualname__}, {_BLOCKS}")
        elif event == "call" and frame.f_code is threading.Condition.wait.__code__:
            callers = {caller.f_code for caller, _ in walk_stack(frame)}
            if threading.Thread.start.__code__ not in callers:
                self._network.faults.append(f"send waited for a thread, {_BLOCKS}")

    async def send_until_received(self, receiver: Endpoint, *payloads: bytes) -> None:
        """Send payloads until all have arrived once more, since the network may lose some."""
        counts = {payload: receiver.received[self.node_id, payload] for payload in payloads}
        timeout = self._network.timeout
        interval = min(_FIRST_RETRY + sum(map(len, payloads)) / _SLOW_NETWORK, timeout / 10)

        def missing() -> list[bytes]:
            self._network.check()
            received = receiver.received
            return [sent for sent, count in counts.items() if received[self.node_id, sent] == count]

        deadline = anyio.current_time() + timeout
        while pending := missing():
            assert anyio.current_time() < deadline, (
                f"a payload of {len(pending[0])} bytes from {self.node_id} never reached "
                f"{receiver.node_id}, although it was resent for {timeout:g} seconds. Does the "
                "transport use a dead connection, drop equal payloads, or limit their size?"
            )
            for payload in pending:
                if not self.send(receiver.node_id, payload):
                    await anyio.lowlevel.checkpoint()
            with anyio.move_on_after(interval):
                await until(lambda: not missing(), "", timeout)
            if len(missing()) < len(pending):
                deadline = anyio.current_time() + timeout
            else:
                interval = min(2 * interval, timeout / 10)

    # --- callbacks --------------------------------------------------------------------------------

    def _deliver(self, sender: NodeId, payload: object) -> None:
        network = self._network
        if not self._may_call("deliver"):
            return
        if not isinstance(payload, bytes):
            network.faults.append(f"deliver got a {type(payload).__name__} instead of bytes")
            return
        was_accepted = network.accepted.get((sender, self.node_id, hash(payload)))
        if was_accepted is None:
            network.faults.append(
                f"{self.node_id} received {payload[:30]!r} ({len(payload)} bytes) from {sender!r}, "
                "which never sent that to it. Is the sender or receiver wrong, or was a payload "
                "cut, joined or mixed with another?"
            )
        elif not was_accepted:
            network.faults.append("a payload arrived although send had returned False")
        else:
            self.received[sender, payload] += 1
            self.on_payload(sender, payload)

    def _peers_changed(self, peers: object) -> None:
        network = self._network
        if not self._may_call("peers_changed"):
            return
        others = {endpoint.node_id for endpoint in network.endpoints} - {self.node_id}
        if not isinstance(peers, frozenset):
            network.faults.append(f"peers_changed got a {type(peers).__name__}, not a frozenset")
        elif not peers <= others:
            network.faults.append(
                f"{self.node_id} reported {set(peers - others)} as peers, "
                f"but the other members are {others}"
            )
        else:
            self.peers = peers
            self.on_peers(peers)

    def _may_call(self, name: str) -> bool:
        faults = self._network.faults
        if threading.get_ident() != self._thread:
            faults.append(f"{name} was called in another thread: use call_soon_threadsafe")
        elif self._network.sending:
            faults.append(f"{name} was called from inside send: use call_soon")
        elif self._is_stopped:
            faults.append(f"{name} was called after stop")
        return not faults


def _blocks(function: Any) -> bool:
    owner = getattr(function, "__self__", None)
    if isinstance(owner, socket.socket):
        is_blocking = owner.type == socket.SOCK_STREAM and owner.gettimeout() != 0
        return is_blocking and function.__name__ in _BLOCKING_METHODS
    return function is time.sleep


class Endpoints:
    """All transports of one network. On exit they are stopped, and the first fault is raised."""

    def __init__(self, transports: Sequence[Transport], timeout: float) -> None:
        self.timeout = timeout
        self.endpoints: list[Endpoint] = []
        self.faults: list[str] = []
        """The calls that violated the interface."""
        self.sending = 0
        """How many calls of `send` are in progress."""
        self.accepted: dict[tuple[NodeId, NodeId, int], bool] = {}
        """Whether `send` has ever returned True, by sender, receiver and hash of the payload."""
        self.nonces: defaultdict[NodeId, list[str]] = defaultdict(list)
        self._unused = list(transports)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        async with AsyncExitStack() as stack:
            for transport in self._unused:
                stack.push_async_callback(shut_down, transport, transport.stop, self.timeout)
            for endpoint in reversed(self.endpoints):
                stack.push_async_callback(endpoint.stop)
        self.check()

    def check(self) -> None:
        assert not self.faults, self.faults[0]

    @contextmanager
    def suspecting(self, cause: str) -> Iterator[None]:
        """Add the likely cause to the message of any failure in this block."""
        try:
            yield
            self.check()
        except AssertionError as error:
            self.faults.insert(0, f"{error}\n{cause}")  # The exit raises the first fault.
            raise

    def add(self, node_id: NodeId = "") -> Endpoint:
        """Assign the next transport to a member, by default to a new one. Do not start it."""
        node_id = node_id or f"{len(self.endpoints) + 1:016x}"
        self.endpoints.append(Endpoint(node_id, self._unused.pop(0), self))
        return self.endpoints[-1]

    async def start(self, *node_ids: NodeId) -> list[Endpoint]:
        """Start these members, or by default all transports, and wait until they are connected."""
        endpoints = [self.add(node_id) for node_id in node_ids or [""] * len(self._unused)]
        for endpoint in endpoints:
            await endpoint.start()
        await self.connected(endpoints)
        return endpoints

    async def connected(self, endpoints: Sequence[Endpoint], cause: str = "") -> None:
        """Wait until each of these transports reports exactly the others as its peers."""
        members = frozenset(endpoint.node_id for endpoint in endpoints)

        def mistaken() -> list[Endpoint]:
            self.check()
            return [end for end in endpoints if end.peers != members - {end.node_id}]

        with anyio.move_on_after(self.timeout):
            await until(lambda: not mistaken(), "", 2 * self.timeout)
        for endpoint in mistaken():
            raise AssertionError(
                f"{endpoint.node_id} reports the peers {sorted(endpoint.peers)} instead of "
                f"{sorted(members - {endpoint.node_id})} (waited {self.timeout:g} seconds). {cause}"
            )

    async def exchange(self, endpoints: Sequence[Endpoint], cause: str = "") -> None:
        """Check that these transports are connected, and that each can reach each other one."""
        await self.connected(endpoints, cause)
        for sender, receiver in permutations(endpoints, 2):
            await sender.send_until_received(receiver, secrets.token_bytes(8))
        await self.connected(endpoints, cause)
