"""Runs the storages of one conformance test, one after another, on the same medium."""

import threading
from collections.abc import Awaitable, Callable, Sequence
from types import TracebackType
from typing import Self

from wraft.core.interfaces import LoadedJournal, Storage
from wraft.testing.conformance.waiting import turns, until

Answer = tuple[str, Exception | None]
"""The name of a write, and the argument of its ``done``."""


class Medium:
    """A medium with a storage that is loaded. All storages are closed at the end.

    :param open_storage: returns a storage on this medium, which is not loaded
    :param crash: stops a storage, so that it writes nothing more
    :param timeout: seconds to wait for a write
    """

    def __init__(
        self,
        open_storage: Callable[[], Awaitable[Storage]],
        crash: Callable[[Storage], Awaitable[None]],
        timeout: float,
    ) -> None:
        self.storage: Storage
        """The current storage."""
        self.journal: LoadedJournal
        """What it has loaded."""
        self.answers: list[Answer] = []
        """All calls of ``done`` since the start of this storage, in order."""
        self._faults: list[AssertionError] = []
        self._open = open_storage
        self._crash = crash
        self._timeout = timeout
        self._storages: list[Storage] = []
        self._writes = 0

    async def __aenter__(self) -> Self:
        await self.start()
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        for storage in self._storages:
            await storage.close()

    async def start(self) -> LoadedJournal:
        """Open and load the next storage."""
        self.storage = await self._open()
        if not any(storage is self.storage for storage in self._storages):
            self._storages.append(self.storage)
        self.answers = []
        self._writes = 0
        self.journal = await self.storage.load()
        return self.journal

    async def restart(self) -> LoadedJournal:
        """Close the storage, and start the next one."""
        await self.storage.close()
        return await self.start()

    async def restart_after_crash(self) -> LoadedJournal:
        """Crash the storage, and start the next one."""
        await self._crash(self.storage)
        return await self.start()

    def append(self, record: bytes, name: str = "", *, sync: bool = False) -> None:
        """Append a record without waiting. Its answer has this name, or its number."""
        self._write(
            lambda done: self.storage.append(record, done, sync=sync), name or str(self._writes)
        )

    def checkpoint(self, record: bytes) -> None:
        """Write a checkpoint without waiting."""
        self._write(lambda done: self.storage.checkpoint(record, done), "checkpoint")

    def _write(self, call: Callable[[Callable[[Exception | None], None]], None], name: str) -> None:
        self._writes += 1
        answers, thread = self.answers, threading.get_ident()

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
            self._timeout,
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
        """Append records at once, and wait until they are durable."""
        for record in records:
            self.append(record)
        await self.stored()


def expect(
    journal: LoadedJournal, records: Sequence[bytes], checkpoint: bytes | None = None
) -> None:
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


def expect_first(journal: LoadedJournal, records: Sequence[bytes], at_least: int) -> None:
    """Check that the journal has the first of these records, and perhaps a torn one after them.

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
