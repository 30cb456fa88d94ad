"""Storages that break one guarantee each, and correct ones that are slow or limited."""

import asyncio
from collections.abc import Callable
from threading import Thread

from wraft.core.interfaces import Journal
from wraft.core.memory import MemoryStorage

Done = Callable[[Exception | None], None]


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


class LosesAppendsInsideDone(MemoryStorage):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, lambda error: None)
        records = list(self.records)
        done(None)
        self.records[:] = records


class ReordersAppendsInsideDone(SlowStorage):
    """Stores a record from inside ``done`` before those that are pending."""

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


# --- checkpoints ----------------------------------------------------------------------------------


class KeepsRecordsBeforeCheckpoint(MemoryStorage):
    def checkpoint(self, record: bytes, done: Done) -> None:
        self.stored_checkpoint = record
        done(None)


class IgnoresRecordsAfterCheckpoint(MemoryStorage):
    async def load(self) -> Journal:
        journal = await super().load()
        return journal if journal.checkpoint is None else Journal([], journal.checkpoint)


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


class NeverFitsCheckpoint(BoundedStorage):
    def can_store_checkpoint(self, size: int) -> bool:
        return False


class AlwaysFitsCheckpoint(BoundedStorage):
    def can_store_checkpoint(self, size: int) -> bool:
        return True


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


class ClosesOnlyAfterLoad(MemoryStorage):
    async def close(self) -> None:
        if self._error is not None and not self.records:
            raise RuntimeError("closed before load")
