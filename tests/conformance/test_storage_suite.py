"""The storage suite accepts correct storages, and rejects a storage that breaks a guarantee."""

from pathlib import Path
from unittest import SkipTest

import pytest

from tests.conformance import broken_files as files
from tests.conformance import broken_storages as broken
from tests.conformance.outcomes import BOTH_TIERS, case, failure, failures, names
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
    "tens_of_thousands_of_records_stay_in_order": (
        broken.HasLittleEndianKeys,
        broken.HasFourDigitKeys,
        broken.HasTwoByteKeys,
        broken.LoadsOnePage,
        broken.DeletesOnePage,
    ),
    "megabytes_can_be_stored": (broken.HasSmallMap,),
    "a_backlog_of_large_records_stays_in_order": (broken.RequeuesWhenBatchIsFull,),
    "writes_can_arrive_at_any_moment": (broken.ForgetsWritesDuringCommit,),
    "a_damaged_record_is_not_skipped": (broken.StopsAtDamagedRecord,),
    "a_damaged_checkpoint_is_treated_like_a_damaged_record": (
        broken.SkipsDamagedCheckpoint,
        broken.VerifiesOnlyRecords,
    ),
    "done_is_called_once_per_write_and_in_order": (
        broken.AwaitsAppend,
        broken.AnswersSyncedRecordsFirst,
        broken.CallsDoneTwice,
        broken.CallsDoneInThread,
        broken.NeverCallsDone,
    ),
    "done_can_write": (broken.LosesAppendsInsideDone, broken.ReordersAppendsInsideDone),
    "acknowledged_records_survive_a_crash": (broken.WritesBufferAtClose,),
    "a_storage_that_does_not_flush_reports_a_crash": (broken.NeverFlushes,),
    "a_crash_leaves_the_first_records": (broken.WritesBufferAtClose,),
    "a_checkpoint_replaces_all_earlier_records": (broken.KeepsRecordsBeforeCheckpoint,),
    "records_follow_a_checkpoint": (broken.IgnoresRecordsAfterCheckpoint,),
    "a_checkpoint_can_have_any_bytes_and_size": (broken.StoresCheckpointAsText,),
    "hundreds_of_checkpoints_replace_each_other": (broken.SortsCheckpointsAsText,),
    "a_crash_leaves_the_journal_from_before_or_after_a_checkpoint": (
        broken.RemovesRecordsInSecondStep,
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
    "writes_that_arrive_during_a_refusal_are_refused_in_order": (
        broken.StoresQueuedRecordsAfterRefusal,
        broken.RejectsBeforeEarlierCallbacks,
    ),
    "a_refused_checkpoint_changes_nothing": (
        broken.AppendsAfterRefusedCheckpoint,
        broken.RemovesRecordsBeforeRefusedCheckpoint,
    ),
    "a_bounded_storage_knows_whether_a_checkpoint_fits": (
        broken.NeverFitsCheckpoint,
        broken.AlwaysFitsCheckpoint,
    ),
    "a_bounded_storage_knows_its_free_space": (broken.IgnoresUsedSpace,),
    "drop_last_removes_only_the_last_record": (broken.CannotReplaceTornRecord,),
    "a_torn_record_can_be_replaced": (broken.CannotReplaceTornRecord, broken.HidesThatItTears),
    "a_clean_shutdown_is_recognized": (broken.AlwaysReportsCrash,),
    "close_can_be_repeated": (broken.ClosesOnce,),
    "a_storage_can_be_closed_without_a_load": (broken.ClosesOnlyAfterLoad,),
    "done_is_not_called_after_close": (broken.CallsDoneAfterClose, broken.LeavesCallbacksScheduled),
    "writes_after_close_are_refused": (broken.WritesAfterClose,),
    "close_ends_all_tasks_and_threads": (broken.LeavesTaskRunning,),
    "a_member_of_a_cluster_keeps_its_data": (broken.HasLittleEndianKeys, broken.LoadsOnePage),
}

