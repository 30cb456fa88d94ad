"""Conformance tests for ``Storage``, including storages that lose records in a crash."""

import threading
from collections.abc import Callable, Sequence
from typing import Self
from unittest import SkipTest

from wraft.core.interfaces import BoundedStorage, Journal, Storage, TearingStorage
from wraft.testing.conformance._waiting import turns, until

LARGE = 100_000
"""Bytes of the largest record that the suite writes."""


def _records(count: int, name: str = "record") -> list[bytes]:
    """Return records with different contents and lengths."""
    return [f"{name} {number}: ".encode() + b"x" * (number % 7) for number in range(count)]


class StorageConformance:
    """The conformance suite for a ``Storage``.

    For example::

        class TestMyStorage(StorageConformance):
            flushes = True

            @pytest.fixture(autouse=True)
            def _path(self, tmp_path: Path) -> None:
                self.path = tmp_path / "journal"

            async def open(self) -> Storage:
                return MyStorage(self.path)

    Each test needs an empty medium: create it in a fixture or in ``setup_method``.
    """

    timeout: float = 30.0
    """Seconds to wait until a write is durable."""
    flushes: bool = False
    """Set this only if each write is flushed to disk before ``done``, which no test can observe."""

    async def open(self) -> Storage:
        """Return a storage on this test's medium, as a starting process would. Do not load it."""
        raise NotImplementedError(
            "define how to open your storage: async def open(self) -> Storage"
        )

    async def crash(self, storage: Storage) -> None:
        """Stop a storage as if its process were killed, so that it writes nothing more.

        By default the object is simply abandoned. Override this if the storage writes from threads
        or holds a lock. Avoid calling ``close``, which the suite does at the end of the test.
        """

    async def refuse_writes(self) -> None:
        """Fill the medium, so that a record of 100,000 bytes does not fit."""
        raise SkipTest("not tested with a full medium: override refuse_writes and accept_writes")

    async def accept_writes(self) -> None:
        """Undo ``refuse_writes``."""
        raise SkipTest("not tested with a full medium: override refuse_writes and accept_writes")

    async def tear(self) -> None:
        """Truncate the last record on the medium, as a crash during an append does."""
        raise SkipTest("not tested with a torn record: override tear")

    def _medium(self) -> "Medium":
        return Medium(self)

    # --- records ----------------------------------------------------------------------------------

    async def test_a_new_storage_is_empty(self) -> None:
        async with self._medium() as medium:
            expect(medium.journal, [])
            expect(await medium.restart(), [])

    async def test_records_are_loaded_in_order(self) -> None:
        records = _records(120)
        async with self._medium() as medium:
            await medium.store(records)
            expect(await medium.restart(), records)

    async def test_records_can_have_any_bytes_and_sizes(self) -> None:
        every_byte = bytes(range(256))
        pairs = bytes(byte for one in every_byte for byte in (one, 255 - one))
        records = [b"\0", b"", b"\n", b"\r\n", b"\xff\xfe", b" ", every_byte, every_byte[::-1]]
        records += [pairs, b"\xed\xa0\x80", b"\0" * 1000, "\u00e9\u20ac\U0001f600".encode()]
        records += [every_byte * (LARGE // 256), b"after a large one"]
        async with self._medium() as medium:
            await medium.store(records)
            expect(await medium.restart(), records)

    async def test_equal_records_are_all_kept(self) -> None:
        async with self._medium() as medium:
            await medium.store([b"the same"] * 5)
            expect(await medium.restart(), [b"the same"] * 5)

    async def test_synced_records_keep_their_position(self) -> None:
        records = _records(30)
        async with self._medium() as medium:
            for number, record in enumerate(records):
                medium.append(record, sync=number % 3 == 1)
            await medium.stored()
            expect(await medium.restart(), records)

    async def test_appends_continue_after_a_restart(self) -> None:
        records: list[bytes] = []
        async with self._medium() as medium:
            for name in ("first", "second", "third"):
                more = _records(12, name)
                await medium.store(more)
                records += more
                expect(await medium.restart(), records)

    # --- done -------------------------------------------------------------------------------------

    async def test_done_is_called_once_per_write_and_in_order(self) -> None:
        async with self._medium() as medium:
            names = [f"append {number}" for number in range(20)]
            for name in names[:10]:
                medium.append(name.encode(), name)
            medium.checkpoint(b"all before")
            for name in names[10:]:
                medium.append(name.encode(), name)
            answers = await medium.answered()
            await medium.storage.close()
            await turns()
            assert [error for _, error in answers] == [None] * 21, "a write was refused"
            order = [name for name, _ in answers]
            assert order == [*names[:10], "checkpoint", *names[10:]], (
                f"done was not called in the order of the writes: {order}"
            )

    async def test_done_can_append_a_record(self) -> None:
        """A member writes its next record as soon as the last one is durable."""
        async with self._medium() as medium:
            answers: list[Exception | None] = []
            appended: list[bytes] = []

            def append(record: bytes) -> None:
                appended.append(record)
                medium.append(record)

            def first_done(error: Exception | None) -> None:
                answers.append(error)
                append(b"inside done")

            medium.storage.append(b"first", first_done)
            append(b"second")
            append(b"third")
            await until(lambda: bool(answers), "done was not called", self.timeout)
            await medium.stored()
            assert answers == [None], "done was not called exactly once for the first record"
            expect(await medium.restart(), [b"first", *appended])

    # --- crashes ----------------------------------------------------------------------------------

    async def test_acknowledged_records_survive_a_crash(self) -> None:
        records = _records(25)
        async with self._medium() as medium:
            await medium.store(records)
            expect(await medium.restart_after_crash(), records)
            await medium.store([b"after the crash"])
            expect(await medium.restart_after_crash(), [*records, b"after the crash"])

    async def test_a_storage_that_does_not_flush_reports_a_crash(self) -> None:
        async with self._medium() as medium:
            medium.append(b"vote", sync=True)
            await medium.store([b"entry"])
            journal = await medium.restart_after_crash()
            assert self.flushes or (journal.unclean_shutdown and journal.last_synced == b"vote"), (
                "a crash could lose acknowledged records unnoticed: return unclean_shutdown and "
                "last_synced, or flush each write to disk and set flushes = True in this suite"
            )

    async def test_a_crash_leaves_the_first_records(self) -> None:
        records = _records(25)
        async with self._medium() as medium:
            await medium.store(records[:5])
            for record in records[5:]:
                medium.append(record)
            acknowledged = len(medium.answers)
            expect_first(await medium.restart_after_crash(), records, acknowledged)

    # --- checkpoints ------------------------------------------------------------------------------

    async def test_a_checkpoint_replaces_all_earlier_records(self) -> None:
        async with self._medium() as medium:
            await medium.store(_records(15))
            medium.checkpoint(b"15 records")
            await medium.stored()
            expect(await medium.restart(), [], b"15 records")

    async def test_records_follow_a_checkpoint(self) -> None:
        async with self._medium() as medium:
            medium.checkpoint(b"empty")
            await medium.store(_records(3))
            expect(await medium.restart(), _records(3), b"empty")
            medium.checkpoint(b"3 records")
            medium.append(b"next")
            await medium.stored()
            expect(await medium.restart(), [b"next"], b"3 records")
            await medium.store([b"after a restart"])
            expect(await medium.restart(), [b"next", b"after a restart"], b"3 records")

    async def test_a_checkpoint_can_have_any_bytes_and_size(self) -> None:
        async with self._medium() as medium:
            for content in (b"\0", bytes(range(256)), bytes(range(256))[::-1] * (LARGE // 256)):
                medium.checkpoint(content)
                await medium.stored()
                expect(await medium.restart(), [], content)

    async def test_a_crash_leaves_the_journal_from_before_or_after_a_checkpoint(self) -> None:
        async with self._medium() as medium:
            await medium.store(_records(8))
            medium.checkpoint(b"8 records")
            later = _records(3, "later")
            for record in later:
                medium.append(record)
            acknowledged = len(medium.answers) - 8
            journal = await medium.restart_after_crash()
            if acknowledged <= 0 and journal.checkpoint is None:
                expect(journal, _records(8))
                return
            expect(journal, journal.records, b"8 records")
            expect_first(journal, later, acknowledged - 1)

    # --- refused writes ---------------------------------------------------------------------------

    async def test_after_a_refused_append_all_writes_are_refused_until_a_restart(self) -> None:
        """Otherwise the journal would have a gap."""
        async with self._medium() as medium:
            await medium.store(_records(6))
            await self.refuse_writes()
            medium.append(b"x" * LARGE, "of a large record")
            medium.append(b"small", "at the same time")
            _, refusal = (await medium.answered())[6]
            assert isinstance(refusal, Exception), "a full medium has accepted a record"
            assert str(refusal), "the error has no message"
            await self.accept_writes()
            medium.append(b"small", "after accept_writes")
            for name, error in (await medium.answered())[6:]:
                assert error is not None, f"the append {name} was accepted"
            expect(await medium.restart(), _records(6))
            await medium.store([b"after the restart"])
            expect(await medium.restart(), [*_records(6), b"after the restart"])

    async def test_refused_records_are_not_stored(self) -> None:
        """This must hold even if the storage batches records, and some of them would fit."""
        async with self._medium() as medium:
            await medium.store(_records(6))
            await self.refuse_writes()
            records = [b"a", b"b", b"x" * LARGE, b"c"]
            for record in records:
                medium.append(record)
            errors = [error for _, error in (await medium.answered())[6:]]
            assert errors[2] is not None, "a full medium has accepted a record"
            stored = [
                record for record, error in zip(records, errors, strict=True) if error is None
            ]
            assert stored == records[: len(stored)], "a record was accepted after a refused one"
            expect(await medium.restart(), [*_records(6), *stored])

    async def test_a_refused_checkpoint_changes_nothing(self) -> None:
        async with self._medium() as medium:
            medium.checkpoint(b"old")
            await medium.store(_records(6))
            await self.refuse_writes()
            medium.checkpoint(b"x" * LARGE)
            _, error = (await medium.answered())[-1]
            assert isinstance(error, Exception), "a full medium has accepted a checkpoint"
            medium.append(b"small")
            _, error = (await medium.answered())[-1]
            assert error is not None, "an append was accepted after a refused checkpoint"
            expect(await medium.restart(), _records(6), b"old")

    async def test_a_bounded_storage_knows_whether_a_checkpoint_fits(self) -> None:
        async with self._medium() as medium:
            storage = medium.storage
            if not isinstance(storage, BoundedStorage):
                return
            await medium.store(_records(6))
            free = storage.free_space()
            if free is None:
                return
            assert free >= LARGE, f"the suite needs {LARGE} bytes of free space, not {free}"
            assert storage.can_store_checkpoint(LARGE), "a member could never compact its journal"
            assert not storage.can_store_checkpoint(10 * free + 10**9), (
                "a member would write a checkpoint that does not fit, and stop"
            )
            medium.checkpoint(b"c" * LARGE)
            await medium.stored()

    # --- torn records -----------------------------------------------------------------------------

    async def test_a_torn_record_can_be_replaced(self) -> None:
        records = _records(4)
        async with self._medium() as medium:
            if not medium.journal.may_tear:
                return
            await medium.store(records)
            await medium.storage.close()
            await self.tear()
            journal = await medium.start()
            found = [bytes(record) for record in journal.records]
            assert found[:3] == records[:3], "an earlier record was lost"
            assert records[3] not in found[3:], "tear has changed nothing"
            assert len(found) <= 4, "there are more records than were written"
            if found[3:]:
                storage = medium.storage
                assert isinstance(storage, TearingStorage), "a storage that can tear has drop_last"
                storage.drop_last()
            await medium.store([b"replacement"])
            expect(await medium.restart(), [*records[:3], b"replacement"])

    # --- close ------------------------------------------------------------------------------------

    async def test_close_can_be_repeated(self) -> None:
        async with self._medium() as medium:
            await medium.store(_records(3))
            await medium.storage.close()
            await medium.storage.close()
            expect(await medium.start(), _records(3))

    async def test_a_storage_can_be_closed_without_a_load(self) -> None:
        storage = await self.open()
        await storage.close()
        await storage.close()

    async def test_done_is_not_called_after_close(self) -> None:
        async with self._medium() as medium:
            for record in _records(50):
                medium.append(record)
            await medium.storage.close()
            answers = medium.answers
            acknowledged = len(answers)
            await turns()
            journal = await medium.start()
            await turns()
            assert len(answers) == acknowledged, "done was called after close"
            expect_first(journal, _records(50), acknowledged)


class LossyStorageConformance(StorageConformance):
    """The suite for a lossy storage, which writes to a fast place and a safe place.

    See ``Journal`` and ``docs/explanation/durability.md``. This suite includes all of
    ``StorageConformance``, and its ``crash`` must lose nothing. It uses the two hooks below to
    simulate a crash in which the fast place loses its newest writes.
    """

    async def save_fast_place(self) -> None:
        """Copy the content of the fast place."""
        raise NotImplementedError("override save_fast_place and restore_fast_place")

    async def restore_fast_place(self) -> None:
        """Replace the content of the fast place with the copy. This is called after ``crash``."""
        raise NotImplementedError("override save_fast_place and restore_fast_place")

    async def test_a_clean_shutdown_is_recognized(self) -> None:
        async with self._medium() as medium:
            assert not medium.journal.unclean_shutdown, "a new storage has lost nothing"
            for record in (b"one", b"two"):
                medium.append(record, sync=True)
                await medium.store([b"plain"])
                assert not (await medium.restart()).unclean_shutdown, "this one was clean"

    async def test_an_unclean_shutdown_is_reported_until_a_synced_record_is_stored(self) -> None:
        async with self._medium() as medium:
            medium.append(b"synced", sync=True)
            await medium.store([b"plain"])
            assert (await medium.restart_after_crash()).unclean_shutdown
            await medium.store([b"plain"])
            for _ in range(2):
                assert (await medium.restart()).unclean_shutdown, (
                    "no synced record was stored since the crash"
                )
            medium.append(b"synced", sync=True)
            await medium.stored()
            assert not (await medium.restart()).unclean_shutdown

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
        """The storage must therefore record which start ended cleanly."""
        async with self._medium() as medium:
            medium.append(b"synced", sync=True)
            await medium.stored()
            await medium.storage.close()
            await self.save_fast_place()
            assert not (await medium.start()).unclean_shutdown
            await medium.store([b"acknowledged and lost"])
            await self.crash(medium.storage)
            await self.restore_fast_place()
            journal = await medium.start()
            assert [bytes(record) for record in journal.records] == [b"synced"]
            assert journal.unclean_shutdown, "a lost record is not reported"


def _expect_synced(journal: Journal, record: bytes) -> None:
    assert journal.unclean_shutdown, "the crash is not reported"
    assert journal.last_synced is not None, "the newest synced record is lost"
    assert bytes(journal.last_synced) == record, (
        f"{journal.last_synced!r} is not the newest synced record"
    )


Answer = tuple[str, Exception | None]
"""The name of a write, and the argument of its ``done``."""


class Medium:
    """One test's medium and the storage loaded from it. All storages are closed on exit."""

    def __init__(self, suite: StorageConformance) -> None:
        self.storage: Storage
        """The current storage."""
        self.journal: Journal
        """The journal that the current storage loaded."""
        self.answers: list[Answer] = []
        """All calls of ``done`` since the current storage was opened, in order."""
        self._faults: list[AssertionError] = []
        self._suite = suite
        self._storages: list[Storage] = []
        self._writes = 0

    async def __aenter__(self) -> Self:
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        for storage in self._storages:
            await storage.close()

    async def start(self) -> Journal:
        self.storage = await self._suite.open()
        if not any(storage is self.storage for storage in self._storages):
            self._storages.append(self.storage)
        self.answers = []
        self._writes = 0
        self.journal = await self.storage.load()
        return self.journal

    async def restart(self) -> Journal:
        await self.storage.close()
        return await self.start()

    async def restart_after_crash(self) -> Journal:
        await self._suite.crash(self.storage)
        return await self.start()

    def append(self, record: bytes, name: str = "", *, sync: bool = False) -> None:
        """Append a record without waiting. The write is identified by ``name`` or its number."""
        self._write(
            lambda done: self.storage.append(record, done, sync=sync), name or str(self._writes)
        )

    def checkpoint(self, record: bytes) -> None:
        """Write a checkpoint without waiting."""
        self._write(lambda done: self.storage.checkpoint(record, done), "checkpoint")

    def _write(self, call: Callable[[Callable[[Exception | None], None]], None], name: str) -> None:
        self._writes += 1
        answers = self.answers
        thread = threading.get_ident()

        def done(error: Exception | None) -> None:
            if threading.get_ident() != thread:
                error = AssertionError("done was called in another thread than the event loop's")
                self._faults.append(error)
            answers.append((name, error))

        try:
            call(done)
        except Exception as error:
            raise AssertionError(f"a write raised {error!r} instead of calling done") from error

    async def answered(self) -> list[Answer]:
        """Wait until ``done`` was called for every write, and check that it is not called again."""
        answers = self.answers
        await until(
            lambda: len(answers) >= self._writes,
            f"done was not called for all {self._writes} writes",
            self._suite.timeout,
        )
        await turns()
        if self._faults:
            raise self._faults[0]
        assert len(answers) == self._writes, "done was called more than once for a write"
        return answers

    async def stored(self) -> None:
        """Wait until all writes are durable."""
        for name, error in await self.answered():
            assert error is None, f"write {name} was refused: {error!r}"

    async def store(self, records: Sequence[bytes]) -> None:
        """Append records without waiting in between, and then wait until all are durable."""
        for record in records:
            self.append(record)
        await self.stored()


def expect(journal: Journal, records: Sequence[bytes], checkpoint: bytes | None = None) -> None:
    """Check that the journal has exactly this content.

    :raises AssertionError: with the first difference
    """
    if checkpoint is None:
        assert journal.checkpoint is None, "there is a checkpoint that was never written"
    else:
        assert journal.checkpoint is not None, "the checkpoint is missing"
        assert bytes(journal.checkpoint) == checkpoint, "there is another checkpoint"
    found = [bytes(record) for record in journal.records]
    assert len(found) == len(records), f"{len(found)} of {len(records)} records were loaded"
    for number, (loaded, written) in enumerate(zip(found, records, strict=True)):
        assert loaded == written, (
            f"record {number} of {len(records)} is {_shorten(loaded)} instead of "
            f"{_shorten(written)}"
        )


def expect_first(journal: Journal, records: Sequence[bytes], at_least: int) -> None:
    """Check that the journal holds a prefix of these records, possibly followed by a torn one.

    :param at_least: how many were acknowledged
    :raises AssertionError: one of those is missing, or there is another record
    """
    found = [bytes(record) for record in journal.records]
    if journal.may_tear and found != records[: len(found)]:
        found.pop()
    assert len(found) >= at_least, f"{at_least} records were acknowledged, {len(found)} are left"
    assert found == records[: len(found)], "the records that are left are not the first ones"


def _shorten(record: bytes) -> str:
    return f"{record[:40]!r} ({len(record)} bytes)"
