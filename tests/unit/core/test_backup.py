"""`Admin.backup` and `restore_backup`."""

import asyncio

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import QUICK, A, B, C, items, member, three
from tests.waiting import eventually
from wraft.core import NoLeader, OperationRefused
from wraft.core.errors import UnsupportedVersion
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import force_new_cluster, restore_backup

pytestmark = pytest.mark.anyio

NEW = "d" * 16


async def restored(backup: bytes) -> MemoryStorage:
    storage = MemoryStorage()
    await restore_backup(backup, lambda: storage, NEW)
    return storage


async def test_a_backup_has_every_acknowledged_write_even_at_a_member_that_is_behind() -> None:
    network = MemoryNetwork()
    async with three(network=network) as (a, _, c):
        term = a.status().term
        network.disconnect(A, C)
        await a.propose(KeyValue.put("x", "acknowledged"))
        assert items(c) == {}
        with pytest.raises(NoLeader):
            await c.admin.backup(timeout=QUICK.heartbeat_interval)
        network.connect(A, C)
        backup = await c.admin.backup()
        assert (a.status().term, a.status().leader) == (term, A)
    async with member(NEW, storage=await restored(backup)) as node:
        assert await node.read(lambda state: state.items) == {"x": "acknowledged"}


@pytest.mark.parametrize("recoveries", [0, 1, 2])
async def test_a_restored_cluster_and_survivors_of_the_old_one_ignore_each_other(
    recoveries: int,
) -> None:
    """The old cluster may be of an earlier, the same or a later generation."""
    storage, network = MemoryStorage(), MemoryNetwork()
    async with member(A, storage=storage, bootstrap=True) as old:
        await old.propose(KeyValue.put("x", "saved"))
        backup = await old.admin.backup()
    for _ in range(recoveries):
        await force_new_cluster(storage, A, others_are_lost=True)
    async with (
        member(A, storage=storage, network=network) as old,
        member(NEW, storage=await restored(backup), network=network) as new,
    ):
        await asyncio.sleep(10 * QUICK.election_timeout)
        await old.propose(KeyValue.put("old", ""))
        await new.propose(KeyValue.put("new", ""))
        assert (set(items(old)), set(items(new))) == ({"x", "old"}, {"x", "new"})
        assert new.status().peers.other_clusters[A].cluster == old.status().cluster
        assert old.status().peers.other_clusters[NEW].cluster == new.status().cluster


async def test_a_restored_cluster_gives_its_data_and_metadata_to_new_members() -> None:
    async with member(A, bootstrap=True) as old:
        await old.propose(KeyValue.put("x", "saved"))
        await old.admin.set_metadata({"name": b"value"})
        backup = await old.admin.backup()
    network = MemoryNetwork()
    async with (
        member(NEW, storage=await restored(backup), network=network) as first,
        member(B, network=network) as joined,
    ):
        await eventually(lambda: items(joined) == {"x": "saved"})
        await joined.propose(KeyValue.put("y", "new"))
        assert joined.admin.metadata == {"name": b"value"}
        assert joined.status().cluster == first.status().cluster


async def test_a_used_storage_or_an_unreadable_backup_is_refused() -> None:
    storage = MemoryStorage()
    async with member(A, storage=storage, bootstrap=True) as node:
        backup = await node.admin.backup()
    before = [*storage.records]
    with pytest.raises(OperationRefused, match="restore into an empty one"):
        await restore_backup(backup, lambda: storage, A)
    assert storage.records == before
    with pytest.raises(UnsupportedVersion):
        await restored(backup[:-1])