BROKEN_FILES: dict[str, dict[type[Storage], str]] = {
    "a_damaged_length_is_not_taken_for_a_torn_record": {files.TrustsLengths: "a checksum"},
    "a_process_can_be_killed_at_each_step_of_an_append": {
        files.CallsDoneBeforeCommit: "before the commit"
    },
    "a_process_can_be_killed_at_each_step_of_a_checkpoint": {
        files.OverwritesFile: "in one transaction or rename",
        files.DeletesInFirstTransaction: "in one transaction",
        files.DeletesInSecondTransaction: "in one transaction",
    },
    "a_process_can_be_killed_at_random_moments": {
        files.HasTwoTransactionsInOneCall: "after a kill at a random moment"
    },
    "a_process_can_run_out_of_disk_space": {files.ForgetsError: "keep the first error"},
}
"""With a part of the expected message."""


def suite_of(storage: type[MemoryStorage]) -> type[StorageConformance]:
    class Suite(StorageConformance):
        flushes = storage is not broken.NeverFlushes
        timeout = 120 if storage in BROKEN["tens_of_thousands_of_records_stay_in_order"] else 5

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

        async def damage(self, record: bytes) -> None:
            broken.damage(self.storage, record)

    class TearingSuite(Suite):
        async def tear(self) -> None:
            self.storage.records[-1] = self.storage.records[-1][:-3]

    tears = storage in BROKEN["a_torn_record_can_be_replaced"]
    return TearingSuite if tears else Suite


@pytest.mark.parametrize(
    "test, storage",
    [
        case(test, storage, real_clock=storage is broken.CallsDoneInThread)
        for test, storages in BROKEN.items()
        for storage in storages
    ],
)
async def test_a_broken_storage_fails(test: str, storage: type[MemoryStorage]) -> None:
    assert await failure(suite_of(storage), test) is not None


@pytest.mark.parametrize(
    "test, kind",
    [case(test, kind, real_clock=True) for test, kinds in BROKEN_FILES.items() for kind in kinds],
)
async def test_a_broken_storage_in_a_file_fails(
    test: str, kind: type[Storage], tmp_path: Path
) -> None:
    error = await failure(files.FileSuite, test, kind=kind, path=tmp_path / "journal")
    assert BROKEN_FILES[test][kind] in str(error)


@pytest.mark.slow
@pytest.mark.real_clock
@pytest.mark.parametrize("test", BROKEN_FILES)
async def test_a_correct_database_passes(test: str, tmp_path: Path) -> None:
    suite = files.FileSuite()
    suite.kind, suite.path = files.Database, tmp_path / "journal"
    await getattr(suite, f"test_{test}")()


@pytest.mark.parametrize(
    "storage, cause",
    [
        (broken.RequeuesWhenBatchIsFull, "when a batch is full"),
        (broken.SkipsDamagedCheckpoint, "skipped a damaged checkpoint"),
        (broken.VerifiesOnlyRecords, "checksum of the checkpoint"),
        (broken.StoresQueuedRecordsAfterRefusal, "already queued"),
        (broken.RejectsBeforeEarlierCallbacks, "earlier callbacks are pending"),
        (broken.LeavesCallbacksScheduled, "already scheduled"),
        (broken.IgnoresRecordsAfterCheckpoint, "Does a checkpoint remove records"),
        (broken.Reorders, "continue from the highest key"),
    ],
)
async def test_a_failure_names_its_likely_cause(storage: type[MemoryStorage], cause: str) -> None:
    (test,) = (test for test, storages in BROKEN.items() if storage in storages)
    assert cause in str(await failure(suite_of(storage), test))


@BOTH_TIERS
@pytest.mark.parametrize("storage", [MemoryStorage, broken.SlowStorage, broken.BoundedStorage])
async def test_a_correct_storage_passes(storage: type[MemoryStorage], slow: bool) -> None:
    assert await failures(suite_of(storage), slow=slow) == {}


def test_every_test_of_the_suite_can_fail() -> None:
    assert BROKEN.keys() | BROKEN_FILES.keys() == names(StorageConformance)


async def test_missing_hooks_are_named() -> None:
    suite = StorageConformance()
    for hook in (suite.refuse_writes, suite.accept_writes, suite.tear):
        with pytest.raises(SkipTest, match="override"):
            await hook()
    with pytest.raises(NotImplementedError, match="async def open"):
        await suite.open()
