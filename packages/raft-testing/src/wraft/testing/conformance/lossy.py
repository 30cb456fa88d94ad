"""Tests of the guarantees of a storage that can lose its newest records in a crash.

``interfaces.LossyJournal`` and ``docs/explanation/durability.md`` describe them.
"""

from unittest import SkipTest

from wraft.core.interfaces import LoadedJournal, LossyJournal
from wraft.testing.conformance.storage import StorageConformance


class LossyStorageConformance(StorageConformance):
    """The suite for a lossy storage, which has a fast place and a safe one.

    It contains all of ``StorageConformance``. Its ``crash`` must lose nothing. With the two hooks
    below, the suite simulates a crash in which the fast place loses its newest writes.
    """

    async def save_fast_place(self) -> None:
        """Copy the content of the fast place."""
        raise SkipTest(
            "not tested with lost records: override save_fast_place and restore_fast_place"
        )

    async def restore_fast_place(self) -> None:
        """Replace the content of the fast place by the copy. This is called after ``crash``."""
        raise SkipTest(
            "not tested with lost records: override save_fast_place and restore_fast_place"
        )

    async def test_a_clean_shutdown_is_recognized(self) -> None:
        async with self._medium() as medium:
            assert not _lossy(medium.journal).unclean_shutdown, "a new storage has lost nothing"
            for record in (b"one", b"two"):
                medium.append(record, sync=True)
                await medium.store([b"plain"])
                assert not _lossy(await medium.restart()).unclean_shutdown, "this one was clean"

    async def test_an_unclean_shutdown_is_reported_until_a_synced_record_is_stored(self) -> None:
        async with self._medium() as medium:
            medium.append(b"synced", sync=True)
            await medium.store([b"plain"])
            assert _lossy(await medium.restart_after_crash()).unclean_shutdown
            await medium.store([b"plain"])
            for _ in range(2):
                assert _lossy(await medium.restart()).unclean_shutdown, (
                    "no synced record was stored since the crash"
                )
            medium.append(b"synced", sync=True)
            await medium.stored()
            assert not _lossy(await medium.restart()).unclean_shutdown

    async def test_the_newest_synced_record_is_known_after_a_crash(self) -> None:
        async with self._medium() as medium:
            for number in range(3):
                medium.append(b"synced %d" % number, sync=True)
                medium.append(b"plain %d" % number)
            await medium.stored()
            _expect_synced(await medium.restart_after_crash(), b"synced 2")
            _expect_synced(await medium.restart(), b"synced 2")

    async def test_done_can_append_a_synced_record(self) -> None:
        async with self._medium() as medium:

            def done(error: Exception | None) -> None:
                assert error is None
                medium.append(b"inside done", sync=True)

            medium.storage.append(b"synced", done, sync=True)
            await medium.store([b"plain", b"plain too"])
            _expect_synced(await medium.restart_after_crash(), b"inside done")

    async def test_a_crash_loses_the_newest_records_but_no_synced_one(self) -> None:
        async with self._medium() as medium:
            medium.append(b"synced", sync=True)
            await medium.store([b"kept 1", b"kept 2"])
            await self.save_fast_place()
            await medium.store([b"lost 1"])
            medium.append(b"lost, but synced", sync=True)
            await medium.store([b"lost 2"])
            await self.crash(medium.storage)
            await self.restore_fast_place()
            journal = await medium.start()
            found = [bytes(record) for record in journal.records]
            assert found == [b"synced", b"kept 1", b"kept 2"], f"other records are left: {found}"
            _expect_synced(journal, b"lost, but synced")

    async def test_an_earlier_clean_shutdown_is_not_taken_for_the_last_one(self) -> None:
        """So the storage must store which start has ended cleanly."""
        async with self._medium() as medium:
            medium.append(b"synced", sync=True)
            await medium.stored()
            await medium.storage.close()
            await self.save_fast_place()
            assert not _lossy(await medium.start()).unclean_shutdown
            await medium.store([b"acknowledged and lost"])
            await self.crash(medium.storage)
            await self.restore_fast_place()
            journal = await medium.start()
            assert [bytes(record) for record in journal.records] == [b"synced"]
            assert _lossy(journal).unclean_shutdown, "a lost record is not reported"


def _lossy(journal: LoadedJournal) -> LossyJournal:
    assert isinstance(journal, LossyJournal), "the journal lacks unclean_shutdown or last_synced"
    return journal


def _expect_synced(journal: LoadedJournal, record: bytes) -> None:
    lossy = _lossy(journal)
    assert lossy.unclean_shutdown, "the crash is not reported"
    assert lossy.last_synced is not None, "the newest synced record is lost"
    assert bytes(lossy.last_synced) == record, (
        f"{lossy.last_synced!r} is not the newest synced record"
    )
