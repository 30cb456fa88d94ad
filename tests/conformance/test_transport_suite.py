"""The transport suite accepts a bad network, and rejects a transport that breaks a guarantee."""

import asyncio
import threading
from collections.abc import Callable, Sequence

import pytest

from tests.conformance.outcomes import failure, failures, names
from wraft.core.interfaces import Transport
from wraft.core.memory import MemoryNetwork, MemoryTransport
from wraft.testing.conformance import TransportConformance

Deliver = Callable[[str, bytes], None]
PeersChanged = Callable[[frozenset[str]], None]


class Wrapper(MemoryTransport):
    """Correct: passes everything on. Subclasses override ``on_payload`` and ``on_peers``."""

    own = ""
    pass_payload: Deliver
    pass_peers: PeersChanged

    async def start(self, node_id: str, deliver: Deliver, peers_changed: PeersChanged) -> None:
        self.own, self.pass_payload, self.pass_peers = node_id, deliver, peers_changed
        await super().start(node_id, self.on_payload, self.on_peers)

    def on_payload(self, sender: str, payload: bytes) -> None:
        self.pass_payload(sender, payload)

    def on_peers(self, peers: frozenset[str]) -> None:
        self.pass_peers(peers)


class Unreliable(Wrapper):
    """Correct: loses every third payload, duplicates every fourth, and delays every fifth."""

    sent = 0

    def send(self, peer: str, payload: bytes) -> bool:
        self.sent += 1
        if len(payload) <= self.max_payload and not (self.sent % 5 and self.sent % 3):
            if not self.sent % 5:
                asyncio.get_running_loop().call_soon(super().send, peer, payload)
            return peer in self._network.peers(self.own)
        if not self.sent % 4:
            super().send(peer, payload)
        return super().send(peer, payload)


class Busy(Wrapper):
    """Correct: accepts one payload at a time."""

    free = True

    def send(self, peer: str, payload: bytes) -> bool:
        if len(payload) <= self.max_payload and not self.free:
            return False
        self.free = False
        asyncio.get_running_loop().call_soon(setattr, self, "free", True)
        return super().send(peer, payload)


# --- peers ----------------------------------------------------------------------------------------


class ReportsItself(Wrapper):
    def on_peers(self, peers: frozenset[str]) -> None:
        self.pass_peers(peers | {self.own})


class KeepsStoppedPeers(Wrapper):
    known: frozenset[str] = frozenset()

    def on_peers(self, peers: frozenset[str]) -> None:
        self.known |= peers
        self.pass_peers(self.known)


# --- payloads -------------------------------------------------------------------------------------


class ReportsWrongSender(Wrapper):
    def on_payload(self, sender: str, payload: bytes) -> None:
        self.pass_payload(min(self._network.peers(self.own)), payload)


