"""Conformance tests for `Storage`, including storages that lose records in a crash."""

import re
import secrets
import tempfile
import time
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import cycle, islice, product
from pathlib import Path
from random import Random
from unittest import SkipTest

import anyio
import anyio.lowlevel

from wraft.core import NodeId
from wraft.core.interfaces import BoundedStorage, Journal, Storage, Transport
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.testing.conformance._calls import expect_no_workers
from wraft.testing.conformance._cluster import MEMBERS, SECOND, Cluster, observed
from wraft.testing.conformance._medium import Medium, Write, expect, expect_prefix
from wraft.testing.conformance._waiting import settle, turns
from wraft.testing.conformance._writer_process import Plan, Report, Writers, writers

LARGE = 100_000
"""Bytes of a record that always fits, except after `refuse_writes`."""

_MIB = 2**20
_SMALL_MEDIUM = 32 * _MIB
"""The suite fills a `BoundedStorage` only if it has less space than this."""

_ACCEPTED_AFTER_REFUSAL = (
    "a write was accepted after a refused one, which leaves a gap: keep the first error, and "
    "refuse all later writes with it, including those that are already queued"
)


def _noise(size: int) -> bytes:
    """Return bytes that cannot be compressed."""
    return Random(size).randbytes(size)


def _records(count: int, name: str = "record") -> list[bytes]:
    """Return records with different contents and lengths."""
    return [f"{name} {number}: ".encode() + b"x" * (number % 7) for number in range(count)]


