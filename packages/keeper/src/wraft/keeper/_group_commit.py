"""Runs transactions in a thread. Queued jobs share one transaction, and therefore one fsync.

Transactions are short, and the jobs whose room and client address have recently used the least
time go first. So a quiet room waits for two transactions, however many jobs another address has
queued, and in however many rooms.
"""

import asyncio
import concurrent.futures
import heapq
import logging
import time
from collections import defaultdict, deque
from collections.abc import Callable, Sequence
from itertools import chain, islice
from pathlib import Path
from typing import Any, Final, Generic, NamedTuple, TypeVar

from wraft.keeper._database import Database, DatabaseDamagedError, DatabaseError
from wraft.keeper._sqlite import SqliteDatabase
from wraft.keeper._stored_copy import FULL, Limits, RejectionError, Transaction, choose_part

logger = logging.getLogger("wraft.keeper")

T = TypeVar("T")

SECONDS_IN_DAY: Final = 86_400
_MAX_JOBS: Final = 64
"""Jobs per transaction. PostgreSQL reserves this many locks for each connection."""
_WORK_SECONDS: Final = 0.01
"""After this time a transaction begins no further job."""
_HALF_LIFE: Final = 10.0
"""The half-life, in seconds, of the time charged to a room."""
_REPORT_SECONDS: Final = 60.0
_UNAVAILABLE: Final = (
    "The server that keeps the copy cannot use its database right now. Nothing is lost, and"
    " changes stay pending. If this continues, tell the owner of the site."
)


def open_database(location: str) -> Database:
    """Open SQLite in a directory, or PostgreSQL at a `postgresql://` URL.

    :raises DatabaseError: the database cannot be opened
    """
    if location.startswith(("postgresql://", "postgres://")):
        try:
            from wraft.keeper._postgresql import PostgresqlDatabase  # noqa: PLC0415  an extra
        except ImportError as error:
            raise DatabaseError(
                'the PostgreSQL driver is missing. Run: pip install "psycopg[binary]"'
            ) from error
        return PostgresqlDatabase(location)
    if "://" in location:
        raise DatabaseError("expected a directory, or a URL that starts with postgresql://")
    return SqliteDatabase(Path(location))


class Job(NamedTuple, Generic[T]):
    """`work` runs in the thread, perhaps twice. Then `done` runs in the event loop, once."""

    room: bytes | None
    work: Callable[[Transaction], T]
    done: Callable[[T | RejectionError], None]
    address: str | None = None
    """The client that is charged for its time, in addition to the room: new rooms cost nothing."""


