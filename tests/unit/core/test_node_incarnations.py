"""A node with a transport that detects clones of a member (`FencingTransport`)."""

from collections.abc import Callable
from random import Random

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import A, Member, items, node_with
from tests.unit.core.storages import LossyStorage
from tests.waiting import eventually
from wraft.core import Environment, NodeId
from wraft.core._journal.records import restore
from wraft.core._wire.records import Incarnation
from wraft.core.errors import Superseded
from wraft.core.interfaces import Journal
from wraft.core.memory import MemoryNetwork, MemoryStorage, MemoryTransport
from wraft.core.recovery import force_new_cluster


class Fencing(MemoryTransport):
    """Keeps what the member says about its start. It must say it before the transport starts."""

    def __init__(self) -> None:
        super().__init__(MemoryNetwork(), 1024 * 1024)
        self.is_started = False
        self.number = 0
        self.nonces: tuple[str, ...] = ()
        self.superseded: Callable[[], None]

    def set_incarnation(
        self,
        number: int,
        nonces: tuple[str, ...],
        superseded: Callable[[], None],
    ) -> None:
        assert not self.is_started
        self.number, self.nonces = number, nonces
        self.superseded = superseded

    async def start(
        self,
        node_id: NodeId,
        deliver: Callable[[NodeId, bytes], None],
        peers_changed: Callable[[frozenset[NodeId]], None],
    ) -> None:
        self.is_started = True
        await super().start(node_id, deliver, peers_changed)


def member(transport: MemoryTransport, storage: MemoryStorage, rng: Random | None = None) -> Member:
    return node_with(
        KeyValue(),
        storage=storage,
        transport=transport,
        bootstrap=True,
        environment=Environment(rng=rng),
    )


def stored_incarnation(storage: MemoryStorage) -> Incarnation:
    return restore(Journal(storage.records, storage.stored_checkpoint), A).incarnation


async def test_each_start_has_the_next_number() -> None:
    storage = MemoryStorage()
    for number in range(1, 4):
        async with member(transport := Fencing(), storage) as node:
            assert transport.number == number
            await node.propose(KeyValue.put("k", "v"))
            assert stored_incarnation(storage).start == number
            node.admin.take_snapshot()
    assert storage.stored_checkpoint is not None


async def test_the_nonces_of_earlier_starts_survive_a_restart() -> None:
    storage = MemoryStorage()
    earlier: tuple[str, ...] = ()
    for _ in range(3):
        async with member(transport := Fencing(), storage) as node:
            assert transport.nonces[:-1] == earlier
            assert len(bytes.fromhex(transport.nonces[-1])) == 8
            earlier = transport.nonces
            await node.propose(KeyValue.put("k", "v"))
            node.admin.take_snapshot()


async def test_a_start_is_recorded_before_the_transport_knows_it() -> None:
    storage = LossyStorage()

    class Checking(Fencing):
        def set_incarnation(
            self,
            number: int,
            nonces: tuple[str, ...],
            superseded: Callable[[], None],
        ) -> None:
            assert (number, nonces) == (1, stored_incarnation(storage).nonces)
            assert storage.last_synced == storage.records[-1]
            super().set_incarnation(number, nonces, superseded)

    async with member(Checking(), storage):
        pass


async def test_clones_have_the_same_number_and_different_nonces() -> None:
    first, second = Fencing(), Fencing()
    for transport in (first, second):
        async with member(transport, MemoryStorage(), Random(0)):
            pass
    assert first.number == second.number
    assert first.nonces != second.nonces


async def test_starts_are_recorded_only_for_transports_with_fencing() -> None:
    storage = MemoryStorage()
    async with member(MemoryNetwork().transport(), storage):
        assert stored_incarnation(storage).start == 0


async def test_a_member_whose_start_cannot_be_recorded_only_shows_its_state() -> None:
    storage = MemoryStorage()
    async with member(Fencing(), storage) as node:
        await node.propose(KeyValue.put("k", "v"))
    storage.quota = 0
    async with member(transport := Fencing(), storage) as node:
        assert "the storage is full" in str(node.status().error)
        assert (transport.number, transport.is_started) == (0, False)
    storage.quota = None
    async with member(transport := Fencing(), storage) as node:
        assert transport.number == 2
        await eventually(lambda: items(node) == {"k": "v"})


async def test_a_new_cluster_can_be_forced_from_a_clone() -> None:
    """That is the way back for the only member of a cluster."""
    storage = MemoryStorage()
    async with member(transport := Fencing(), storage) as node:
        await node.propose(KeyValue.put("k", "v"))
        transport.superseded()
    await force_new_cluster(storage, A, others_are_lost=True)
    async with member(Fencing(), storage) as node:
        assert await node.propose(KeyValue.put("k", "w")) == "v"


async def test_a_superseded_member_halts_and_cannot_start_again() -> None:
    storage = MemoryStorage()
    async with member(transport := Fencing(), storage) as node:
        transport.superseded()
        assert node.status().error == str(Superseded())
        records = len(storage.records)
        transport.superseded()
    assert len(storage.records) == records
    with pytest.raises(Superseded):
        await member(transport := Fencing(), storage).__aenter__()
    assert not transport.is_started
