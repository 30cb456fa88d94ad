"""Backups that have a log: a real one that begins with a snapshot, and a large draft's."""

import base64
from decimal import Decimal

import pytest

from tests.compatibility.kept import kept
from tests.unit.core.test_large_drafts import CorrectedNotes, Notes
from wraft.core import Node
from wraft.core.errors import StateFailed
from wraft.core.memory import MemoryStorage
from wraft.core.recovery import restore_backup
from wraft.node._data_directory import BackupFile


def sample(name: str) -> bytes:
    return base64.b64decode(kept("backup-with-log.json")[name])


async def restored(backup: bytes) -> MemoryStorage:
    storage = MemoryStorage()
    await restore_backup(backup, lambda: storage, "local")
    return storage


async def test_the_log_is_replayed_after_its_snapshot(auction, tmp_path):
    (tmp_path / "backup").write_bytes(sample("file"))
    storage = await restored(BackupFile.read(tmp_path / "backup").data)
    async with Node(auction.Auction(), storage=storage) as node:
        lots = await node.read(lambda state: state.lots)
        assert lots == {
            "vase": auction.Lot(draws=(100811, 8, 38, 1), timer=1),
            "lamp": auction.Lot(
                bids=[auction.Bid("local", Decimal(5), by_owner=False)],
                draws=(188360, 31, 6, 2),
                timer=2,
            ),
        }
        assert node.admin.metadata == {"name": b"value"}


async def test_the_replay_of_a_draft_is_checked_against_its_digest():
    async with Node(Notes(), storage=await restored(sample("draft")), draft=True) as draft:
        found = await draft.read(lambda notes: (len(notes.numbers), str(notes.title)))
        assert found == (10_000, "None")
    storage = await restored(sample("draft"))
    async with Node(CorrectedNotes(), storage=storage, draft=True) as edited:
        with pytest.raises(StateFailed, match="differs in: title"):
            await edited.admin.confirm_leader()
