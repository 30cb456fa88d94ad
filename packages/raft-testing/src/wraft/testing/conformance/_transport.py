"""Conformance tests for `Transport`."""

import asyncio
import tracemalloc
from collections.abc import Sequence
from functools import partial
from itertools import permutations
from random import Random

import anyio
import anyio.lowlevel

from wraft.core import NodeId
from wraft.core.interfaces import Storage, Transport
from wraft.core.memory import MemoryStorage
from wraft.testing.conformance._calls import expect_no_workers
from wraft.testing.conformance._cluster import MEMBERS, STARTS, Cluster, observed
from wraft.testing.conformance._endpoints import Endpoint, Endpoints
from wraft.testing.conformance._sockets import (
    connections,
    cut,
    frozen,
    held_open,
    open_sockets,
    shorten_reads,
)
from wraft.testing.conformance._waiting import settle, turns, until

_MIN_PAYLOAD = 272 * 1024

_FLOOD_COUNT = 20_000
_FLOOD_BYTES = 16 * 1024
"""Together, these exceed any reasonable limit on the messages or bytes in a send buffer."""

_FILL_COUNT = 256
"""How many large payloads may be needed to fill the buffers of a transport and of the kernel."""

_HANDSHAKE_TURNS = 20
"""More event loop iterations than it takes to connect and begin a handshake on one machine."""

_REDIAL_WAIT = 1.0
"""Seconds to wait for a connection that a correct transport may also make much later."""

_RECONNECT = "A transport must keep trying to connect, and replace an old connection to a peer."


