"""Transports that break one guarantee each, and correct ones on a bad network."""

import asyncio
import socket
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from random import Random

from examples.own_transport.socket_transport import SocketTransport
from wraft.core.memory import MemoryNetwork, MemoryTransport

Deliver = Callable[[str, bytes], None]
PeersChanged = Callable[[frozenset[str]], None]


class Wrapper(MemoryTransport):
    """Correct: passes everything on. Subclasses override `on_payload` and `on_peers`."""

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
    """Correct: loses a fifth of the payloads, and duplicates, delays and reorders the others."""

    def __init__(self, network: MemoryNetwork, max_payload: int) -> None:
        super().__init__(network, max_payload)
        self.rng = Random(0)

    def send(self, peer: str, payload: bytes) -> bool:
        if len(payload) > self.max_payload or peer not in self._network.peers(self.own):
            return super().send(peer, payload)
        for _ in range(self.rng.choice([0, 1, 1, 1, 2])):
            delay = self.rng.uniform(0, 0.02)
            asyncio.get_running_loop().call_later(delay, super().send, peer, payload)
        return True


class Busy(Wrapper):
    """Correct: accepts four payloads at a time for each peer."""

    def __init__(self, network: MemoryNetwork, max_payload: int) -> None:
        super().__init__(network, max_payload)
        self.buffer: list[str] = []

    def send(self, peer: str, payload: bytes) -> bool:
        if len(payload) <= self.max_payload and self.buffer.count(peer) >= 4:
            return False
        self.buffer.append(peer)
        asyncio.get_running_loop().call_soon(self.buffer.remove, peer)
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


class ReportsMutableSet(Wrapper):
    def on_peers(self, peers: frozenset[str]) -> None:
        self.pass_peers(set(peers))  # type: ignore[arg-type]


class ReportsNoEmptySet(Wrapper):
    def on_peers(self, peers: frozenset[str]) -> None:
        if peers:
            self.pass_peers(peers)


class FindsOnlyEarlierMembers(Wrapper):
    """Dials the members with lower ids, but only those that are running when it starts."""

    async def start(self, node_id: str, deliver: Deliver, peers_changed: PeersChanged) -> None:
        self.earlier = set(self._network._transports)
        await super().start(node_id, deliver, peers_changed)

    def on_peers(self, peers: frozenset[str]) -> None:
        self.pass_peers(
            frozenset(peer for peer in peers if peer > self.own or peer in self.earlier)
        )


