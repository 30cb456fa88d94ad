"""The storage suite accepts correct storages, and rejects a storage that breaks a guarantee."""

from unittest import SkipTest

import pytest

from tests.conformance import broken_storages as broken
from tests.conformance.outcomes import failure, failures, names
from wraft.core.interfaces import Storage
from wraft.core.memory import MemoryStorage
from wraft.testing.conformance import StorageConformance

BROKEN: dict[str, tuple[type[MemoryStorage], ...]] = {
    "a_new_storage_is_empty": (broken.LoadsHeader,),
    "records_are_loaded_in_order": (broken.Reorders,),
    "records_can_have_any_bytes_and_sizes": (broken.StoresText, broken.TruncatesLargeRecords),
    "equal_records_are_all_kept": (broken.DropsEqualRecords,),
    "synced_records_keep_their_position": (broken.MovesSyncedRecords,),
    "appends_continue_after_a_restart": (broken.OverwritesAfterRestart,),
    "done_is_called_once_per_write_and_in_order": (
        broken.CallsDoneTwice,
        broken.CallsDoneInThread,
        broken.NeverCallsDone,
    ),
    "done_can_append_a_record": (broken.LosesAppendsInsideDone, broken.ReordersAppendsInsideDone),
    "acknowledged_records_survive_a_crash": (broken.WritesBufferAtClose,),
    "a_storage_that_does_not_flush_reports_a_crash": (broken.NeverFlushes,),
    "a_crash_leaves_the_first_records": (broken.WritesBufferAtClose,),
    "a_checkpoint_replaces_all_earlier_records": (broken.KeepsRecordsBeforeCheckpoint,),
    "records_follow_a_checkpoint": (broken.IgnoresRecordsAfterCheckpoint,),
    "a_checkpoint_can_have_any_bytes_and_size": (broken.StoresCheckpointAsText,),
    "a_crash_leaves_the_journal_from_before_or_after_a_checkpoint": (
        broken.RemovesRecordsBeforeCheckpoint,
        broken.StoresRecordsBeforeCheckpoint,
    ),
    "after_a_refused_append_all_writes_are_refused_until_a_restart": (
        broken.RaisesWhenFull,
        broken.HidesRefusals,
        broken.DropsOldRecordsWhenFull,
        broken.AppendsAfterRefusal,
    ),
    "refused_records_are_not_stored": (broken.KeepsPartOfRefusedBatch,),
    "a_refused_checkpoint_changes_nothing": (
        broken.AppendsAfterRefusedCheckpoint,
        broken.RemovesRecordsBeforeRefusedCheckpoint,
    ),
    "a_bounded_storage_knows_whether_a_checkpoint_fits": (
        broken.NeverFitsCheckpoint,
        broken.AlwaysFitsCheckpoint,
    ),
    "a_torn_record_can_be_replaced": (broken.CannotReplaceTornRecord,),
    "close_can_be_repeated": (broken.ClosesOnce,),
    "a_storage_can_be_closed_without_a_load": (broken.ClosesOnlyAfterLoad,),
    "done_is_not_called_after_close": (broken.CallsDoneAfterClose,),
}


def suite_of(storage: type[MemoryStorage], *, seconds: float = 30.0) -> type[StorageConformance]:
    class Suite(StorageConformance):
        timeout = seconds
        flushes = storage is not broken.NeverFlushes

        def setup_method(self) -> None:
            self.storage = storage()

        async def open(self) -> Storage:
            return self.storage

        async def crash(self, storage: Storage) -> None:
            if isinstance(storage, broken.SlowStorage):
                storage.crash()

        async def refuse_writes(self) -> None:
            self.storage.quota = self.storage.size + 10

        async def accept_writes(self) -> None:
            self.storage.quota = None

        async def tear(self) -> None:
            self.storage.records[-1] = self.storage.records[-1][:5]

    return Suite


@pytest.mark.parametrize(
    "test, storage",
    [
        pytest.param(
            test, one, marks=[pytest.mark.real_clock] if one is broken.CallsDoneInThread else []
        )
        for test, storages in BROKEN.items()
        for one in storages
    ],
)
async def test_a_broken_storage_fails(test: str, storage: type[MemoryStorage]) -> None:
    assert await failure(suite_of(storage, seconds=0.1), test) is not None


@pytest.mark.parametrize("storage", [MemoryStorage, broken.SlowStorage, broken.BoundedStorage])
async def test_a_correct_storage_passes(storage: type[MemoryStorage]) -> None:
    assert await failures(suite_of(storage)) == {}


def test_every_test_of_the_suite_can_fail() -> None:
    assert BROKEN.keys() == names(StorageConformance)


async def test_missing_hooks_are_named() -> None:
    suite = StorageConformance()
    for hook in (suite.refuse_writes, suite.accept_writes, suite.tear):
        with pytest.raises(SkipTest, match="override"):
            await hook()
    with pytest.raises(NotImplementedError, match="async def open"):
        await suite.open()
