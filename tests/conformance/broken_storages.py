"""Storages that break one guarantee each, and correct ones that are slow or limited."""

import asyncio
from collections.abc import Callable
from functools import partial
from itertools import takewhile
from threading import Thread

from wraft.core.interfaces import Journal
from wraft.core.memory import MemoryStorage

Done = Callable[[Exception | None], None]


def damage(storage: MemoryStorage, record: bytes) -> None:
    """Replace the last byte of a record or of the checkpoint with a question mark."""
    if record == storage.stored_checkpoint:
        storage.stored_checkpoint = record[:-1] + b"?"
    else:
        storage.records[storage.records.index(record)] = record[:-1] + b"?"


def _call_soon(done: Done, error: Exception | None) -> None:
    asyncio.get_running_loop().call_soon(done, error)


class SlowStorage(MemoryStorage):
    """Correct: stores every record in a later turn of the event loop."""

    def __init__(self) -> None:
        super().__init__()
        self.pending: list[asyncio.Handle] = []

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        self.later(super().append, record, done)

    def checkpoint(self, record: bytes, done: Done) -> None:
        self.later(super().checkpoint, record, done)

    async def close(self) -> None:
        self.crash()
        await super().close()

    def crash(self) -> None:
        for handle in self.pending:
            handle.cancel()

    def later(self, call: Callable[[bytes, Done], None], record: bytes, done: Done) -> None:
        self.pending.append(asyncio.get_running_loop().call_soon(call, record, done))


class BoundedStorage(MemoryStorage):
    """Correct: it has a limit."""

    def __init__(self) -> None:
        super().__init__(quota=10**7)


# --- records --------------------------------------------------------------------------------------


