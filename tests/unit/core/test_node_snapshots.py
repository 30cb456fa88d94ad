"""A node whose journal is compacted."""

import pytest
from msgspec.structs import replace

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import QUICK, A, items, member
from tests.waiting import eventually
from wraft.core._journal.records import restore
from wraft.core.errors import Stopped
from wraft.core.interfaces import Journal
from wraft.core.memory import MemoryStorage

SMALL = replace(QUICK, snapshot_entries=20, trailing_entries=5)


async def test_a_restart_restores_the_snapshot_and_later_commands() -> None:
    storage = MemoryStorage()
    async with member(storage=storage, bootstrap=True, config=SMALL) as node:
        for number in range(50):
            await node.propose(KeyValue.put(str(number), "x"))
    restored = restore(Journal(storage.records, storage.stored_checkpoint), A)
    assert restored.snapshot is not None
    assert len(restored.entries) < 50
    async with member(storage=storage, config=SMALL) as node:
        await eventually(lambda: len(items(node)) == 50)


async def test_take_snapshot_replaces_the_journal() -> None:
    storage = MemoryStorage()
    async with member(storage=storage, bootstrap=True) as node:
        await node.propose(KeyValue.put("k", "1"))
        node.admin.take_snapshot()
        assert storage.records == []
        assert node.status().log.snapshot_index == node.status().applied_index
    with pytest.raises(Stopped, match="cannot take a snapshot"):
        node.admin.take_snapshot()
