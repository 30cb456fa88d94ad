"""The suite for lossy storages accepts one that reports losses, and rejects the others."""

from collections.abc import Callable

import pytest

from tests.conformance.outcomes import BOTH_TIERS, failure, failures, names
from wraft.core.interfaces import Journal, Storage
from wraft.core.memory import MemoryStorage
from wraft.testing.conformance import LossyStorageConformance, StorageConformance

Done = Callable[[Exception | None], None]


class LossyStorage(MemoryStorage):
    """Correct: `starts` and `synced` are in the safe place, all else in the fast one."""

    def __init__(self) -> None:
        super().__init__()
        self.starts = 0
        self.synced: bytes | None = None
        self.stopped = 0
        """The last start that has ended cleanly."""
        self.unclean = False
        self.is_running = False
        """It was loaded, and has neither crashed nor been closed."""

    async def load(self) -> Journal:
        journal = await super().load()
        self.is_running = True
        self.unclean = self.synced is not None and self.stopped != self.starts
        self.starts += 1
        return self.report(journal)

    def report(self, journal: Journal) -> Journal:
        return Journal(
            journal.records,
            journal.checkpoint,
            unclean_shutdown=self.unclean,
            last_synced=self.synced,
        )

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        if sync and self._error is None:
            self.synced = record
            self.unclean = False
        super().append(record, done)

    async def close(self) -> None:
        if self.is_running and not self.unclean:
            self.stopped = self.starts
        self.is_running = False
        await super().close()

    def crash(self) -> None:
        self.is_running = False


class NeverReportsLoss(LossyStorage):
    def report(self, journal: Journal) -> Journal:
        return Journal(journal.records, journal.checkpoint, last_synced=self.synced)


class ForgetsSyncedRecordInCheckpoint(LossyStorage):
    def checkpoint(self, record: bytes, done: Done) -> None:
        self.synced = None
        super().checkpoint(record, done)


class ReportsLossOnce(LossyStorage):
    async def close(self) -> None:
        self.unclean = False
        await super().close()


class KeepsFirstSyncedRecord(LossyStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        first = self.synced
        super().append(record, done, sync=sync)
        self.synced = first or self.synced


class LosesSyncedRecord(LossyStorage):
    """Stores it in the fast place only."""

    def report(self, journal: Journal) -> Journal:
        if self.synced not in journal.records:
            self.synced = None
        return super().report(journal)


class IgnoresSyncInsideDone(LossyStorage):
    in_done = False

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        def call_done(error: Exception | None) -> None:
            self.in_done = True
            done(error)
            self.in_done = False

        super().append(record, call_done, sync=sync and not self.in_done)


class CountsNoStarts(LossyStorage):
    """Stores that a start has ended cleanly, but not which one."""

    async def load(self) -> Journal:
        journal = await MemoryStorage.load(self)
        self.unclean = self.synced is not None and not self.stopped
        self.starts, self.stopped = 1, 0
        return self.report(journal)


BROKEN = {
    "an_unclean_shutdown_is_reported_until_a_synced_record_is_stored": ReportsLossOnce,
    "the_newest_synced_record_is_known_after_a_crash": KeepsFirstSyncedRecord,
    "a_checkpoint_keeps_the_synced_record_and_the_report_of_a_crash": (
        ForgetsSyncedRecordInCheckpoint
    ),
    "done_can_append_a_synced_record": IgnoresSyncInsideDone,
    "a_crash_loses_the_newest_records_but_no_synced_one": LosesSyncedRecord,
    "an_earlier_clean_shutdown_is_not_taken_for_the_last_one": CountsNoStarts,
}


def suite_of(storage: type[LossyStorage]) -> type[LossyStorageConformance]:
    class Suite(LossyStorageConformance):
        def setup_method(self) -> None:
            self.storage = storage()

        async def open(self) -> Storage:
            return self.storage

        async def crash(self, storage: Storage) -> None:
            self.storage.crash()

        async def refuse_writes(self) -> None:
            self.storage.quota = self.storage.size + 10

        async def accept_writes(self) -> None:
            self.storage.quota = None

        async def save_fast_place(self) -> None:
            self.saved = (list(self.storage.records), self.storage.stopped)

        async def restore_fast_place(self) -> None:
            self.storage.records, self.storage.stopped = self.saved

    return Suite


@pytest.mark.parametrize("test, storage", BROKEN.items())
async def test_a_broken_storage_fails(test: str, storage: type[LossyStorage]) -> None:
    assert await failure(suite_of(storage), test) is not None


async def test_a_storage_that_never_reports_a_loss_fails() -> None:
    test = "an_unclean_shutdown_is_reported_until_a_synced_record_is_stored"
    assert await failure(suite_of(NeverReportsLoss), test) is not None


@BOTH_TIERS
async def test_a_correct_storage_passes(slow: bool) -> None:
    assert await failures(suite_of(LossyStorage), slow=slow) == {}


def test_every_test_of_the_suite_can_fail() -> None:
    assert BROKEN.keys() == names(LossyStorageConformance) - names(StorageConformance)


async def test_missing_hooks_are_named() -> None:
    suite = LossyStorageConformance()
    for hook in (suite.save_fast_place, suite.restore_fast_place):
        with pytest.raises(NotImplementedError, match="override"):
            await hook()
