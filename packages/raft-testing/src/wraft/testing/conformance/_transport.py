"""Conformance tests for ``Transport``."""

import threading
from collections.abc import Sequence
from random import Random
from typing import Self

import anyio

from wraft.core import NodeId
from wraft.core.interfaces import Transport
from wraft.testing.conformance._waiting import turns, until


class TransportConformance:
    """The conformance suite for a ``Transport``.

    For example::

        class TestMyTransport(TransportConformance):
            async def open(self, count: int) -> Sequence[Transport]:
                network = MyNetwork()
                return [MyTransport(network) for _ in range(count)]

    The suite starts and stops the transports. It sends lost payloads again, so that the network may
    lose, duplicate and reorder some.
    """

    timeout: float = 30.0
    """Seconds to wait for a connection or a payload."""

    async def open(self, count: int) -> Sequence[Transport]:
        """Return ``count`` transports on a new network. Do not start them."""
        raise NotImplementedError(
            "define how to create your transports: "
            "async def open(self, count) -> Sequence[Transport]"
        )

    async def _network(self, count: int, *, echo: bool = False) -> "Endpoints":
        transports = await self.open(count)
        assert len(transports) == count, f"open({count}) returned {len(transports)} transports"
        return Endpoints(transports, self.timeout, echo=echo)

    # --- peers ------------------------------------------------------------------------------------

    async def test_members_are_connected_as_they_start(self) -> None:
        async with await self._network(3) as network:
            first, second, third = network.endpoints
            await first.start()
            await second.start()
            await network.connected([first, second])
            await third.start()
            await network.connected([first, second, third])

    async def test_a_stopped_member_is_no_longer_a_peer(self) -> None:
        async with await self._network(3) as network:
            first, second, third = await network.start()
            await third.transport.stop()
            await network.connected([first, second])
            assert first.send(third.node_id, b"x") is False, (
                "send to a stopped member returned True"
            )
            await first.send_until_received(second, b"x")

    # --- payloads ---------------------------------------------------------------------------------

    async def test_payloads_arrive_with_their_sender(self) -> None:
        async with await self._network(3) as network:
            endpoints = await network.start()
            for sender in endpoints:
                for receiver in endpoints:
                    if sender is not receiver:
                        text = f"from {sender.node_id} to {receiver.node_id}"
                        await sender.send_until_received(receiver, text.encode())
            await turns()
            for receiver in endpoints:
                for reported, payload in receiver.received:
                    assert payload.decode() == f"from {reported} to {receiver.node_id}", (
                        f"{receiver.node_id} received {payload!r}, with {reported} as its sender"
                    )

    async def test_payloads_can_have_any_bytes_and_sizes(self) -> None:
        async with await self._network(2) as network:
            sender, receiver = await network.start()
            limit = sender.transport.max_payload
            rng = Random(2014)
            sizes = {0, 1, 2, 255, 256, 1199, 16_384, 65_536, limit // 2, limit - 1, limit}
            payloads = {rng.randbytes(size) for size in sorted(sizes) if size <= limit}
            payloads |= {bytes(range(256)), b"\0", b"\xff", b"\r\n", b'{"json": 1}'}
            for payload in sorted(payloads, key=len):
                await sender.send_until_received(receiver, payload)
            assert {payload for _, payload in receiver.received} == payloads, (
                "a payload arrived that was never sent"
            )

    async def test_many_payloads_can_be_sent_concurrently(self) -> None:
        """``send`` returns False for payloads that do not currently fit."""
        async with await self._network(2) as network:
            sender, receiver = await network.start()
            payloads = [f"number {n} ".encode() * (1 + n % 40) for n in range(200)]
            for payload in payloads:
                sender.send(receiver.node_id, payload)
            for payload in payloads:
                await sender.send_until_received(receiver, payload)
            assert {payload for _, payload in receiver.received} == set(payloads), (
                "a payload arrived that was never sent"
            )

    async def test_a_payload_over_max_payload_raises_value_error(self) -> None:
        async with await self._network(2) as network:
            sender, receiver = await network.start()
            limit = sender.transport.max_payload
            for size in (limit + 1, 2 * limit):
                assert _raises_value_error(sender, receiver, size), (
                    f"send of {size} bytes raised no ValueError, and max_payload is {limit}"
                )
            await sender.send_until_received(receiver, b"small")
            assert {payload for _, payload in receiver.received} == {b"small"}, (
                "a part of a refused payload arrived"
            )

    # --- send -------------------------------------------------------------------------------------

    async def test_send_to_an_unknown_member_returns_false(self) -> None:
        async with await self._network(2) as network:
            first, second = await network.start()
            assert first.send("ffffffffffffffff", b"x") is False
            await first.send_until_received(second, b"x")

    async def test_no_callback_is_called_from_inside_send(self) -> None:
        """A member calls ``send`` in the middle of a step."""
        async with await self._network(2) as network:
            first, second = await network.start()
            for payload in (b"a", b"b" * 1000, b"c" * first.transport.max_payload):
                await first.send_until_received(second, payload)
                await second.send_until_received(first, payload)
            assert not first.faults + second.faults, (first.faults + second.faults)[0]

    async def test_a_callback_can_send(self) -> None:
        async with await self._network(2, echo=True) as network:
            first, second = await network.start()
            for number in range(20):
                reply = (second.node_id, b"%d" % number)

                def replied(reply: tuple[str, bytes] = reply) -> bool:
                    if reply not in first.received:
                        first.send(second.node_id, reply[1])
                    return reply in first.received

                await until(replied, "a reply from inside deliver did not arrive", self.timeout)
            assert not first.faults + second.faults, (first.faults + second.faults)[0]

    # --- stop -------------------------------------------------------------------------------------

    async def test_no_callback_is_called_after_stop(self) -> None:
        async with await self._network(3) as network:
            first, second, third = await network.start()
            for number in range(50):
                first.send(second.node_id, b"before %d" % number)
            await second.transport.stop()
            calls = second.calls
            for number in range(50):
                first.send(second.node_id, b"after %d" % number)
            await third.transport.stop()
            await until(lambda: not first.peers, "a stopped member is still a peer", self.timeout)
            await turns()
            assert second.calls == calls, "a callback was called after stop"

    async def test_stop_can_be_repeated(self) -> None:
        async with await self._network(2) as network:
            first, second = await network.start()
            await second.transport.stop()
            await second.transport.stop()
            await until(lambda: not first.peers, "a stopped member is still a peer", self.timeout)

    async def test_a_transport_can_be_stopped_without_a_start(self) -> None:
        async with await self._network(1) as network:
            await network.endpoints[0].transport.stop()

    async def test_a_stopped_transport_sends_nothing(self) -> None:
        async with await self._network(2) as network:
            first, second = await network.start()
            await first.transport.stop()
            assert first.send(second.node_id, b"x") is False, "send returned True after stop"
            await turns()
            assert (first.node_id, b"x") not in second.received, "a payload arrived"


_FIRST_RETRY = 0.02
"""Seconds before a payload is resent. The interval doubles with each retry."""


class Endpoint:
    """Wraps a transport under test and records its callbacks.

    :param echo: send each payload back from inside ``deliver``
    """

    def __init__(
        self, node_id: NodeId, transport: Transport, network: "Endpoints", *, echo: bool
    ) -> None:
        self.node_id = node_id
        self.transport = transport
        self.peers: frozenset[NodeId] = frozenset()
        self.received: list[tuple[NodeId, bytes]] = []
        """The sender and the payload of all messages."""
        self.calls = 0
        """The number of callbacks received."""
        self.faults: list[str] = []
        """The calls that violated the interface."""
        self._echo = echo
        self._network = network
        self._thread = 0

    async def start(self) -> None:
        self._thread = threading.get_ident()
        await self.transport.start(self.node_id, self._deliver, self._peers_changed)

    def send(self, peer: NodeId, payload: bytes) -> bool:
        """Send a payload once.

        :raises AssertionError: ``send`` raised an exception, or did not return a bool
        """
        self._network.sending.append(self.node_id)
        try:
            sent = self.transport.send(peer, payload)
        except Exception as error:
            raise AssertionError(f"send of {len(payload)} bytes raised {error!r}") from error
        finally:
            self._network.sending.pop()
        assert isinstance(sent, bool), f"send returned {sent!r} instead of True or False"
        return sent

    async def send_until_received(self, receiver: "Endpoint", payload: bytes) -> None:
        """Send a payload until it arrives, since the network may lose some."""
        message = (self.node_id, payload)
        interval = _FIRST_RETRY
        timeout = self._network.timeout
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
        if self._network.sending:
            self.faults.append(f"{name} was called from inside send")
        if threading.get_ident() != self._thread:
            self.faults.append(f"{name} was called in another thread than the event loop's")


class Endpoints:
    """All transports of one network, which are stopped on exit.

    :param echo: all but the first send each payload back
    """

    def __init__(self, transports: Sequence[Transport], timeout: float, *, echo: bool) -> None:
        self.endpoints = [
            Endpoint(f"{number:016x}", transport, self, echo=echo and number > 1)
            for number, transport in enumerate(transports, 1)
        ]
        self.timeout = timeout
        self.sending: list[NodeId] = []
        """The members that are currently inside ``send``."""

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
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
                self.timeout,
            )


def _raises_value_error(sender: Endpoint, receiver: Endpoint, size: int) -> bool:
    try:
        sender.transport.send(receiver.node_id, b"m" * size)
    except ValueError:
        return True
    return False
