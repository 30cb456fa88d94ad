"""Every mix of volatile, lossy and durable members, as plain nodes with default settings.

The members run on the virtual clock, with the real browser storages over fake browser APIs.
"""

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from enum import Enum
from itertools import combinations_with_replacement, count, product
from random import Random

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from tests.keyvalue import KeyValue
from wraft.core import Config, Environment, Node, NodeId, Status, Storage, Transport
from wraft.core.memory import MemoryNetwork, MemoryStorage, MemoryTransport
from wraft.storage.indexeddb import IndexedDbStorage, journal_name
from wraft.storage.localstorage import LocalStorage
from wraft.transport.common import CombinedTransport

SETTLE_DELAY = 3 * Config().replacement_timeout
"""Long enough for one change to follow another."""


class Kind(Enum):
    DURABLE_PROCESS = "D"
    VOLATILE_PROCESS = "V"
    DURABLE_PAGE = "d"
    LOSSY_PAGE = "l"
    VOLATILE_PAGE = "v"

    @property
    def is_page(self) -> bool:
        return self.value.islower()

    @property
    def is_volatile(self) -> bool:
        return self.value in "Vv"


class DurableStorage(MemoryStorage):
    is_volatile = False


class RaisingTransport(MemoryTransport):
    """Raises for a peer that has stopped, as a careless transport does."""

    def send(self, peer: NodeId, payload: bytes) -> bool:
        if not super().send(peer, payload):
            raise ConnectionResetError
        return True


class PageTransport(MemoryTransport):
    is_transient = True


class Device:
    """What outlasts a restart of a member."""

    def __init__(self, kind: Kind) -> None:
        self.kind = kind
        self.node: Node[KeyValue]
        self.area = FakeArea()
        self._browser = fake_browser(FakeIndexedDb())
        self._disk = DurableStorage()

    def storage(self, node_id: NodeId) -> Storage:
        names = ("app", "0" * 16, node_id)
        if self.kind is Kind.DURABLE_PAGE:
            return IndexedDbStorage(self._browser, journal_name(*names))
        if self.kind is Kind.LOSSY_PAGE:
            return LocalStorage(self.area, self._browser, *names)
        return MemoryStorage() if self.kind.is_volatile else self._disk

    def transport(self, network: MemoryNetwork) -> Transport:
        if self.kind is Kind.VOLATILE_PAGE:  # Only its transport can say that it is a page.
            return CombinedTransport(PageTransport(network, 2**20))
        return RaisingTransport(network, 2**20)


class Cluster:
    """Checks each configuration that a member adopts."""

    def __init__(self, mix: str) -> None:
        self.devices = [Device(Kind(letter)) for letter in mix]
        self.running: list[Device] = []
        self.violations: list[str] = []
        self._kinds: dict[NodeId, Kind] = {}
        self._network = MemoryNetwork()
        self._numbers = count(1)
        self._rng = Random(mix)
        self._writes: dict[str, str] = {}

    async def start(self, device: Device) -> None:
        is_new = device.kind.is_volatile or not hasattr(device, "node")
        node_id = f"{next(self._numbers):016x}" if is_new else device.node.node_id
        device.node = Node(
            KeyValue(),
            node_id=node_id,
            storage=device.storage(node_id),
            transport=device.transport(self._network),
            bootstrap=not self._kinds,
            environment=Environment(rng=self._rng),
        )
        self._kinds[node_id] = device.kind
        device.node.observe_status(self._check_change)
        await device.node.start()
        self.running.append(device)

    async def kill(self, device: Device) -> None:
        """Disconnect it before it can hand over. localStorage forgets that it was closed."""
        self.running.remove(device)
        flushed = dict(device.area.items)
        for other in self.devices:
            self._network.disconnect(device.node.node_id, other.node.node_id)
        await device.node.stop()
        device.area.items = flushed
        for other in self.devices:
            self._network.connect(device.node.node_id, other.node.node_id)

    def _check_change(self, status: Status) -> None:
        before, after = self.kinds_of(status.configuration.outgoing), self.kinds_of(status.voters)
        if len(after) < len(before) and set(after) != {Kind.DURABLE_PROCESS.value}:
            self.violations.append(f"the voters {before} were traded for {after}")

    def kinds_of(self, members: Sequence[NodeId]) -> str:
        return "".join(sorted(self._kinds[member].value for member in members))

    @property
    def status(self) -> Status:
        return self.running[0].node.status()

    @property
    def voters(self) -> str:
        return self.kinds_of(self.status.voters)

    async def check_writes(self) -> None:
        """Each running member can write, and reads all earlier writes."""
        for device in self.running:
            key = str(len(self._writes))
            await device.node.propose(KeyValue.put(key, key))
            self._writes[key] = key
            assert await device.node.read(lambda state: state.items) == self._writes


