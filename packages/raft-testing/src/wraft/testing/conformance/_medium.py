"""Writes to the storage under test, checks its callbacks, and compares what it loads."""

import inspect
import threading
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack, suppress
from typing import Any, NamedTuple, Protocol, Self

import anyio

from wraft.core.interfaces import Journal, Storage, TearingStorage
from wraft.testing.conformance._calls import interrupted_after, returned, shut_down
from wraft.testing.conformance._waiting import settle, turns, until

Done = Callable[[Exception | None], None]

_NUMBERING = "After a restart or a checkpoint, does the numbering continue from the highest key?"
_WIPED = "Does a checkpoint remove records that follow it in the same batch?"


class Hooks(Protocol):
    """The part of `StorageConformance` that gives access to a medium."""

    timeout: float

    def open(self) -> Awaitable[Storage]: ...

    def crash(self, storage: Storage) -> Awaitable[None]: ...


class Write(NamedTuple):
    """An append or a checkpoint."""

    record: bytes
    is_checkpoint: bool = False
    sync: bool = False

    def submit(self, storage: Storage, done: Done) -> None:
        """Pass this write to a storage.

        :raises AssertionError: the storage did not accept the call
        """
        name = "checkpoint" if self.is_checkpoint else "append"
        options = {} if self.is_checkpoint else {"sync": self.sync}
        try:
            result = getattr(storage, name)(self.record, done, **options)
        except Exception as error:
            raise AssertionError(f"{name} raised {error!r} instead of calling done") from error
        if inspect.iscoroutine(result):
            result.close()
            raise AssertionError(f"{name} is never awaited: define it without async")