class GroupCommit:
    """Runs the jobs of each room in order. `done` is called when a job is durable."""

    def __init__(self, limits: Limits) -> None:
        self.transactions = 0
        self.totals = (0, 0)
        """See `Transaction.totals`: the last that are known."""
        self._limits = limits
        self._part = choose_part()
        self._loop = asyncio.get_running_loop()
        self._thread = concurrent.futures.ThreadPoolExecutor(1, "wraft-keeper")
        self._database: Database
        self._damage: DatabaseDamagedError | None = None
        self._waiting: defaultdict[bytes | None, deque[Job[Any]]] = defaultdict(deque)
        """A job stays in its room's queue until it has a result."""
        self._spent: dict[bytes | str | None, float] = {}
        """Recent seconds of each room and address. Used only within or between transactions."""
        self._next_halving = 0.0
        self._idle = asyncio.Event()
        self._idle.set()
        self._next_report = 0.0
        self._counted: tuple[int, int] | None = None
        """The date at which this process last counted the days, and their number."""

    async def open(self, location: str) -> None:
        """See `open_database`. Damage fails each job instead, so that the site stays up."""
        try:
            self._database = await self._loop.run_in_executor(self._thread, open_database, location)
        except DatabaseDamagedError as error:
            self._damage = error
        except BaseException:
            self._thread.shutdown(wait=False)
            raise

    async def close(self) -> None:
        """Finish all jobs, and close the database."""
        await self._idle.wait()
        if self._damage is None:
            await self._loop.run_in_executor(self._thread, self._database.close)
        self._thread.shutdown()

    def add(self, job: Job[T]) -> None:
        self._waiting[job.room].append(job)
        if self._idle.is_set():
            self._idle.clear()
            self._loop.call_soon(self._start)  # Other sockets may have a job in this turn, too.

    def _start(self) -> None:
        if (now := time.monotonic()) >= self._next_halving:
            self._next_halving = now + _HALF_LIFE
            self._spent = {key: spent / 2 for key, spent in self._spent.items() if spent > 0.001}
        rooms = heapq.nsmallest(_MAX_JOBS, self._waiting, key=self._recent_seconds)
        jobs = list(islice(chain.from_iterable(self._waiting[room] for room in rooms), _MAX_JOBS))
        self.transactions += 1
        self._thread.submit(
            lambda: self._loop.call_soon_threadsafe(self._finish, jobs, self._run(jobs))
        )

    def _recent_seconds(self, room: bytes | None) -> float:
        return self._spent.get(room, 0) + self._spent.get(self._waiting[room][0].address, 0)

    def _finish(self, jobs: Sequence[Job[Any]], results: Sequence[object]) -> None:
        jobs = jobs[: len(results)]
        for job in jobs:
            self._waiting[job.room].popleft()
            if not self._waiting[job.room]:
                del self._waiting[job.room]
        is_running = bool(self._waiting)
        if is_running:
            self._start()
        for job, result in zip(jobs, results, strict=True):
            try:
                job.done(result)
            except Exception:  # The other jobs must still get their answers.
                logger.exception("the keeper has failed to answer")
        if not is_running:
            if self._waiting:
                self._start()
            else:
                self._idle.set()

    # --- in the thread ----------------------------------------------------------------------------

    def _run(self, jobs: Sequence[Job[Any]], *, is_retry: bool = False) -> list[object]:
        if self._damage is not None:
            return [self._explain(self._damage)] * len(jobs)
        transaction = None
        try:
            transaction = Transaction(
                self._database,
                self._limits,
                {job.room for job in jobs if job.room is not None},
                today=self._today(),
                notes_use=not is_retry,
            )
            results = self._work(jobs, transaction)
            self.totals = transaction.commit(self._part) or self.totals
        except Exception as error:  # noqa: BLE001  it is logged, and must not end the thread
            self._database.rollback()
            if is_retry or (transaction is None and isinstance(error, DatabaseError)):
                return [self._explain(error)] * len(jobs)
            # One job must not make the others fail. On a full disk, those that only read succeed.
            # If the commit was durable after all, the job is like a message that came twice.
            return [self._run([job], is_retry=True)[0] for job in jobs]
        return results

    def _work(self, jobs: Sequence[Job[Any]], transaction: Transaction) -> list[object]:
        """Return the results of as many of the first jobs as there is time for."""
        results: list[object] = []
        began = before = time.monotonic()
        for job in jobs:
            results.append(_attempt(job, transaction))
            now = time.monotonic()
            for key in {job.room, job.address} - {None}:
                self._spent[key] = self._spent.get(key, 0) + now - before
            if now - began > _WORK_SECONDS:
                break
            before = now
        return results

    def _today(self) -> int:
        """Return on how many different dates the keeper has run.

        Copies age by this count, so a clock that jumps by years in either direction adds one day.
        """
        database = self._database
        date = int(time.time() // SECONDS_IN_DAY)
        if self._counted is None or self._counted[0] != date:
            try:
                database.begin(())
                database.execute(
                    "INSERT INTO keeper_days VALUES (?) ON CONFLICT DO NOTHING", (date,)
                )
                database.commit()
            except DatabaseError as error:
                if not error.is_full:  # On a full disk the copies must stay readable.
                    raise
                database.rollback()
            ((days,),) = database.execute("SELECT COUNT(*) FROM keeper_days")
            self._counted = date, days
        return self._counted[1]

    def _explain(self, error: Exception) -> RejectionError:
        is_expected = isinstance(error, DatabaseError)
        if time.monotonic() >= self._next_report:
            self._next_report = time.monotonic() + _REPORT_SECONDS
            details = None if is_expected else error
            logger.error("the keeper's database has failed: %s", error, exc_info=details)
        if isinstance(error, DatabaseError) and error.is_full:
            return RejectionError("full", FULL)
        return RejectionError("unavailable", _UNAVAILABLE)


def _attempt[T](job: Job[T], transaction: Transaction) -> T | RejectionError:
    try:
        return job.work(transaction)
    except RejectionError as refusal:
        return refusal