class LoadsHeader(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        return Journal([b"header", *journal.records], journal.checkpoint)


class Reorders(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        return Journal(sorted(journal.records, reverse=True), journal.checkpoint)


class StoresText(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record.decode("utf-8", "replace").encode(), done)


class TruncatesLargeRecords(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record[:65_535], done)


class HasLittleEndianKeys(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        keys = sorted(range(len(self.records)), key=lambda key: key.to_bytes(8, "little"))
        return Journal([self.records[key] for key in keys], journal.checkpoint)


class HasFourDigitKeys(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        keys = sorted(range(len(self.records)), key="{:04}".format)
        return Journal([self.records[key] for key in keys], journal.checkpoint)


class HasTwoByteKeys(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, done)
        if len(self.records) > 2**16:
            self.records[0] = self.records.pop()


class LoadsOnePage(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        return Journal(journal.records[:1000], journal.checkpoint)


class HasSmallMap(MemoryStorage):
    """Has the default size of LMDB, and does not report it."""

    def __init__(self) -> None:
        super().__init__(quota=10 * 2**20)

    def can_store_checkpoint(self, size: int) -> bool:
        return True


class StopsAtDamagedRecord(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        intact = takewhile(lambda record: not record.endswith(b"?"), journal.records)
        return Journal(list(intact), journal.checkpoint)


class SkipsDamagedCheckpoint(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        return Journal(journal.records) if (journal.checkpoint or b"").endswith(b"?") else journal


class VerifiesOnlyRecords(MemoryStorage):
    async def load(self) -> Journal:
        if any(record.endswith(b"?") for record in self.records):
            raise OSError("a record has a wrong checksum")
        return await super().load()


class RequeuesWhenBatchIsFull(SlowStorage):
    """Moves the record that exceeds a batch of 16 MiB to the back of the queue."""

    batch_size = 0

    def later(self, call: Callable[[bytes, Done], None], record: bytes, done: Done) -> None:
        self.batch_size += len(record)
        if self.batch_size > 16 * 2**20:
            self.batch_size = 0
            call = partial(super().later, call)
        super().later(call, record, done)


class DropsEqualRecords(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        return Journal(list(dict.fromkeys(journal.records)), journal.checkpoint)


class MovesSyncedRecords(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, done)
        if sync:
            self.records.insert(0, self.records.pop())


class OverwritesAfterRestart(MemoryStorage):
    """Numbers records from 0 again after each load."""

    count = 0

    async def load(self) -> Journal:
        self.count = 0
        return await super().load()

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, lambda error: None)
        self.records[self.count] = self.records.pop()
        self.count += 1
        done(None)


# --- done -----------------------------------------------------------------------------------------


class CallsDoneTwice(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, done)
        done(None)


class CallsDoneInThread(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, lambda error: None)
        thread = Thread(target=done, args=(None,))
        thread.start()
        thread.join()


class NeverCallsDone(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, lambda error: None)


class AwaitsAppend(MemoryStorage):
    async def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:  # type: ignore[override]
        super().append(record, done)


class AnswersSyncedRecordsFirst(SlowStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, (lambda error: None) if sync else done)
        if sync:
            done(None)


class ForgetsWritesDuringCommit(MemoryStorage):
    """Does not start another commit for the records that arrive during one."""

    def __init__(self) -> None:
        super().__init__()
        self.queue: list[tuple[Callable[[bytes, Done], None], bytes, Done]] = []
        self.commit: asyncio.Task[None] | None = None

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        self.put(super().append, record, done)

    def checkpoint(self, record: bytes, done: Done) -> None:
        self.put(super().checkpoint, record, done)

    def put(self, call: Callable[[bytes, Done], None], record: bytes, done: Done) -> None:
        self.queue.append((call, record, done))
        if self.commit is None or self.commit.done():
            self.commit = asyncio.create_task(self.write())

    async def write(self) -> None:
        batch, self.queue = self.queue, []
        await asyncio.sleep(0.001)
        for call, record, done in batch:
            call(record, done)


class LosesAppendsInsideDone(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, lambda error: None)
        records = list(self.records)
        done(None)
        self.records[:] = records


class ReordersAppendsInsideDone(SlowStorage):
    """Stores a record from inside `done` before those that are pending."""

    in_done = False

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        def call_done(error: Exception | None) -> None:
            self.in_done = True
            done(error)
            self.in_done = False

        if self.in_done:
            MemoryStorage.append(self, record, done)
        else:
            self.later(super().append, record, call_done)


class CallsDoneAfterClose(SlowStorage):
    async def close(self) -> None:
        """Keep the journal open."""

    def later(self, call: Callable[[bytes, Done], None], record: bytes, done: Done) -> None:
        asyncio.get_running_loop().call_soon(done, None)
        self.records.append(record)


class LeavesCallbacksScheduled(MemoryStorage):
    """Stores immediately, and does not wait for its callbacks in `close`."""

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, partial(_call_soon, done))

    def checkpoint(self, record: bytes, done: Done) -> None:
        super().checkpoint(record, partial(_call_soon, done))


# --- crashes --------------------------------------------------------------------------------------


class WritesBufferAtClose(MemoryStorage):
    def __init__(self) -> None:
        super().__init__()
        self.buffer: list[bytes] = []

    async def load(self) -> Journal:
        self.buffer = []
        return await super().load()

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        self.buffer.append(record)
        done(None)

    async def close(self) -> None:
        self.records += self.buffer
        self.buffer = []
        await super().close()


class NeverFlushes(MemoryStorage):
    """Survives a crash of its process, but not of its machine."""


class CannotReplaceTornRecord(MemoryStorage):
    def __init__(self) -> None:
        super().__init__(may_tear=True)

    def drop_last(self) -> None:
        """Do nothing."""


class HidesThatItTears(MemoryStorage):
    """Its suite has the hook `tear`, but it does not return `may_tear`."""


# --- checkpoints ----------------------------------------------------------------------------------


class KeepsRecordsBeforeCheckpoint(MemoryStorage):
    def checkpoint(self, record: bytes, done: Done) -> None:
        self.stored_checkpoint = record
        done(None)


class IgnoresRecordsAfterCheckpoint(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        return journal if journal.checkpoint is None else Journal([], journal.checkpoint)


class DeletesOnePage(MemoryStorage):
    def checkpoint(self, record: bytes, done: Done) -> None:
        rest = self.records[1000:]
        super().checkpoint(record, lambda error: None)
        self.records += rest
        done(None)


class SortsCheckpointsAsText(MemoryStorage):
    count = 0

    def checkpoint(self, record: bytes, done: Done) -> None:
        self.count += 1
        is_last = str(self.count) == max(map(str, range(self.count + 1)))
        super().checkpoint(record if is_last else self.stored_checkpoint or b"", done)


class RemovesRecordsInSecondStep(SlowStorage):
    def checkpoint(self, record: bytes, done: Done) -> None:
        def store(record: bytes, done: Done) -> None:
            self.stored_checkpoint = record
            self.later(remove, record, done)

        def remove(record: bytes, done: Done) -> None:
            MemoryStorage.checkpoint(self, record, done)

        self.later(store, record, done)

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        self.later(super().append, record, done)


class StoresCheckpointAsText(MemoryStorage):
    def checkpoint(self, record: bytes, done: Done) -> None:
        super().checkpoint(record.decode("utf-8", "replace").encode(), done)


class RemovesRecordsBeforeCheckpoint(SlowStorage):
    """Removes the records immediately, and stores the checkpoint later."""

    def checkpoint(self, record: bytes, done: Done) -> None:
        self.records.clear()
        super().checkpoint(record, done)


class StoresRecordsBeforeCheckpoint(SlowStorage):
    """Stores records immediately, even if an earlier checkpoint is pending."""

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        self.records.append(record)
        self.pending.append(asyncio.get_running_loop().call_soon(done, None))

    def checkpoint(self, record: bytes, done: Done) -> None:
        replaced = len(self.records)

        def replace() -> None:
            self.stored_checkpoint = record
            del self.records[:replaced]
            done(None)

        self.pending.append(asyncio.get_running_loop().call_soon(replace))


# --- refused writes -------------------------------------------------------------------------------


class RaisesWhenFull(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        def call_done(error: Exception | None) -> None:
            if error is not None:
                raise error
            done(None)

        super().append(record, call_done)


class HidesRefusals(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, lambda error: done(None))


class DropsOldRecordsWhenFull(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        while self.quota is not None and self.records and self.size + len(record) > self.quota:
            self.records.pop(0)
        super().append(record, done)


class AppendsAfterRefusal(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        self._error = None
        super().append(record, done)


class AppendsAfterRefusedCheckpoint(MemoryStorage):
    def checkpoint(self, record: bytes, done: Done) -> None:
        super().checkpoint(record, done)
        self._error = None


class RemovesRecordsBeforeRefusedCheckpoint(MemoryStorage):
    def checkpoint(self, record: bytes, done: Done) -> None:
        self.records.clear()
        super().checkpoint(record, done)


class KeepsPartOfRefusedBatch(MemoryStorage):
    """Stores the records of one turn together, and refuses all if the last one does not fit."""

    def __init__(self) -> None:
        super().__init__()
        self.batch: list[tuple[bytes, Done]] = []

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        self.batch.append((record, done))
        if len(self.batch) == 1:
            asyncio.get_running_loop().call_soon(self.write)

    def write(self) -> None:
        batch, self.batch = self.batch, []
        answers: list[Exception | None] = []
        for record, _ in batch:
            super().append(record, answers.append)
        for _, done in batch:
            done(answers[-1])


class StoresQueuedRecordsAfterRefusal(SlowStorage):
    """Checks for an earlier error when a record is queued, but not when it is stored."""

    def later(self, call: Callable[[bytes, Done], None], record: bytes, done: Done) -> None:
        error = self._error

        def store(record: bytes, done: Done) -> None:
            first, self._error = self._error, error
            call(record, done)
            self._error = first or self._error

        super().later(store, record, done)


class RejectsBeforeEarlierCallbacks(SlowStorage):
    def later(self, call: Callable[[bytes, Done], None], record: bytes, done: Done) -> None:
        if self._error is None:
            super().later(call, record, done)
        else:
            done(self._error)


class NeverFitsCheckpoint(BoundedStorage):
    def can_store_checkpoint(self, size: int) -> bool:
        return False


class AlwaysFitsCheckpoint(BoundedStorage):
    def can_store_checkpoint(self, size: int) -> bool:
        return True


class IgnoresUsedSpace(BoundedStorage):
    def free_space(self) -> int | None:
        return self.quota


# --- close ----------------------------------------------------------------------------------------


class ClosesOnce(MemoryStorage):
    closed = False

    async def load(self) -> Journal:
        self.closed = False
        return await super().load()

    async def close(self) -> None:
        if self.closed:
            raise RuntimeError("closed twice")
        self.closed = True
        await super().close()


class AlwaysReportsCrash(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        return Journal(journal.records, journal.checkpoint, unclean_shutdown=bool(self.records))


class WritesAfterClose(MemoryStorage):
    async def close(self) -> None:
        """Keep the journal open."""


class LeavesTaskRunning(MemoryStorage):
    async def load(self) -> Journal:
        self.task = asyncio.create_task(self.run())
        return await super().load()

    async def run(self) -> None:
        await asyncio.sleep(3600)


class ClosesOnlyAfterLoad(MemoryStorage):
    async def close(self) -> None:
        if self._error is not None and not self.records:
            raise RuntimeError("closed before load")