class MatchesIdsByPrefix(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        for other in sorted(self._peers - {peer}):
            if other.startswith(peer):
                super().send(other, payload)
        return super().send(peer, payload)


class SplitsIdsAtColon(Wrapper):
    def on_payload(self, sender: str, payload: bytes) -> None:
        self.pass_payload(sender.partition(":")[0], payload)


# --- reconnection ---------------------------------------------------------------------------------


class NeverReconnects(Wrapper):
    lost: frozenset[str] = frozenset()
    connected: frozenset[str] = frozenset()

    def on_peers(self, peers: frozenset[str]) -> None:
        self.lost |= self.connected - peers
        self.connected = peers - self.lost
        self.pass_peers(self.connected)


class KeepsDeadConnection(Wrapper):
    """Reports a restarted member, but keeps sending to its earlier start."""

    def __init__(self, network: MemoryNetwork, max_payload: int) -> None:
        super().__init__(network, max_payload)
        self.connections: dict[str, MemoryTransport | None] = {}

    def send(self, peer: str, payload: bytes) -> bool:
        current = self._network._transports.get(peer)
        is_dead = self.connections.setdefault(peer, current) is not current
        return is_dead or super().send(peer, payload)


class ExpiresWhenIdle(Wrapper):
    async def start(self, node_id: str, deliver: Deliver, peers_changed: PeersChanged) -> None:
        await super().start(node_id, deliver, peers_changed)
        self.last_use = time.monotonic()

    def on_payload(self, sender: str, payload: bytes) -> None:
        if time.monotonic() < self.last_use + 5:
            self.last_use = time.monotonic()
            self.pass_payload(sender, payload)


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


class DeliversBytearray(Wrapper):
    def on_payload(self, sender: str, payload: bytes) -> None:
        self.pass_payload(sender, bytearray(payload))  # type: ignore[arg-type]


class DropsEqualPayloads(Wrapper):
    previous = b""

    def on_payload(self, sender: str, payload: bytes) -> None:
        if payload != self.previous:
            self.pass_payload(sender, payload)
        self.previous = payload


class SharesReassemblyBuffer(Wrapper):
    """Receives a large payload in two halves, and keeps only one first half for all senders."""

    def on_payload(self, sender: str, payload: bytes) -> None:
        self.first_half = payload[:100_000]
        asyncio.get_running_loop().call_soon(self.complete, sender, payload[100_000:])

    def complete(self, sender: str, rest: bytes) -> None:
        self.pass_payload(sender, self.first_half + rest)


class HasSmallLimit(Wrapper):
    def __init__(self, network: MemoryNetwork, max_payload: int) -> None:
        super().__init__(network, 65_536)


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


class SleepsInSend(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        if peer not in self._network.peers(self.own):
            time.sleep(0.001)
        return super().send(peer, payload)


class WaitsForLockInSend(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        with (lock := threading.Lock()):
            lock.acquire(timeout=0.3)
        return super().send(peer, payload)


class ReturnsFalseButSends(Wrapper):
    def send(self, peer: str, payload: bytes) -> bool:
        super().send(peer, payload)
        return False


class NeverFreesBuffer(Wrapper):
    buffered = 0

    def send(self, peer: str, payload: bytes) -> bool:
        self.buffered += len(payload)
        return self.buffered < 2**23 and super().send(peer, payload)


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


class CompletesHandshakeAfterStop(Wrapper):
    """Reports a new peer after a handshake of a few turns, which `stop` does not cancel."""

    known: frozenset[str] = frozenset()

    def on_peers(self, peers: frozenset[str]) -> None:
        self.shake_hands(5 if peers - self.known else 0)
        self.known = peers

    def shake_hands(self, turns: int) -> None:
        if turns:
            asyncio.get_running_loop().call_soon(self.shake_hands, turns - 1)
        else:
            self.pass_peers(self._network.peers(self.own))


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


class LeavesTaskRunning(Wrapper):
    async def start(self, node_id: str, deliver: Deliver, peers_changed: PeersChanged) -> None:
        await super().start(node_id, deliver, peers_changed)
        self.task = asyncio.create_task(self.run())

    async def run(self) -> None:
        await asyncio.sleep(3600)


class HangsInStop(LeavesTaskRunning):
    async def run(self) -> None:
        while True:
            with suppress(asyncio.CancelledError):
                await asyncio.sleep(3600)

    async def stop(self) -> None:
        await asyncio.sleep(0)
        self.task.cancel()
        await self.task


# --- sockets --------------------------------------------------------------------------------------


class DialsOnce(SocketTransport):
    """Does not connect again to a member that it has lost."""

    def __init__(self, folder: str) -> None:
        super().__init__(folder)
        self.known: set[str] = set()

    async def _serve(
        self, peer: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        if peer in self.known:
            writer.close()
        else:
            self.known.add(peer)
            await super()._serve(peer, reader, writer)


class RemovesReplacement(SocketTransport):
    """Forgets a peer when any connection to it ends, even one that was replaced."""

    async def _serve(
        self, peer: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        await super()._serve(peer, reader, writer)
        if replacement := self._writers.pop(peer, None):
            self._peers_changed(frozenset(self._writers))
            try:
                await asyncio.shield(replacement.wait_closed())
            finally:
                replacement.transport.abort()


class KeepsPartialPayload(SocketTransport):
    """Continues an incomplete payload with the bytes of the peer's next connection."""

    def __init__(self, folder: str) -> None:
        super().__init__(folder)
        self.buffers: dict[str, bytearray] = {}

    async def _serve(
        self, peer: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        buffer = self.buffers.setdefault(peer, bytearray())

        async def read_exactly(size: int) -> bytes:
            """Keep the length in the buffer until its payload is complete."""
            start = 0 if size == 4 else 4
            while len(buffer) < start + size:
                if not (data := await reader.read(65_536)):
                    raise ConnectionResetError
                buffer.extend(data)
            data = bytes(buffer[start : start + size])
            if start:
                del buffer[: start + size]
            return data

        vars(reader)["readexactly"] = read_exactly
        await super()._serve(peer, reader, writer)


class SharesSendBuffer(SocketTransport):
    def send(self, peer: str, payload: bytes) -> bool:
        sizes = [writer.transport.get_write_buffer_size() for writer in self._writers.values()]
        return sum(sizes) <= 4 * self.max_payload and super().send(peer, payload)


class DialsInTurn(SocketTransport):
    """Waits without a timeout for each peer's answer before it dials the next one."""

    async def _connect(self) -> None:
        while True:
            for path in sorted(self._folder.iterdir()):
                if path.name < self._node_id and path.name not in self._writers:
                    with suppress(OSError):
                        await self.dial(path.name)
            await asyncio.sleep(0.05)

    async def dial(self, peer: str) -> None:
        reader, writer = await asyncio.open_unix_connection(self._folder / peer)
        writer.write(self._node_id.encode() + b"\n")
        try:
            await reader.readline()
        except BaseException:
            writer.close()
            raise
        self._tasks.append(asyncio.create_task(self._serve(peer, reader, writer)))

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"welcome\n")
        await super()._accept(reader, writer)


class ReadsLengthOnce(SocketTransport):
    """Assumes that `read(4)` returns four bytes."""

    async def _serve(
        self, peer: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        read_all = reader.readexactly
        vars(reader)["readexactly"] = lambda size: (reader.read if size == 4 else read_all)(size)
        await super()._serve(peer, reader, writer)


class BuffersWithoutLimit(SocketTransport):
    def send(self, peer: str, payload: bytes) -> bool:
        if writer := self._writers.get(peer):
            writer.write(len(payload).to_bytes(4, "big") + payload)
        return writer is not None


class UsesBlockingSocket(SocketTransport):
    def send(self, peer: str, payload: bytes) -> bool:
        near, far = socket.socketpair()
        with near, far:
            near.sendall(b"publish")
        return super().send(peer, payload)


class SpinsWhileBufferIsFull(SocketTransport):
    def send(self, peer: str, payload: bytes) -> bool:
        while not super().send(peer, payload):
            pass
        return True
