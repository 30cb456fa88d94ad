"""Writes to the database in a thread.

A commit waits for the disk, and any commit may take seconds. So the event loop makes none: it must
send heartbeats meanwhile. Everything that is appended during a commit goes into the next one: the
slower the disk, the larger the commits. The event loop wakes once a commit.
"""

import asyncio
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from queue import SimpleQueue
from typing import TypeVar

from msgspec import Struct

from wraft.core import Journal, StorageError
from wraft.storage.sqlite.database import Database
from wraft.storage.sqlite.error_mapping import storage_error

Done = Callable[[Exception | None], None]
_T = TypeVar("_T")


class Job(Struct, frozen=True, gc=False):
    """A record to append, or a checkpoint that replaces everything before it."""

    content: bytes
    done: Done
    is_checkpoint: bool = False


class Writer:
    """Writes jobs in the order of `put`, until `stop`.

    The database belongs to the thread.

    :param loop: the event loop that calls each `done`
    """

    def __init__(self, database: Database, loop: asyncio.AbstractEventLoop) -> None:
        self.loaded: asyncio.Future[Journal] = loop.create_future()
        self.stopped: asyncio.Future[None] = loop.create_future()
        self._database = database
        self._loop = loop
        self._stopping = False
        self._problem: StorageError | None = None
        """The first error. Every later job fails with it."""
        self._new: deque[Job] = deque()
        """Jobs that are not started yet."""
        self._queue: SimpleQueue[Job | None] = SimpleQueue()
        # A daemon: a process that exits without `close` is a crash, and must not wait for it.
        self._thread = threading.Thread(target=self._run, name="wraft-storage-sqlite", daemon=True)
        self._thread.start()

    def put(self, job: Job) -> None:
        """Write a job after all earlier ones.

        Writing starts in the next turn of the event loop. Before that the caller would only
        compete with the thread for the interpreter, and messages that it sends would leave later.
        """
        self._new.append(job)
        if len(self._new) == 1:
            self._loop.call_soon(self._hand_over)

    @property
    def is_open(self) -> bool:
        """Whether the file is open and `request_stop` was not called."""
        return not self._stopping and not self.stopped.done() and self._database.is_open

    def request_stop(self) -> None:
        """Write all earlier jobs and close the file, without waiting for it."""
        if not self._stopping:
            self._stopping = True
            self._hand_over()
            self._queue.put(None)

    async def stop(self) -> None:
        """Write all earlier jobs, call their `done`, and close the file."""
        self.request_stop()
        if asyncio.get_running_loop() is self._loop:
            await asyncio.shield(self.stopped)
        self._thread.join()

    # --- in the event loop ---------------------------------------------------------------------

    def _hand_over(self) -> None:
        while self._new:
            self._queue.put(self._new.popleft())

    def _finish(self, dones: list[Done], problem: StorageError | None) -> None:
        for done in dones:
            try:
                done(problem)
            except Exception as error:  # noqa: BLE001  the others must still be called
                asyncio.get_running_loop().call_exception_handler(
                    {"message": "the done callback of a write failed", "exception": error}
                )

    # --- in the thread -------------------------------------------------------------------------

    def _run(self) -> None:
        try:
            journal = self._database.read()
        except Exception as error:  # noqa: BLE001  `loaded` raises it
            self._call_in_loop(_resolve, self.stopped, None)
            self._call_in_loop(_fail, self.loaded, storage_error(error, self._database.path))
        else:
            self._call_in_loop(_resolve, self.loaded, journal)
            self._serve()
            self._database.close()
            self._call_in_loop(_resolve, self.stopped, None)

    def _serve(self) -> None:
        self._problem = self._attempt(self._database.start_writing)
        while self._write_next():
            pass

    def _write_next(self) -> bool:
        """Wait for jobs and write them. Return whether there may be more.

        While it waits, the thread must refer to no earlier job: its `done` may lead to the storage,
        which could never be collected.
        """
        queue = self._queue
        batch: list[Job] = []
        job = queue.get()
        while job is not None:
            batch.append(job)
            if not queue.qsize():
                break
            job = queue.get_nowait()
        if batch:
            problem = self._write(batch)
            self._call_in_loop(self._finish, [one.done for one in batch], problem)
            if self._database.is_log_long:
                self._database.merge_log()
        return job is not None

    def _write(self, batch: list[Job]) -> StorageError | None:
        """Write all jobs in one commit. Return the error of this commit or an earlier one."""
        if self._problem is not None:
            return self._problem
        checkpoint: bytes | None = None
        records: list[bytes] = []
        for job in batch:
            if job.is_checkpoint:
                # It replaces the records before it, so they need not be written.
                checkpoint = job.content
                records = []
            else:
                records.append(job.content)
        self._problem = self._attempt(self._database.write, checkpoint, records)
        return self._problem

    def _attempt(self, change: Callable[..., None], *arguments: object) -> StorageError | None:
        try:
            change(*arguments)
        except Exception as error:  # noqa: BLE001  each `done` receives it
            return storage_error(error, self._database.path)
        return None

    def _call_in_loop(self, callback: Callable[..., None], *arguments: object) -> None:
        # If the event loop is closed, no caller is left.
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(callback, *arguments)


def _resolve(future: asyncio.Future[_T], result: _T) -> None:
    if not future.done():
        future.set_result(result)


def _fail(future: asyncio.Future[_T], error: Exception) -> None:
    if not future.done():
        future.set_exception(error)