class StorageConformance:
    """The conformance suite for a `Storage`.

    For example::

        class TestMyStorage(StorageConformance):
            flushes = True

            @pytest.fixture(autouse=True)
            def _path(self, tmp_path: Path) -> None:
                self.path = tmp_path / "journal"

            async def open(self) -> Storage:
                return MyStorage(self.path)

    Each test needs an empty medium: create it in a fixture or in `setup_method`. Some tests call
    `open` in another process, on a copy of the suite with those attributes that can be pickled.
    """

    timeout: float = 30.0
    """Seconds to wait until a write is durable."""
    flushes: bool = False
    """Set this only if each write is flushed to disk before `done`, which no test can observe."""

    async def open(self) -> Storage:
        """Return a storage on this test's medium, as a starting process would. Do not load it."""
        raise NotImplementedError(
            "define how to open your storage: async def open(self) -> Storage"
        )

    async def crash(self, storage: Storage) -> None:
        """Stop a storage as if its process were killed, so that it writes nothing more.

        By default the object is simply abandoned. Override this if the storage writes from threads
        or holds a lock. Avoid calling `close`, which the suite does at the end of the test.
        """

    async def refuse_writes(self) -> None:
        """Fill the medium, so that a record of 100,000 bytes does not fit.

        This must affect the storage that is already open. Leave room for records of a few bytes if
        you can, because only those can reveal a gap after a refused write.
        """
        raise SkipTest("not tested with a full medium: override refuse_writes and accept_writes")

    async def accept_writes(self) -> None:
        """Undo `refuse_writes`."""
        raise SkipTest("not tested with a full medium: override refuse_writes and accept_writes")

    async def tear(self) -> None:
        """Truncate the last record on the medium, as a crash during an append does."""
        raise SkipTest("not tested with a torn record: override tear")

    async def damage(self, record: bytes) -> None:
        """Change a byte of the record or checkpoint with this content, as a failing disk does.

        The storage is closed. By default, the content is searched for in the temporary paths among
        the suite's attributes.
        """
        if not (places := _find(self, record)):
            raise SkipTest("not tested with a damaged record: override damage")
        for file, offset in places:
            _flip_bit(file, offset + len(record) - 1)

    def _overrides(self, hook: str) -> bool:
        return getattr(type(self), hook) is not getattr(StorageConformance, hook)

    # --- records ----------------------------------------------------------------------------------

    async def test_a_new_storage_is_empty(self) -> None:
        async with Medium(self) as medium:
            expect(medium.journal, [])
            expect(await medium.restart(), [])

    async def test_records_are_loaded_in_order(self) -> None:
        records = _records(120)
        async with Medium(self) as medium:
            await medium.store(records)
            expect(await medium.restart(), records)

    async def test_records_can_have_any_bytes_and_sizes(self) -> None:
        every_byte = bytes(range(256))
        pairs = bytes(byte for value in every_byte for byte in (value, 255 - value))
        records = [b"\0", b"", b"\n", b"\r\n", b"\xff\xfe", b" ", every_byte, every_byte[::-1]]
        records += [pairs, b"\xed\xa0\x80", b"\0" * 1000, "\u00e9\u20ac\U0001f600".encode()]
        records += [b"007", b"1e3", b"null", b"'\"\\%s", b" padded \0\0", b"=="]
        records += [_noise(2**power + extra) for power in (7, 8, 12, 16) for extra in (-1, 0, 1)]
        records += [every_byte * (LARGE // 256), b"after a large one"]
        async with Medium(self) as medium:
            await medium.store(records)
            expect(await medium.restart(), records)

    async def test_equal_records_are_all_kept(self) -> None:
        async with Medium(self) as medium:
            await medium.store([b"the same"] * 5)
            expect(await medium.restart(), [b"the same"] * 5)

    async def test_synced_records_keep_their_position(self) -> None:
        records = _records(30)
        async with Medium(self) as medium:
            for number, record in enumerate(records):
                medium.append(record, sync=number % 3 == 1)
            await medium.stored()
            expect(await medium.restart(), records)

    async def test_appends_continue_after_a_restart(self) -> None:
        records: list[bytes] = []
        async with Medium(self) as medium:
            for name in ("first", "second", "third"):
                more = _records(12, name)
                await medium.store(more)
                records += more
                expect(await medium.restart(), records)

    async def test_tens_of_thousands_of_records_stay_in_order(self) -> None:
        """Keys and pages overflow at round numbers. A slow or small storage gets fewer records."""
        async with Medium(self) as medium:
            deadline = time.perf_counter() + self.timeout  # real time, even on a virtual clock
            for total in 300, 1100, 10_100, 66_000:
                while (count := len(medium.journal.records) + len(medium.writes)) < total:
                    is_late = count >= 1100 and time.perf_counter() > deadline
                    if is_late or not _has_space(medium.storage, _MIB):
                        break
                    numbers = range(count, min(total, count + 1000))
                    await medium.store([b"%d" % number for number in numbers])
                await medium.verify()
            await medium.store([b"after a restart"])
            await medium.verify()
            medium.checkpoint(b"all records")
            await medium.store(_records(3))
            await medium.verify()

    async def test_megabytes_can_be_stored(self) -> None:
        """A record can hold many commands, and a checkpoint holds the whole state."""
        async with Medium(self) as medium:
            for size in _MIB + 1, 5 * _MIB:
                if _has_space(medium.storage, 4 * size):
                    await medium.store([_noise(size), b"small"])
                    await medium.verify()
            for size in _MIB + 1, 17 * _MIB, 17 * _MIB + 1, 10:
                storage = medium.storage
                if not isinstance(storage, BoundedStorage) or storage.can_store_checkpoint(size):
                    medium.checkpoint(_noise(size))
                    await medium.stored()
                    await medium.verify()

    async def test_a_backlog_of_large_records_stays_in_order(self) -> None:
        """About 30 MB arrive in one turn of the event loop, which is more than one batch holds."""
        rng = Random(2014)
        async with Medium(self) as medium:
            records, total = [], 0
            for _ in range(120):
                size = rng.choice([20, 30_000, 250_000, 750_000])
                if _has_space(medium.storage, 4 * (total + size)):
                    records.append(rng.randbytes(size))
                    total += size
            await medium.store(records)
            expect(await medium.restart(), records)

    async def test_writes_can_arrive_at_any_moment(self) -> None:
        """A storage that batches gets appends and checkpoints while it writes earlier ones."""
        rng = Random(2014)
        async with Medium(self) as medium:
            for _ in range(60):
                for _ in range(rng.choice([1, 2, 3, 5, 30])):
                    record = rng.randbytes(rng.choice([8, 50, 5000]))
                    medium.write(Write(record, rng.random() < 0.15, sync=rng.random() < 0.2))
                    for _ in range(rng.choice([0, 0, 0, 1, 2, 3])):
                        await anyio.sleep(rng.choice([0, 0, 0, 0.001]))
                await medium.stored()
                if rng.random() < 0.6:
                    await medium.verify()
            await medium.verify()

    async def test_a_damaged_record_is_not_skipped(self) -> None:
        """`load` may also return it as it is, because the member verifies its checksum."""
        records = [secrets.token_hex(20).encode() for _ in range(5)]
        async with Medium(self) as medium:
            await medium.store(records)
            if (journal := await self._load_damaged(medium, records[2])) is not None:
                found = journal.records
                assert found[-2:] == records[-2:], "load hid the records after a damaged one"
                assert len(found) == len(records), "load skipped a damaged record: raise instead"

    async def test_a_damaged_checkpoint_is_treated_like_a_damaged_record(self) -> None:
        """Either the storage verifies both, or it leaves both to the member."""
        checkpoint, *records = [secrets.token_hex(20).encode() for _ in range(6)]
        async with Medium(self) as medium:
            medium.checkpoint(b"old")
            await medium.stored()
            medium.checkpoint(checkpoint)
            await medium.store(_records(3))
            if (journal := await self._load_damaged(medium, checkpoint)) is None:
                return
            assert journal.checkpoint not in (None, b"", b"old"), (
                "load skipped a damaged checkpoint, which loses all that it replaced: raise instead"
            )
            assert journal.records == _records(3), "load hid the records after a damaged checkpoint"
            if journal.checkpoint == checkpoint:
                raise SkipTest("the checkpoint is intact: override damage for checkpoints too")
            medium.checkpoint(b"intact")
            await medium.store(records)
            assert await self._load_damaged(medium, records[2]) is not None, (
                "load raises for a damaged record, but returned a damaged checkpoint: verify the "
                "checksum of the checkpoint too"
            )

    async def _load_damaged(self, medium: Medium, record: bytes) -> Journal | None:
        """Restart with a damaged record or checkpoint. Return None if the storage raises."""
        await medium.close()
        await self.damage(record)
        try:
            return await medium.start()
        except AssertionError:
            raise
        except Exception as error:
            if not str(error):
                raise AssertionError("the error of load has no message") from error
            return None

    async def test_a_damaged_length_is_not_taken_for_a_torn_record(self) -> None:
        """This damages each of the bytes before a record, if a temporary file contains it."""
        records = [secrets.token_hex(20).encode() for _ in range(5)]
        async with Medium(self) as medium:
            if not medium.journal.may_tear:
                return
            await medium.store(records)
        for (file, offset), distance in product(_find(self, records[2]), range(1, 17)):
            if distance > offset:
                continue
            intact = file.read_bytes()
            _flip_bit(file, offset - distance)
            found: Sequence[bytes] = records
            with suppress(Exception):
                async with Medium(self) as medium:
                    found = medium.journal.records
            assert records[-1] in found or found[:-1] != records[: len(found)][:-1], (
                "damage before a record made the rest look like one torn record, which the member "
                "would drop: give the framing a checksum, and raise an error"
            )
            file.write_bytes(intact)

    # --- done -------------------------------------------------------------------------------------

    async def test_done_is_called_once_per_write_and_in_order(self) -> None:
        async with Medium(self) as medium:
            for number, record in enumerate([_noise(LARGE), *_records(20)]):
                medium.write(Write(record, is_checkpoint=number == 10, sync=number % 4 == 3))
            await medium.stored()
            await medium.close()
            await settle()

    async def test_done_can_write(self) -> None:
        """A member writes its next record as soon as the last one is durable."""
        for_done = [Write(record, is_checkpoint=b" 4:" in record) for record in _records(10)]
        async with Medium(self) as medium:

            def write_next(_error: Exception | None) -> None:
                if for_done:
                    medium.write(for_done.pop(0), write_next)

            medium.append(b"first", lambda _: medium.append(b"inside done"))
            await medium.store([b"second", b"third"])
            await medium.verify()
            medium.append(b"begins a chain", write_next)
            await medium.stored()
            await medium.verify()

    # --- crashes ----------------------------------------------------------------------------------

    async def test_acknowledged_records_survive_a_crash(self) -> None:
        records = _records(25)
        async with Medium(self) as medium:
            await medium.store(records)
            expect(await medium.restart_after_crash(), records)
            await medium.store([b"after the crash"])
            expect(await medium.restart_after_crash(), [*records, b"after the crash"])

    async def test_a_storage_that_does_not_flush_reports_a_crash(self) -> None:
        async with Medium(self) as medium:
            medium.append(b"vote", sync=True)
            await medium.store([b"entry"])
            journal = await medium.restart_after_crash()
            assert self.flushes or (journal.unclean_shutdown and journal.last_synced == b"vote"), (
                "a crash could lose acknowledged records unnoticed: return unclean_shutdown and "
                "last_synced, or flush each write to disk and set flushes = True in this suite"
            )

    async def test_a_crash_leaves_the_first_records(self) -> None:
        records = _records(25)
        async with Medium(self) as medium:
            await medium.store(records[:5])
            for record in records[5:]:
                medium.append(record)
            await medium.verify_after_crash()

    # --- checkpoints ------------------------------------------------------------------------------

    async def test_a_checkpoint_replaces_all_earlier_records(self) -> None:
        async with Medium(self) as medium:
            await medium.store(_records(15))
            medium.checkpoint(b"15 records")
            await medium.stored()
            expect(await medium.restart(), [], b"15 records")

    async def test_records_follow_a_checkpoint(self) -> None:
        async with Medium(self) as medium:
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
        async with Medium(self) as medium:
            for content in b"\0", bytes(range(256)), _noise(LARGE), b" shorter\n", b"":
                medium.checkpoint(content)
                await medium.stored()
                expect(await medium.restart(), [], content)

    async def test_hundreds_of_checkpoints_replace_each_other(self) -> None:
        async with Medium(self) as medium:
            for number in range(1, 261):
                medium.checkpoint(b"checkpoint %d" % number)
                await medium.store(_records(number % 3, str(number)))
                if number in (1, 2, 3, 10, 11, 17, 100, 101, 256, 257, 260):
                    await medium.verify()

    async def test_a_crash_leaves_the_journal_from_before_or_after_a_checkpoint(self) -> None:
        """The crash comes later each time, if `crash` can stop a storage in mid-write."""
        async with Medium(self) as medium:
            for pauses in range(30 if self._overrides("crash") else 1):
                await medium.store(_records(8, f"before {pauses}"))
                medium.checkpoint(b"checkpoint %d" % pauses)
                for record in _records(3, f"after {pauses}"):
                    medium.append(record)
                for pause in range(pauses):
                    await anyio.sleep(0 if pause < 15 else 0.001)
                is_complete = len(medium.answers) == len(medium.writes)
                await medium.verify_after_crash()
                if is_complete:
                    break

    # --- refused writes ---------------------------------------------------------------------------

    async def test_after_a_refused_append_all_writes_are_refused_until_a_restart(self) -> None:
        """Otherwise the journal would have a gap."""
        async with Medium(self) as medium:
            await medium.store(_records(6))
            await self.refuse_writes()
            medium.append(b"x" * LARGE)
            medium.append(b"at the same time")
            refusal = (await medium.answered())[6]
            assert isinstance(refusal, Exception), "a full medium has accepted a record"
            assert str(refusal), "the error has no message"
            await self.accept_writes()
            medium.append(b"after accept_writes")
            medium.append(b"synced", sync=True)
            medium.checkpoint(b"small")
            assert None not in (await medium.answered())[6:], _ACCEPTED_AFTER_REFUSAL
            expect(await medium.restart(), _records(6))
            await medium.store([b"after the restart"])
            expect(await medium.restart(), [*_records(6), b"after the restart"])

    async def test_refused_records_are_not_stored(self) -> None:
        """This must hold even if the storage batches records, and some of them would fit."""
        async with Medium(self) as medium:
            await medium.store(_records(6))
            await self.refuse_writes()
            records = [b"a", b"b", b"x" * LARGE, b"c"]
            for record in records:
                medium.append(record)
            errors = (await medium.answered())[6:]
            assert errors[2] is not None, "a full medium has accepted a record"
            stored = [
                record for record, error in zip(records, errors, strict=True) if error is None
            ]
            assert stored == records[: len(stored)], _ACCEPTED_AFTER_REFUSAL
            expect(await medium.restart(), [*_records(6), *stored])

    async def test_writes_that_arrive_during_a_refusal_are_refused_in_order(self) -> None:
        """This is a race, so it is repeated. A slow storage gets fewer rounds."""
        # A huge record takes longer to fail, and does not share its batch with later ones.
        huge, large = _noise(9 * _MIB), _noise(LARGE)
        failing = [
            Write(large),
            Write(huge),
            Write(large, is_checkpoint=True),
            Write(large, sync=True),
        ]
        async with Medium(self) as medium:
            deadline = time.perf_counter() + self.timeout / 3  # real time, even on a virtual clock
            for number, write in enumerate(islice(cycle(failing), 24)):
                if number >= len(failing) and time.perf_counter() > deadline:
                    break
                await medium.store([b"round %d" % number])
                await self.refuse_writes()
                await _append_during(medium, write, busy_turns=number % 3 * 2)
                errors = (await medium.answered())[1:]
                assert errors[0] is not None, "a full medium has accepted a write"
                assert None not in errors, _ACCEPTED_AFTER_REFUSAL
                await self.accept_writes()
                expect(await medium.restart(), [b"round %d" % past for past in range(number + 1)])

    async def test_a_refused_checkpoint_changes_nothing(self) -> None:
        async with Medium(self) as medium:
            medium.checkpoint(b"old")
            await medium.store(_records(6))
            await self.refuse_writes()
            medium.checkpoint(b"x" * LARGE)
            error = (await medium.answered())[-1]
            assert isinstance(error, Exception), "a full medium has accepted a checkpoint"
            medium.append(b"small")
            error = (await medium.answered())[-1]
            assert error is not None, _ACCEPTED_AFTER_REFUSAL
            expect(await medium.restart(), _records(6), b"old")

    # --- limited space ----------------------------------------------------------------------------

    async def test_a_bounded_storage_knows_whether_a_checkpoint_fits(self) -> None:
        async with Medium(self) as medium:
            storage = medium.storage
            if not isinstance(storage, BoundedStorage):
                return
            medium.checkpoint(_noise(LARGE))
            await medium.store([_noise(LARGE)])
            assert storage.can_store_checkpoint(LARGE), "a member could never compact its journal"
            if (free := storage.free_space()) is not None:
                assert not storage.can_store_checkpoint(10 * free + 10**9), (
                    "a member would write a checkpoint that does not fit, and stop"
                )
            too_large = bisect_left(
                range(_SMALL_MEDIUM), True, key=lambda size: not storage.can_store_checkpoint(size)
            )
            size = too_large - 1 if too_large < _SMALL_MEDIUM else LARGE
            medium.checkpoint(_noise(size))
            error = (await medium.answered())[-1]
            assert error is None, f"can_store_checkpoint({size}) is True, but it failed: {error!r}"

    async def test_a_bounded_storage_knows_its_free_space(self) -> None:
        async with Medium(self) as medium:
            storage = medium.storage
            free = storage.free_space() if isinstance(storage, BoundedStorage) else None
            if free is None or free > _SMALL_MEDIUM:
                return
            assert free >= LARGE, f"the suite needs {LARGE} bytes of free space, not {free}"
            for _ in range(3):
                for _ in range(100):
                    if not _has_space(medium.storage, free * 2 // 3):
                        break
                    medium.append(_noise(free // 40))
                    error = (await medium.answered())[-1]
                    assert error is None, f"free_space reports space that is missing: {error!r}"
                medium.checkpoint(b"empty")
                await medium.stored()
                await medium.verify()

    # --- torn records -----------------------------------------------------------------------------

    async def test_drop_last_removes_only_the_last_record(self) -> None:
        """A torn record can have its full length, so only the member may notice it."""
        async with Medium(self) as medium:
            for count in 1, 3, 1, 3:
                await medium.store(_records(count))
                if not (await medium.restart()).may_tear:
                    return
                medium.drop_last()
                await medium.store(_records(count - 1, "replacement"))
                await medium.verify()
                if count > 1:
                    medium.checkpoint(b"checkpoint")

    async def test_a_torn_record_can_be_replaced(self) -> None:
        """After a short record, `tear` also cuts into the storage's own framing."""
        async with Medium(self) as medium:
            if not medium.journal.may_tear and not self._overrides("tear"):
                return
            for last in [_noise(500)], [_noise(500), b"!"]:
                await medium.store(_records(3))
                await medium.verify()
                await medium.store(last)
                await medium.close()
                before, writes = medium.journal, medium.writes
                await self.tear()
                found = (await medium.start()).records
                assert last[1:] or last[0] not in found, "tear has changed nothing"
                assert medium.journal.may_tear or set(found) <= {*before.records, *last}, (
                    "load returned a torn record, but not may_tear=True"
                )
                medium.recover(before, writes, 0)
                await medium.store([b"replacement"])
                await medium.verify()
                medium.checkpoint(b"checkpoint")

    # --- close ------------------------------------------------------------------------------------

    async def test_a_clean_shutdown_is_recognized(self) -> None:
        async with Medium(self) as medium:
            assert not medium.journal.unclean_shutdown, "a new storage has lost nothing"
            for record in (b"one", b"two"):
                medium.append(record, sync=True)
                await medium.store([b"plain"])
                assert not (await medium.restart()).unclean_shutdown, "this shutdown was clean"

    async def test_close_can_be_repeated(self) -> None:
        async with Medium(self) as medium:
            await medium.store(_records(3))
            await medium.close()
            await medium.close()
            closed = medium.storage
            expect(await medium.start(), _records(3))
            if closed is not medium.storage:  # It must not affect its successor.
                await closed.close()
            await medium.store([b"after the restart"])
            await medium.verify()

    async def test_a_storage_can_be_closed_without_a_load(self) -> None:
        medium = Medium(self)
        for records in [], _records(3):
            await medium.open()
            await medium.close()
            await medium.close()
            async with medium:
                expect(medium.journal, records)
                await medium.store(_records(3))

    async def test_done_is_not_called_after_close(self) -> None:
        async with Medium(self) as medium:
            await medium.close([Write(record) for record in _records(5)])
            await settle()
            await medium.verify()
            for pauses in 0, 1, 3:
                for number, record in enumerate(_records(50, str(pauses))):
                    medium.write(Write(record, is_checkpoint=number == 20 * pauses + 20))
                for _ in range(pauses):
                    await anyio.lowlevel.checkpoint()
                await medium.close()
                await settle()
                await medium.verify()

    async def test_writes_after_close_are_refused(self) -> None:
        async with Medium(self) as medium:
            await medium.store(_records(3))
            await medium.close()
            medium.append(b"too late")
            medium.checkpoint(b"too late")
            assert None not in (await medium.answered())[3:], "a write was accepted after close"
            expect(await medium.start(), _records(3))

    async def test_close_ends_all_tasks_and_threads(self) -> None:
        async with Medium(self) as medium:
            medium.checkpoint(b"empty")
            await medium.store(_records(3))
            await medium.close()
            await turns()
            await expect_no_workers(medium.storage, self.timeout)

    # --- other processes --------------------------------------------------------------------------

    async def test_a_process_can_be_killed_at_each_step_of_an_append(self) -> None:
        await self._kill_at_each_step(
            [Write(b"vote", sync=True), Write(_noise(LARGE)), Write(b"entry")]
        )

    async def test_a_process_can_be_killed_at_each_step_of_a_checkpoint(self) -> None:
        await self._kill_at_each_step([Write(_noise(LARGE), is_checkpoint=True), Write(b"next")])

    async def test_a_process_can_be_killed_at_random_moments(self) -> None:
        """This can also hit the middle of one call into a library."""
        rng = Random(2014)
        bursts = [
            [Write(_noise(LARGE + number), is_checkpoint=number % 2 == 1)] for number in range(10)
        ]
        async with writers(self) as others:
            for _ in range(50):
                await self._run(others, Plan(bursts, kill_delay=rng.uniform(0, 6)))

    async def test_a_process_can_run_out_of_disk_space(self) -> None:
        """A limit on the size of files makes writes fail. It does not affect a database server."""
        later = [Write(b"there is space again"), Write(b"again", is_checkpoint=True)]
        async with writers(self) as others:
            for is_checkpoint in False, True:
                failing = [Write(b"small"), Write(_noise(LARGE), is_checkpoint), Write(b"fits")]
                for rest in later[:1], later:
                    plan = Plan([[Write(b"first")], failing, rest], max_file_size=LARGE * 3 // 4)
                    await self._run(others, plan)

    async def _kill_at_each_step(self, writes: Sequence[Write]) -> None:
        steps: frozenset[str] = frozenset()
        async with writers(self) as others:
            while True:
                report = await self._run(others, Plan([[Write(b"first")], writes], survives=steps))
                if report.killed_at is None:
                    return
                steps |= {report.killed_at}

    async def _run(self, others: Writers, plan: Plan) -> Report:
        """Let another process write, check what it leaves, and continue from there."""
        async with Medium(self) as medium:
            medium.checkpoint(b"old")
            medium.append(b"old vote", sync=True)
            await medium.store(_records(3))
        report = await others.run(plan)
        assert report.error is None, f"the other process has failed: {report.error}"
        assert report.answers == sorted(report.answers, reverse=True), _ACCEPTED_AFTER_REFUSAL
        stored = sum(report.answers)
        writes = plan.writes if report.killed_at else plan.writes[:stored]
        if report.has_server:
            await settle()
        try:
            async with Medium(self, may_be_locked=report.has_server) as medium:
                self._check_recovery(medium, writes, stored, was_killed=bool(report.killed_at))
                await medium.store([b"after the restart"])
                await medium.verify()
        except Exception as error:
            event = f"a kill at {report.killed_at}" if report.killed_at else "a refused write"
            raise AssertionError(f"after {event} in another process: {error!r}") from error
        return report

    def _check_recovery(
        self, medium: Medium, writes: Sequence[Write], stored: int, *, was_killed: bool
    ) -> None:
        journal, before = medium.journal, Journal([b"old vote", *_records(3)], b"old")
        if journal.unclean_shutdown and not self.flushes:
            synced = [b"old vote", *(write.record for write in writes if write.sync)]
            durable = sum(write.sync for write in writes[:stored])
            assert journal.last_synced in synced[durable:], "the newest synced record is lost"
            stored = 0
        if was_killed:
            medium.recover(before, writes, stored)
        else:
            expect_prefix(journal, before, writes, stored)

    # --- a cluster --------------------------------------------------------------------------------

    async def test_a_member_of_a_cluster_keeps_its_data(self) -> None:
        """There is only one medium, so the other two members store their journals in memory."""
        network = MemoryNetwork()
        in_memory = {member: MemoryStorage() for member in MEMBERS}
        async with Medium(self) as medium:

            async def load() -> Journal:
                return medium.journal

            async def parts(member: NodeId) -> tuple[Storage, Transport]:
                if member != SECOND:
                    return in_memory[member], network.transport()
                await medium.verify()  # The others would repair a loss, and so hide it.
                storage = observed(
                    medium.storage,
                    load=load,
                    append=medium.append,
                    checkpoint=medium.checkpoint,
                    close=medium.close,
                )
                return storage, network.transport()

            async with Cluster(parts, self.timeout, writers=1) as cluster:
                await cluster.exercise()
            await medium.verify()


class LossyStorageConformance(StorageConformance):
    """The suite for a lossy storage, which writes to a fast place and a safe place.

    See `Journal` and `docs/explanation/durability.md`. This suite includes all of
    `StorageConformance`, and its `crash` must lose nothing. It uses the two hooks below to
    simulate a crash in which the fast place loses its newest writes.
    """

    async def save_fast_place(self) -> None:
        """Copy the content of the fast place."""
        raise NotImplementedError("override save_fast_place and restore_fast_place")

    async def restore_fast_place(self) -> None:
        """Replace the content of the fast place with the copy. This is called after `crash`."""
        raise NotImplementedError("override save_fast_place and restore_fast_place")

    async def test_an_unclean_shutdown_is_reported_until_a_synced_record_is_stored(self) -> None:
        async with Medium(self) as medium:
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
        async with Medium(self) as medium:
            for number in range(3):
                medium.append(b"synced %d" % number, sync=True)
                medium.append(b"plain %d" % number)
            await medium.stored()
            _expect_synced(await medium.restart_after_crash(), b"synced 2")
            _expect_synced(await medium.restart(), b"synced 2")

    async def test_a_checkpoint_keeps_the_synced_record_and_the_report_of_a_crash(self) -> None:
        async with Medium(self) as medium:
            medium.append(b"synced", sync=True)
            await medium.stored()
            await medium.restart_after_crash()
            medium.checkpoint(b"checkpoint")
            await medium.stored()
            _expect_synced(await medium.restart(), b"synced")

    async def test_done_can_append_a_synced_record(self) -> None:
        async with Medium(self) as medium:

            def done(error: Exception | None) -> None:
                assert error is None
                medium.append(b"inside done", sync=True)

            medium.append(b"synced", done, sync=True)
            await medium.store([b"plain", b"plain too"])
            _expect_synced(await medium.restart_after_crash(), b"inside done")

    async def test_a_crash_loses_the_newest_records_but_no_synced_one(self) -> None:
        async with Medium(self) as medium:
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
        async with Medium(self) as medium:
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


async def _append_during(medium: Medium, write: Write, busy_turns: int) -> None:
    """Write, and append on each turn of the event loop until `done`, and inside `done`.

    :param busy_turns: how many turns block the loop, so that a thread gets ahead of its callbacks
    """
    count = len(medium.answers)
    medium.write(write, lambda _: medium.append(b"!"))
    for turn in range(300):
        medium.append(b"%d" % turn, sync=turn % 4 == 2)
        if turn < busy_turns:
            time.sleep(0.001)  # noqa: ASYNC251 - a member's loop is busy at times
            medium.append(b"+")
        if len(medium.answers) > count:
            break
        await anyio.lowlevel.checkpoint()


def _has_space(storage: Storage, size: int) -> bool:
    free = storage.free_space() if isinstance(storage, BoundedStorage) else None
    return free is None or free >= size


def _temporary_files(suite: StorageConformance) -> Iterator[Path]:
    """Yield the files at or below those attributes of the suite that are temporary paths."""
    temporary = Path(tempfile.gettempdir()).resolve()
    for value in vars(suite).values():
        name = value.name if isinstance(value, tempfile.TemporaryDirectory) else value
        if isinstance(name, str | Path) and temporary in (path := Path(name).resolve()).parents:
            yield from filter(Path.is_file, [path, *path.rglob("*")])


def _find(suite: StorageConformance, record: bytes) -> list[tuple[Path, int]]:
    """Return the file and offset of each copy of a record. A database may keep outdated ones."""
    return [
        (file, match.start())
        for file in set(_temporary_files(suite))
        for match in re.finditer(re.escape(record), file.read_bytes())
    ]


def _flip_bit(file: Path, offset: int) -> None:
    with file.open("r+b") as stream:
        stream.seek(offset)
        (value,) = stream.read(1)
        stream.seek(offset)
        stream.write(bytes([value ^ 0x10]))