@asynccontextmanager
async def running(mix: str, pause: float = 0.0) -> AsyncIterator[Cluster]:
    """Start the members in order. The first bootstraps the cluster."""
    cluster = Cluster(mix)
    try:
        for device in cluster.devices:
            await cluster.start(device)
            await asyncio.sleep(pause)
        await asyncio.sleep(SETTLE_DELAY)
        yield cluster
    finally:
        for device in cluster.running:
            await device.node.stop()
    assert cluster.violations == []


async def restart_each(cluster: Cluster) -> None:
    """A cluster that tolerates a failure does so again after each restart."""
    for device in cluster.devices:
        voters = cluster.status.voters
        may_lose_data = device.kind.is_volatile or device.kind is Kind.LOSSY_PAGE
        if voters == (device.node.node_id,) and may_lose_data:
            continue  # A majority would lose its data, which needs a forced recovery.
        await cluster.kill(device)
        await asyncio.sleep(2)
        await cluster.start(device)
        await asyncio.sleep(SETTLE_DELAY)
        await cluster.check_writes()
        if len(voters) == 3 and cluster.voters != Kind.DURABLE_PROCESS.value:
            assert cluster.status.fault_tolerance == 1, cluster.voters


LETTERS = [kind.value for kind in Kind]


def mixes(size: int) -> list[str]:
    """Each kind of founder, with each combination of others."""
    others = ["".join(kinds) for kinds in combinations_with_replacement(LETTERS, size - 1)]
    return [first + rest for first in LETTERS for rest in others]


@pytest.mark.slow
@pytest.mark.parametrize(
    "mix", [*mixes(4), *(pytest.param(mix, marks=pytest.mark.nightly) for mix in mixes(5))]
)
async def test_no_mix_loses_its_fault_tolerance_to_restarts(mix: str) -> None:
    async with running(mix) as cluster:
        await restart_each(cluster)


@pytest.mark.nightly
@pytest.mark.parametrize("mix", ["".join(kinds) for kinds in product(LETTERS, repeat=4)])
async def test_members_may_arrive_slowly_and_in_any_order(mix: str) -> None:
    async with running(mix, pause=SETTLE_DELAY) as cluster:
        await restart_each(cluster)


@pytest.mark.parametrize("mix", ["VVVl", "VVVld", "VVVvvv", "VlVV", "VVdV", "vVVV", "DDDl", "lDDD"])
async def test_three_processes_keep_the_votes_and_outlast_all_pages(mix: str) -> None:
    async with running(mix, pause=1) as cluster:
        processes = cluster.voters
        assert processes in {"VVV", "DDD"}
        await restart_each(cluster)
        assert cluster.voters == processes
        for device in cluster.devices:
            if device.kind.is_page:
                await cluster.kill(device)
        await cluster.check_writes()


@pytest.mark.parametrize(
    "mix, voters",
    [
        ("lVVV", "l"),  # The data outlasts the processes.
        ("lllV", "lll"),
        ("vvvV", "vvv"),
        ("Vll", "Vll"),  # One volatile process would be a single point of failure.
        ("Vlll", "lll"),
        ("VD", "D"),
        ("VVVD", "D"),
        ("dddD", "D"),  # The cluster is idle by the time the process has stayed long enough.
        ("lllD", "D"),
        ("VVVDDD", "DDD"),
    ],
)
async def test_the_votes_go_to_those_that_are_likely_to_return(mix: str, voters: str) -> None:
    async with running(mix, pause=1) as cluster:
        assert cluster.voters == voters


async def test_a_page_stands_in_for_a_volatile_process_that_stays_away() -> None:
    async with running("VVVll", pause=1) as cluster:
        process = cluster.devices[2]
        await cluster.kill(process)
        await asyncio.sleep(SETTLE_DELAY)
        assert (cluster.voters, cluster.status.fault_tolerance) == ("VVl", 1)
        await cluster.start(process)
        await asyncio.sleep(SETTLE_DELAY)
        assert cluster.voters == "VVV"