class TransportConformance:
    """The conformance suite for a `Transport`.

    For example::

        class TestMyTransport(TransportConformance):
            async def open(self, count: int) -> Sequence[Transport]:
                network = MyNetwork()
                return [MyTransport(network) for _ in range(count)]

    The suite starts and stops the transports. It sends lost payloads again, so that the network may
    lose, duplicate and reorder some. To restart a member, it starts an unused transport with the
    member's id. It never restarts the first one, so the others may rely on that one's address.
    """

    timeout: float = 30.0
    """Seconds to wait for a connection or a payload."""

    async def open(self, count: int) -> Sequence[Transport]:
        """Return `count` transports on a new network. Do not start them."""
        raise NotImplementedError(
            "define how to create your transports: "
            "async def open(self, count) -> Sequence[Transport]"
        )

    async def _network(self, count: int) -> Endpoints:
        transports = await self.open(count)
        assert len(transports) == count, f"open({count}) returned {len(transports)} transports"
        return Endpoints(transports, self.timeout)

    # --- peers ------------------------------------------------------------------------------------

    async def test_members_are_connected_as_they_start(self) -> None:
        async with await self._network(3) as network:
            pair = await network.start("", "")
            third = network.add()
            await third.start()
            await network.connected([*pair, third])

    async def test_members_can_start_in_any_order(self) -> None:
        async with await self._network(5) as network:
            endpoints = [network.add(digit * 16) for digit in "31524"]
            for endpoint in endpoints[2], endpoints[1], endpoints[0]:
                await endpoint.start()
                await settle()
            await asyncio.gather(endpoints[3].start(), endpoints[4].start())
            await network.exchange(endpoints, _RECONNECT)

    async def test_a_stopped_member_is_no_longer_a_peer(self) -> None:
        async with await self._network(4) as network:
            running = await network.start(*(digit * 16 for digit in "2314"))
            while len(running) > 1:
                stopped = running.pop()
                await stopped.stop()
                await network.exchange(running, "Report each lost peer with peers_changed.")
                assert not running[0].send(stopped.node_id, b"x"), (
                    "send to a stopped member returned True"
                )

    async def test_ids_can_have_names_and_be_prefixes_of_each_other(self) -> None:
        async with await self._network(4) as network:
            short = "db-0000000a"
            ids = short, f"{short}-0000000b", f"{short}-0000000b-0000000c", f"a{short}"
            await network.exchange(await network.start(*ids))

    async def test_unusual_ids_work_or_are_rejected(self) -> None:
        async with await self._network(3) as network:
            endpoints = [network.add(name) for name in ("Db:1.a_b", "a b|c,d", "\u00e9*[1]#")]
            for endpoint in endpoints:
                try:
                    await endpoint.start()
                except ValueError, OSError:
                    return
            await network.exchange(endpoints, "Escape ids, or raise ValueError from start.")

    # --- reconnection -----------------------------------------------------------------------------

    async def test_a_restarted_member_is_connected_again(self) -> None:
        """Either side may be the one that dials, and may not have noticed the stop yet."""
        restarts = 8
        async with await self._network(3 + restarts) as network:
            running = await network.start(*MEMBERS)
            for number in range(restarts):
                stopped = running.pop(1)
                await stopped.stop()
                if number % 4 < 2:
                    await network.connected(running)
                running.append(network.add(stopped.node_id))
                await running[-1].start()
                await network.exchange(running, _RECONNECT)
            await settle()
            await network.exchange(running, _RECONNECT)

    async def test_members_can_be_idle_or_absent_for_seconds(self) -> None:
        async with await self._network(4) as network:
            *running, absent = await network.start(*(digit * 16 for digit in "132"))
            await absent.stop()
            await anyio.sleep(self.timeout / 5)
            await network.exchange(running, "Does an idle connection or a registration expire?")
            running.append(network.add(absent.node_id))
            await running[-1].start()
            await network.exchange(running, _RECONNECT)

    async def test_a_lost_connection_is_replaced(self) -> None:
        """This cuts all connections that the transports have opened, including any to a broker."""
        async with await self._network(3) as network:
            unrelated = open_sockets()
            endpoints = await network.start()
            for _ in range(2):
                _send_to_all(endpoints, bytes(_MIN_PAYLOAD))
                for connection in connections(open_sockets() - unrelated):
                    cut(connection)
                for _ in range(10):
                    _send_to_all(endpoints, b"on a broken connection")
                    await anyio.lowlevel.checkpoint()
                await settle()
                await network.exchange(endpoints, f"The connections were cut. {_RECONNECT}")

    async def test_closing_an_old_connection_does_not_affect_its_replacement(self) -> None:
        """A member that is not the one to dial may reconnect only after the old one has closed."""
        async with await self._network(5) as network:
            unrelated = open_sockets()
            survivor, *others = await network.start(*(digit * 16 for digit in "213"))
            with network.suspecting(
                "Members restarted while their old connections were open. When a connection "
                "ends, remove the peer only if no newer connection has replaced it."
            ):
                with held_open(connections(open_sockets() - unrelated)):
                    for stopped in others:
                        await stopped.stop()
                    successors = [network.add(stopped.node_id) for stopped in others]
                    for successor in successors:
                        await successor.start()
                    with anyio.move_on_after(_REDIAL_WAIT):
                        await until(
                            lambda: all(survivor.node_id in end.peers for end in successors),
                            "",
                            2 * _REDIAL_WAIT,
                        )
                    await settle()
                await settle()
                await network.exchange([survivor, *successors])

    async def test_a_partly_received_payload_is_discarded(self) -> None:
        """A sender with a full buffer is cut off, and later restarted."""
        async with await self._network(3) as network:
            unrelated = open_sockets()
            receiver, sender = await network.start("", "")
            rng = Random(2014)
            with network.suspecting(
                "A connection ended in the middle of a payload. Discard what was partly sent or "
                "received: such a buffer belongs to the connection, not to the peer."
            ):
                for is_restart in False, True:
                    established = connections(open_sockets() - unrelated)
                    _fill(sender, receiver, rng.randbytes(_MIN_PAYLOAD - 1))
                    await anyio.lowlevel.checkpoint()
                    if is_restart:
                        await sender.stop()
                        await network.connected([receiver])
                        sender = network.add(sender.node_id)
                        await sender.start()
                    else:
                        for connection in established:
                            cut(connection)
                        await settle()
                    await network.connected([receiver, sender], _RECONNECT)
                    await sender.send_until_received(receiver, rng.randbytes(_MIN_PAYLOAD))

    # --- a frozen peer ----------------------------------------------------------------------------

    async def test_a_frozen_peer_does_not_block_sends_to_others(self) -> None:
        async with await self._network(3) as network:
            unrelated = open_sockets()
            sender, healthy, suspended = await network.start()
            await network.exchange([sender, healthy, suspended])
            rng = Random(2014)
            sockets = open_sockets() - unrelated
            with (
                frozen(suspended.transport, sockets),
                network.suspecting(
                    f"{suspended.node_id} had stopped reading, which must not hinder the others. "
                    "Give each peer its own send buffer, with its own limit."
                ),
            ):
                payload = rng.randbytes(_MIN_PAYLOAD)
                for _ in range(10 if sockets else 0):  # The kernel's buffers grow for a while.
                    await anyio.sleep(0.02)
                    if not _fill(sender, suspended, payload):
                        break
                await sender.send_until_received(healthy, rng.randbytes(_MIN_PAYLOAD))
                await healthy.send_until_received(sender, b"reply")

    async def test_a_frozen_peer_does_not_keep_others_from_connecting(self) -> None:
        """Its id is the median, so that in any order it is dialled before some healthy member."""
        async with await self._network(5) as network:
            unrelated = open_sockets()
            first, suspended = await network.start("1" * 16, "3" * 16)
            healthy = [first, *(network.add(digit * 16) for digit in "245")]
            pairs = list(permutations(healthy, 2))
            with (
                frozen(suspended.transport, open_sockets() - unrelated),
                network.suspecting(
                    f"{suspended.node_id} had stopped answering, which must not hinder the others. "
                    "Dial peers concurrently, and give each handshake a timeout."
                ),
            ):
                for endpoint in healthy[1:]:
                    await endpoint.start()
                await until(
                    lambda: all(peer.node_id in endpoint.peers for endpoint, peer in pairs),
                    "healthy members did not connect to each other",
                    self.timeout,
                )
                for sender, receiver in pairs:
                    await sender.send_until_received(receiver, b"healthy")

    # --- payloads ---------------------------------------------------------------------------------

    async def test_payloads_arrive_with_their_sender(self) -> None:
        async with await self._network(3) as network:
            await network.exchange(await network.start())
            await settle()

    async def test_max_payload_is_enough_for_a_member(self) -> None:
        async with await self._network(1) as network:
            limit = network.add().transport.max_payload
            assert limit >= _MIN_PAYLOAD, f"max_payload is {limit}, but must be {_MIN_PAYLOAD}"

    async def test_payloads_can_have_any_bytes_and_sizes(self) -> None:
        async with await self._network(2) as network:
            first, second = await network.start()
            limit = first.transport.max_payload
            rng = Random(2014)
            sizes = {2**power + extra for power in (0, 7, 8, 14, 16) for extra in (-1, 0, 1)}
            sizes |= {1199, 210_000, 240_000, 256_000, 260_000, 2**18}  # multiples of chunk sizes
            sizes |= {limit // 2, limit - 1, limit}
            payloads = [bytes(range(256)), b"\0", b"\xff", b" \r\n", b'{"json": 1}', b"a:b|c d"]
            payloads += [rng.randbytes(size) for size in sorted(sizes) if size <= limit]
            for payload in payloads:
                await first.send_until_received(second, payload)
            await second.send_until_received(first, payloads[-1])

    async def test_equal_payloads_all_arrive(self) -> None:
        """A member repeats its heartbeats and requests verbatim."""
        async with await self._network(2) as network:
            sender, receiver = await network.start()
            for _ in range(10):
                await sender.send_until_received(receiver, b"the same")

    async def test_many_payloads_can_be_sent_concurrently(self) -> None:
        """`send` returns False for payloads that do not currently fit."""
        async with await self._network(2) as network:
            sender, receiver = await network.start()
            payloads = [b"number %d " % number * (1 + number % 40) for number in range(1100)]
            await sender.send_until_received(receiver, *payloads)

    async def test_large_payloads_of_several_senders_do_not_mix(self) -> None:
        async with await self._network(3) as network:
            rng = Random(2014)
            sizes = [_MIN_PAYLOAD, 10, 200_000, 70_000, 10, _MIN_PAYLOAD]
            transfers = [
                sender.send_until_received(receiver, *map(rng.randbytes, sizes))
                for sender, receiver in permutations(await network.start(), 2)
            ]
            for error in await asyncio.gather(*transfers, return_exceptions=True):
                if error is not None:
                    raise error

    async def test_a_stream_can_arrive_in_small_pieces(self) -> None:
        async with await self._network(2) as network:
            unrelated = open_sockets()
            first, second = await network.start()
            await network.exchange([first, second])
            for connection in connections(open_sockets() - unrelated):
                shorten_reads(connection)
            payloads = [b"piece" * count for count in range(1, 12)]
            await first.send_until_received(second, *payloads)
            await second.send_until_received(first, *payloads)

    async def test_a_payload_over_max_payload_raises_value_error(self) -> None:
        async with await self._network(2) as network:
            sender, receiver = await network.start()
            limit = sender.transport.max_payload
            for size in (limit + 1, 2 * limit):
                assert _raises_value_error(sender, receiver, size), (
                    f"send of {size} bytes raised no ValueError, and max_payload is {limit}"
                )
            await sender.send_until_received(receiver, b"small")

    # --- send -------------------------------------------------------------------------------------

    async def test_send_to_an_unknown_member_returns_false(self) -> None:
        async with await self._network(2) as network:
            first, second = await network.start()
            for _ in range(10):
                assert not first.send("f" * 16, b"x"), "send to an unknown member returned True"
            await first.send_until_received(second, b"x")

    async def test_send_to_a_dying_member_neither_raises_nor_blocks(self) -> None:
        async with await self._network(3) as network:
            first, second, third = await network.start()
            await network.exchange([first, second, third])
            stopping = asyncio.ensure_future(second.stop())
            for number in range(100):
                for sender in first, third:
                    sender.send(second.node_id, b"x" * (1 if number % 10 else 70_000))
                await anyio.sleep(0 if number < 80 else 0.002)
            await stopping
            await network.exchange([first, third])

    async def test_send_to_a_member_that_does_not_read_neither_blocks_nor_piles_up(self) -> None:
        """The receiver cannot read, because the test does not yield to the event loop."""
        async with await self._network(2) as network:
            unrelated = open_sockets()
            sender, receiver = await network.start()
            await network.exchange([sender, receiver])
            if open_sockets() - unrelated:
                assert _flood(sender, receiver) < 0.75 * _FLOOD_COUNT * _FLOOD_BYTES, (
                    "the send buffer has no limit, so a slow peer would exhaust the memory: "
                    "return False if it is full"
                )
            for number in range(20):
                sender.send(receiver.node_id, bytes([number]) * _MIN_PAYLOAD)
            await network.exchange([sender, receiver], "Does it recover from a full buffer?")

    async def test_the_send_buffer_is_reused(self) -> None:
        async with await self._network(2) as network:
            sender, receiver = await network.start()
            payload = Random(2014).randbytes(_MIN_PAYLOAD)
            for _ in range(64):
                await sender.send_until_received(receiver, payload)

    async def test_a_callback_can_send(self) -> None:
        async with await self._network(2) as network:
            first, second = network.add(), network.add()
            for endpoint in first, second:
                endpoint.on_peers = partial(_greet, endpoint)
                await endpoint.start()
            second.on_payload = second.send
            await network.connected([first, second])
            with anyio.move_on_after(self.timeout):
                while not first.received[second.node_id, b"echo"]:
                    await first.send_until_received(second, b"echo")
                    await settle()
            assert first.received[second.node_id, b"echo"], "a reply from inside deliver was lost"

    # --- stop -------------------------------------------------------------------------------------

    async def test_no_callback_is_called_after_stop(self) -> None:
        async with await self._network(3) as network:
            first, second, third = endpoints = await network.start()
            for stopping in second, third:
                for number in range(50):
                    _send_to_all(endpoints, b"before %d" % number)
                for _ in range(3 if stopping is third else 0):
                    await anyio.lowlevel.checkpoint()
                await stopping.stop()
                first.send(stopping.node_id, b"after")
            await network.connected([first])
            await settle()

    async def test_no_callback_is_called_after_a_stop_during_a_handshake(self) -> None:
        """Members stop in each event loop iteration after a peer's start, and after their own."""
        async with await self._network(2 + 3 * _HANDSHAKE_TURNS) as network:
            low, high = "1" * 16, "2" * 16  # The order of the ids often decides who dials.
            _, resident = await network.start("3" * 16, low)
            with network.suspecting(
                "Members were stopped while they were connecting. Does stop also end the "
                "connections, dialled or accepted, whose handshake is not complete?"
            ):
                for delay in range(_HANDSHAKE_TURNS):
                    for node_id in high, low:
                        newcomer = network.add(node_id)
                        await _start_and_stop(newcomer, resident, delay)
                        resident = newcomer
                    newcomer = network.add(high)
                    await _start_and_stop(newcomer, newcomer, delay)
                    network.check()
                await settle()

    async def test_stop_can_be_repeated(self) -> None:
        async with await self._network(3) as network:
            first, second = await network.start("", "")
            await second.stop()
            await second.stop()
            await network.connected([first])
            successor = network.add(second.node_id)
            await successor.start()
            await second.stop()
            await network.exchange([first, successor], "Does a repeated stop affect a successor?")

    async def test_a_transport_can_be_stopped_without_a_start(self) -> None:
        async with await self._network(1) as network:
            await network.add().stop()

    async def test_a_stopped_transport_sends_nothing(self) -> None:
        async with await self._network(2) as network:
            first, second = await network.start()
            await first.stop()
            assert not first.send(second.node_id, b"x"), "send returned True after stop"
            await settle()

    async def test_stop_ends_all_tasks_and_threads(self) -> None:
        """One transport stops while it is still connecting, the others with full buffers."""
        async with await self._network(3) as network:
            pair = await network.start("", "")
            connecting = network.add()
            await connecting.start()
            await turns()
            await connecting.stop()
            await network.exchange(pair)
            for _ in range(8):
                _send_to_all(pair, bytes(_MIN_PAYLOAD))
            for endpoint in pair:
                await endpoint.stop()
            for endpoint in network.endpoints:
                await expect_no_workers(endpoint.transport, self.timeout)

    # --- a cluster --------------------------------------------------------------------------------

    async def test_a_cluster_replicates_through_snapshots_and_restarts(self) -> None:
        storages = {member: MemoryStorage() for member in MEMBERS}
        async with await self._network(STARTS) as network:

            async def parts(member: NodeId) -> tuple[Storage, Transport]:
                endpoint = network.add(member)
                return storages[member], observed(
                    endpoint.transport,
                    start=endpoint.start_for_node,
                    send=endpoint.send,
                    stop=endpoint.stop,
                )

            async with Cluster(parts, self.timeout, writers=25) as cluster:
                await cluster.exercise()


def _send_to_all(endpoints: Sequence[Endpoint], payload: bytes) -> None:
    for sender, receiver in permutations(endpoints, 2):
        sender.send(receiver.node_id, payload)


def _greet(endpoint: Endpoint, peers: frozenset[NodeId]) -> None:
    for peer in peers:
        endpoint.send(peer, b"hello")


async def _start_and_stop(starting: Endpoint, stopping: Endpoint, delay: int) -> None:
    """Start one member, and stop one `delay` event loop iterations later."""
    await starting.start()
    for _ in range(delay):
        await anyio.lowlevel.checkpoint()
    await stopping.stop()
    await turns()


def _fill(sender: Endpoint, receiver: Endpoint, payload: bytes) -> bool:
    """Repeat a payload until the send buffer is full, and return whether it became full."""
    return not all(sender.send(receiver.node_id, payload) for _ in range(_FILL_COUNT))


def _flood(sender: Endpoint, receiver: Endpoint) -> int:
    """Send until `send` returns False, and return by how many bytes the memory has grown."""
    noise = Random(2014).randbytes(_FLOOD_BYTES)
    was_tracing = tracemalloc.is_tracing()
    tracemalloc.start()
    try:
        before, _ = tracemalloc.get_traced_memory()
        for number in range(_FLOOD_COUNT):
            if not sender.send(receiver.node_id, b"%d" % number + noise):
                break
        return tracemalloc.get_traced_memory()[0] - before
    finally:
        if not was_tracing:
            tracemalloc.stop()


def _raises_value_error(sender: Endpoint, receiver: Endpoint, size: int) -> bool:
    try:
        sender.transport.send(receiver.node_id, b"m" * size)
    except ValueError:
        return True
    return False