class SendsToAll(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        sent = [super(SendsToAll, self).send(to, payload) for to in sorted(self._peers)]
        return any(sent)


class Truncates(Wrapper):
    def on_payload(self, sender: str, payload: bytes) -> None:
        self.pass_payload(sender, payload[: self.max_payload - 1])


class SendsText(Wrapper):
    def on_payload(self, sender: str, payload: bytes) -> None:
        self.pass_payload(sender, payload.decode("utf-8", "replace").encode())


class JoinsPayloads(Wrapper):
    """Delivers all payloads of one turn of the event loop as one."""

    def __init__(self, network: MemoryNetwork, max_payload: int) -> None:
        super().__init__(network, max_payload)
        self.parts: list[bytes] = []

    def on_payload(self, sender: str, payload: bytes) -> None:
        self.parts.append(payload)
        asyncio.get_running_loop().call_soon(self.flush, sender)

    def flush(self, sender: str) -> None:
        if self.parts:
            joined = b"".join(self.parts)
            self.parts.clear()
            self.pass_payload(sender, joined)


class HasNoLimit(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        return super().send(peer, payload[: self.max_payload])


# --- send -----------------------------------------------------------------------------------------


class AlwaysReturnsTrue(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        super().send(peer, payload)
        return True


class RaisesForUnknownMember(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        if peer not in self._network.peers(self.own):
            raise ConnectionError("unknown")
        return super().send(peer, payload)


class DeliversInsideSend(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        if len(payload) > self.max_payload:
            raise ValueError("too large")
        receiver = self._network._transports.get(peer)
        if receiver is not None:
            receiver.deliver(self.own, payload)
        return receiver is not None


class DeliversInThread(Wrapper):
    def on_payload(self, sender: str, payload: bytes) -> None:
        thread = threading.Thread(target=self.pass_payload, args=(sender, payload))
        thread.start()
        thread.join()


class RefusesInsideDeliver(Wrapper):
    delivering = False

    def on_payload(self, sender: str, payload: bytes) -> None:
        self.delivering = True
        self.pass_payload(sender, payload)
        self.delivering = False

    def send(self, peer: str, payload: bytes) -> bool:
        return not self.delivering and super().send(peer, payload)


# --- stop -----------------------------------------------------------------------------------------


class CallsBackAfterStop(Wrapper):
    async def stop(self) -> None:
        if self.own:
            asyncio.get_running_loop().call_soon(self.pass_peers, frozenset())
        await super().stop()


class StopsOnce(Wrapper):
    async def stop(self) -> None:
        if self.own and self._node_id is None:
            raise RuntimeError("stopped twice")
        await super().stop()


class StopsOnlyAfterStart(Wrapper):
    async def stop(self) -> None:
        if not self.own:
            raise RuntimeError("stopped before start")
        await super().stop()


class SendsAfterStop(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        return super().send(peer, payload) or self._network._send(self.own, peer, payload)


BROKEN: dict[str, tuple[type[MemoryTransport], ...]] = {
    "members_are_connected_as_they_start": (ReportsItself,),
    "a_stopped_member_is_no_longer_a_peer": (KeepsStoppedPeers, AlwaysReturnsTrue),
    "payloads_arrive_with_their_sender": (ReportsWrongSender, SendsToAll),
    "payloads_can_have_any_bytes_and_sizes": (Truncates, SendsText),
    "many_payloads_can_be_sent_concurrently": (JoinsPayloads,),
    "a_payload_over_max_payload_raises_value_error": (HasNoLimit,),
    "send_to_an_unknown_member_returns_false": (AlwaysReturnsTrue, RaisesForUnknownMember),
    "no_callback_is_called_from_inside_send": (DeliversInsideSend, DeliversInThread),
    "a_callback_can_send": (RefusesInsideDeliver,),
    "no_callback_is_called_after_stop": (CallsBackAfterStop,),
    "stop_can_be_repeated": (StopsOnce,),
    "a_transport_can_be_stopped_without_a_start": (StopsOnlyAfterStart,),
    "a_stopped_transport_sends_nothing": (SendsAfterStop,),
}


def suite_of(
    transport: type[MemoryTransport], *, seconds: float = 30.0
) -> type[TransportConformance]:
    class Suite(TransportConformance):
        timeout = seconds

        async def open(self, count: int) -> Sequence[Transport]:
            network = MemoryNetwork()
            return [transport(network, 40_000) for _ in range(count)]

    return Suite


@pytest.mark.parametrize(
    "test, transport",
    [
        pytest.param(test, one, marks=[pytest.mark.real_clock] if one is DeliversInThread else [])
        for test, transports in BROKEN.items()
        for one in transports
    ],
)
async def test_a_broken_transport_fails(test: str, transport: type[MemoryTransport]) -> None:
    assert await failure(suite_of(transport, seconds=0.3), test) is not None


@pytest.mark.parametrize("transport", [Wrapper, Unreliable, Busy])
async def test_a_correct_transport_passes(transport: type[MemoryTransport]) -> None:
    assert await failures(suite_of(transport)) == {}


def test_every_test_of_the_suite_can_fail() -> None:
    assert BROKEN.keys() == names(TransportConformance)


async def test_the_missing_hook_is_named() -> None:
    with pytest.raises(NotImplementedError, match="async def open"):
        await TransportConformance().open(2)