class Medium:
    """One test's medium and the storage loaded from it. All storages are closed on exit."""

    def __init__(self, suite: Hooks, *, may_be_locked: bool = False) -> None:
        self.storage: Storage
        """The current storage."""
        self.journal: Journal
        """The journal that the current storage loaded."""
        self.writes: list[Write] = []
        """The writes to the current storage."""
        self.answers: list[Exception | None] = []
        """The argument of each call of `done` for these writes."""
        self._faults: list[str] = []
        self._suite = suite
        self._may_be_locked = may_be_locked
        self._storages: list[Storage] = []
        self._closing = False
        self._closed_writes = 0
        """How many writes preceded a `close` that has returned."""

    async def __aenter__(self) -> Self:
        try:
            await (self._start_when_unlocked() if self._may_be_locked else self.start())
        except BaseException:
            await self._close_all()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._close_all()
        self._check_faults()

    async def _close_all(self) -> None:
        self._closing = True
        async with AsyncExitStack() as stack:
            while self._storages:
                storage = self._storages.pop()
                stack.push_async_callback(shut_down, storage, storage.close, self._suite.timeout)

    # --- starts and stops -------------------------------------------------------------------------

    async def open(self) -> Storage:
        """Open a storage without loading it."""
        timeout = self._suite.timeout
        with interrupted_after(2 * timeout, "open"):
            self.storage = await returned(self._suite.open(), "open", timeout)
        if not any(storage is self.storage for storage in self._storages):
            self._storages.append(self.storage)
        return self.storage

    async def start(self) -> Journal:
        await self.open()
        self.writes, self.answers, self._closing = [], [], False
        self._closed_writes = 0
        timeout = self._suite.timeout
        with interrupted_after(2 * timeout, "load"):
            journal = await returned(self.storage.load(), "load", timeout)
        assert isinstance(journal, Journal), f"load returned {journal!r:.100}, not a Journal"
        assert not journal.may_tear or isinstance(self.storage, TearingStorage), (
            "a storage that returns may_tear=True needs the method drop_last"
        )
        self.journal = Journal(
            list(journal.records),
            journal.checkpoint,
            journal.may_tear,
            journal.unclean_shutdown,
            journal.last_synced,
        )
        return self.journal

    async def _start_when_unlocked(self) -> None:
        """Retry, because a server may need a moment to release the lock of a killed process."""
        deadline = anyio.current_time() + self._suite.timeout
        while anyio.current_time() < deadline:
            with suppress(Exception):
                await self.start()
                return
            await self._close_all()
            await settle()
        await self.start()

    async def close(self, last_writes: Sequence[Write] = ()) -> None:
        """Close the storage, in the same turn of the event loop as `last_writes`."""

        async def close() -> None:
            for write in last_writes:
                self.write(write)
            self._closing, count = True, len(self.writes)
            await self.storage.close()
            # In this task, because callbacks that are already scheduled run before the caller.
            self._closed_writes = count

        await shut_down(self.storage, close, self._suite.timeout)

    async def restart(self) -> Journal:
        await self.close()
        return await self.start()

    async def restart_after_crash(self) -> Journal:
        await self._suite.crash(self.storage)
        if len(self.answers) < len(self.writes):
            await settle()  # A thread or a server may complete the write that it has begun.
        return await self.start()

    async def verify(self) -> None:
        """Restart, and check that no acknowledged write is lost and nothing else has changed."""
        await self.close()
        self._check_faults()
        before, writes, acknowledged = self.journal, self.writes, self.acknowledged
        expect_prefix(await self.start(), before, writes, acknowledged)

    async def verify_after_crash(self) -> None:
        """Like `verify`, with a crash. Remove a torn record, as a member does."""
        before, writes, acknowledged = self.journal, self.writes, self.acknowledged
        await self.restart_after_crash()
        self.recover(before, writes, acknowledged)

    def recover(self, before: Journal, writes: Sequence[Write], acknowledged: int) -> None:
        """Check the journal that was loaded after a crash, and remove a torn record."""
        journal = self.journal
        if journal.may_tear and journal.records:
            written = {*before.records, *(write.record for write in writes)}
            if journal.records[-1] not in written:
                self.drop_last()
        expect_prefix(journal, before, writes, acknowledged)

    def drop_last(self) -> None:
        assert isinstance(self.storage, TearingStorage)
        self.storage.drop_last()
        self.journal.records = self.journal.records[:-1]

    # --- writes -----------------------------------------------------------------------------------

    @property
    def acknowledged(self) -> int:
        """How many writes the storage has reported as durable."""
        return self.answers.count(None)

    def append(self, record: bytes, done: Done | None = None, *, sync: bool = False) -> None:
        """Append a record without waiting."""
        self.write(Write(record, sync=sync), done)

    def checkpoint(self, record: bytes, done: Done | None = None) -> None:
        """Write a checkpoint without waiting."""
        self.write(Write(record, is_checkpoint=True), done)

    def write(self, write: Write, then: Done | None = None) -> None:
        """Write without waiting, and check how `done` is called."""
        number, answers, thread = len(self.writes), self.answers, threading.get_ident()
        self.writes.append(write)
        is_answered = False

        def done(error: Any) -> None:
            nonlocal is_answered
            if threading.get_ident() != thread:
                self._faults.append("done was called in another thread: use call_soon_threadsafe")
            elif is_answered:
                self._faults.append(f"done was called more than once for write {number}")
            elif not isinstance(error, Exception | None):
                self._faults.append(f"done got {error!r} instead of None or an exception")
            elif answers is self.answers and number < self._closed_writes:
                self._faults.append(
                    "done was called after close had returned: wait for the writes in flight and "
                    "for callbacks that are already scheduled on the event loop, or discard them"
                )
            elif number != len(answers) and not (self._closing and error):
                cause = (
                    "Is a write rejected immediately while earlier callbacks are pending?"
                    if error
                    else "Does a write lose its place in the queue, as when a batch is full?"
                )
                self._faults.append(
                    f"done was called for write {number} before write {len(answers)}, "
                    f"but must be called for all writes, in their order. {cause}"
                )
            is_answered = True
            answers.append(error)
            if then is not None:
                then(error)

        with interrupted_after(self._suite.timeout, "a write"):
            write.submit(self.storage, done)

    async def answered(self) -> list[Exception | None]:
        """Wait until `done` was called for every write. Each has its own timeout."""
        while len(self.answers) < len(self.writes):
            await self._next_answer()
        await turns()
        self._check_faults()
        return self.answers

    async def _next_answer(self) -> None:
        self._check_faults()
        count = len(self.answers)
        await until(
            lambda: len(self.answers) > count,
            f"done was called for only {count} of {len(self.writes)} writes. Is a write forgotten "
            "if it arrives during another one, or if it fails?",
            self._suite.timeout,
        )

    async def stored(self) -> None:
        """Wait until all writes are durable."""
        for write, error in zip(self.writes, await self.answered(), strict=True):
            assert error is None, (
                f"a write of {len(write.record)} bytes was refused: {error!r}. If space is "
                "limited, raise the limit, or report it as a BoundedStorage"
            )

    async def store(self, records: Sequence[bytes]) -> None:
        """Append records without waiting in between, and then wait until all are durable."""
        for record in records:
            self.append(record)
        await self.stored()

    def _check_faults(self) -> None:
        assert not self._faults, self._faults[0]


def expect(journal: Journal, records: Sequence[bytes], checkpoint: bytes | None = None) -> None:
    """Check that the journal has exactly this content.

    :raises AssertionError: with the first difference
    """
    difference = _difference(journal, records, checkpoint)
    assert difference is None, difference


def expect_prefix(
    journal: Journal, before: Journal, writes: Sequence[Write], acknowledged: int
) -> None:
    """Check that the journal results from the acknowledged writes, and possibly the next ones."""
    checkpoint, records = before.checkpoint, list(before.records)
    matches = [0] if _difference(journal, records, checkpoint) is None else []
    for count, write in enumerate(writes, 1):
        if write.is_checkpoint:
            checkpoint, records = write.record, []
        else:
            records.append(write.record)
        if len(records) == len(journal.records) and not _difference(journal, records, checkpoint):
            matches.append(count)
    if not matches:
        if acknowledged == len(writes):
            expect(journal, records, checkpoint)
        raise AssertionError(
            f"the journal is a mix that never existed: {len(journal.records)} records after the "
            f"checkpoint {_shorten(journal.checkpoint)}. Records must be stored whole and in "
            "order, and a checkpoint must replace them in one transaction or rename"
        )
    left = matches[-1]
    cause = "Is done called before the commit or flush, or does load return only a part?"
    if any(write.is_checkpoint for write in writes[:left]):
        cause += f" {_WIPED}"
    assert left >= acknowledged, (
        f"{acknowledged} writes were acknowledged, but only {left} are left. {cause}"
    )


def _difference(journal: Journal, records: Sequence[bytes], checkpoint: bytes | None) -> str | None:
    found = journal.records
    if journal.checkpoint != checkpoint:
        return f"the checkpoint is {_shorten(journal.checkpoint)} instead of {_shorten(checkpoint)}"
    if len(found) != len(records):
        if len(found) > len(records):
            cause = "Does a checkpoint leave old records behind, or is one stored twice?"
        elif checkpoint is None:
            cause = "Does load return only one page, or are records overwritten?"
        else:
            cause = f"{_WIPED} Does load return only one page? {_NUMBERING}"
        return f"{len(found)} records were loaded instead of {len(records)}. {cause}"
    for number, (loaded, written) in enumerate(zip(found, records, strict=True)):
        if loaded != written:
            is_moved = loaded in records
            cause = f"Do keys sort like numbers? {_NUMBERING}" if is_moved else "It was changed."
            return (
                f"record {number} of {len(records)} is {_shorten(loaded)} instead of "
                f"{_shorten(written)}. {cause}"
            )
    return None


def _shorten(record: bytes | None) -> str:
    return "None" if record is None else f"{record[:30]!r} ({len(record)} bytes)"
