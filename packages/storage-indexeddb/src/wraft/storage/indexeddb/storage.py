"""The journal of a running member: each record is on the disk before its `done` is called.

A commit takes milliseconds, however many records are in it. So everything that is appended during a
transaction goes into the next one. A second transaction runs at the same time only for many bytes:
two small ones would wait for each other, and each would take half as many records.

Only one window can write to a journal. Each transaction adds a key that must be new, so if two
windows have loaded the same journal, the second one to write fails. A checkpoint removes the old
keys, but puts back the first key that its writer used, because that is the key that another window
would try next.
"""

import asyncio
import secrets
from collections import deque
from collections.abc import Callable, Iterable
from typing import Any, TypeVar

from wraft.core import Journal, StorageError
from wraft.storage.indexeddb.browser import Browser, storage_error
from wraft.storage.indexeddb.connection import DatabaseConnection, open_connection
from wraft.storage.indexeddb.journal import (
    HEAD,
    STORE,
    Checkpoint,
    Records,
    encode_block,
    read_blocks,
)
from wraft.storage.indexeddb.names import JOURNAL, check_name

Done = Callable[[Exception | None], None]

MOST_TRANSACTIONS = 2
"""The most transactions at the same time."""
SECOND_TRANSACTION = 64 * 1024
"""Bytes of waiting records for which a second transaction starts beside the first."""
_SPARE = 1024 * 1024
"""Bytes that a browser may write beside a checkpoint."""


class IndexedDbStorage:
    """One member's journal in the database `name`. Creates the database if there is none.

    Call `load` once, before anything else. After an error, every later write fails: make a new
    object to continue.

    :param name: a name that `journal_name` returned
    :param on_lost: called once if the database is removed while this object is in use. Every later
        write fails
    :param purpose: what the database is for; see `names`
    :raises InvalidConfig: `name` is no name for this purpose
    """

    __slots__ = (
        "_acknowledged",
        "_browser",
        "_calling",
        "_checkpoint",
        "_connection",
        "_dones",
        "_first",
        "_free_space",
        "_fresh",
        "_idle",
        "_last",
        "_limit",
        "_name",
        "_on_complete",
        "_on_lost",
        "_problem",
        "_records",
        "_running",
        "_size",
        "_writer",
        "used",
    )

    used: int
    """Bytes of the journal. The browser needs more for it."""

    def __init__(
        self,
        browser: Browser,
        name: str,
        *,
        on_lost: Callable[[StorageError], None] | None = None,
        purpose: str = JOURNAL,
    ) -> None:
        self._browser = browser
        self._name = check_name(name, purpose)
        self._on_lost = on_lost
        self._fresh = True
        self._problem: StorageError | None = StorageError("The database is not loaded yet.")
        self._connection: DatabaseConnection | None = None
        self._on_complete: Any = None
        self._free_space = FreeSpace(browser)
        self.used = 0
        self._last = self._acknowledged = 0
        # What waits for the next transaction: a checkpoint, if there is one, and then records.
        self._checkpoint: bytes | None = None
        self._records: list[bytes] = []
        self._size = 0
        """Bytes of the waiting records."""
        self._dones: list[Done] = []
        self._running: deque[tuple[Any, int, list[Done]]] = deque()
        """Transactions, oldest first: each with its last number and its `done` callbacks."""
        self._limit = MOST_TRANSACTIONS
        self._writer = 1 << 31 | secrets.randbits(31)  # always five bytes in MessagePack
        self._calling = False
        """Whether `done` callbacks are being called."""
        self._idle: asyncio.Event | None = None

    async def load(self) -> Journal:
        """Read and check the whole journal.

        :raises JournalDamaged: data is missing or changed
        :raises WrongJournal: the database belongs to another member
        :raises UnsupportedVersion: it has another format
        :raises StorageError: it cannot be read or created
        :raises RuntimeError: the storage was loaded or closed before
        """
        if not self._fresh:
            raise RuntimeError("a storage loads only once: make a new one")
        self._fresh = False
        connection = await open_connection(
            self._browser, self._name, on_lost=self._lose, on_aborted=self._fail
        )
        try:
            blocks = await connection.read(self._name)
            found = read_blocks(self._name, blocks)
            if found.has_refused:
                await connection.remove_above(found.last)
            await self._free_space.ask()
        except BaseException as error:
            connection.close()
            self._free_space.close()
            if connection.problem is not None and isinstance(error, StorageError):
                raise connection.problem from error
            raise
        if connection.problem is not None:
            connection.close()
            raise connection.problem
        self._connection = connection
        self._on_complete = connection.proxy(self._complete)
        self.used = sum(map(len, blocks))
        self._last = self._acknowledged = found.last
        self._first = found.last + 1
        self._problem = None
        return found.journal

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:  # noqa: ARG002  see `sync` below
        """Store a record after all others. Returns at once.

        `done` is called with None once the record is on the disk, or with an error. After an error,
        everything acknowledged before is intact.

        :param sync: has no effect, because every transaction is durable
        :raises TypeError: `record` is not bytes. Nothing is stored, and `done` is not called
        """
        _check_record(record)
        if self._problem is not None:
            done(self._problem)
            return
        self._records.append(record)
        self._size += len(record)
        self._dones.append(done)
        if not self._running or self._size >= SECOND_TRANSACTION:
            self._begin()

    def checkpoint(self, record: bytes, done: Done) -> None:
        """Replace everything stored before by one record. Calls `done` as `append` does."""
        _check_record(record)
        if self._problem is not None:
            done(self._problem)
            return
        # It replaces the waiting records, so they need not be written.
        self._checkpoint = record
        self._records.clear()
        self._size = 0
        self._dones.append(done)
        self._begin()

    def free_space(self) -> int | None:
        """Return about how many bytes this site may still store. None: the browser does not say."""
        return self._free_space.estimate()

    @property
    def quota(self) -> int | None:
        """Bytes that this site may store in all. None: the browser does not say."""
        return self._free_space.quota

    def can_store_checkpoint(self, size: int) -> bool:
        """Whether a checkpoint of `size` bytes fits for certain.

        The browser writes it to its own log first, and beside the data that it replaces.
        """
        free = self._free_space.estimate()
        return free is None or 2 * size + _SPARE <= free

    async def close(self) -> None:
        """Store everything that was appended, call each `done`, and close the database. Idempotent.

        Later writes fail with `StorageError`.
        """
        self._fresh = False
        if self._problem is None:
            self._problem = StorageError("The database is closed. Make a new storage and load it.")
        if self._running or self._dones:
            self._idle = self._idle or asyncio.Event()
            await self._idle.wait()
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()
            self._free_space.close()

    def _begin(self) -> None:
        """Start a transaction with everything that waits, if another one may run now.

        A transaction with a checkpoint runs alone. If one before it failed, its records would have
        no gap before them and would count; so it waits, and the next ones wait for it.
        """
        connection = self._connection
        if connection is None or self._calling or len(self._running) >= self._limit:
            return
        if self._checkpoint is not None and self._running:
            return
        last = self._last
        transaction: Any = None
        try:
            transaction = connection.begin(self._on_complete)
            store = transaction.objectStore(STORE)
            if self._checkpoint is not None:
                last = self._put_checkpoint(store, self._checkpoint, last)
                self._limit = 1
            if self._records:
                block = encode_block(
                    Records(last + 1, self._acknowledged, self._records, self._writer)
                )
                store.add(self._browser.to_js(block), last + 1)
                last += len(self._records)
                self._free_space.subtract(len(block))
                self.used += len(block)
            # Without this, the browser would first ask the page for more requests.
            transaction.commit()
        except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
            if transaction is not None:
                connection.abort(transaction)
            self._fail(storage_error(error))
            return
        self._last = last
        self._running.append((transaction, last, self._dones))
        self._clear_waiting()

    def _clear_waiting(self) -> None:
        self._checkpoint, self._records, self._dones, self._size = None, [], [], 0

    def _put_checkpoint(self, store: Any, content: bytes, last: int) -> int:
        number = last + 1
        block = encode_block(Checkpoint(number, content, self._writer))
        store.add(self._browser.to_js(block), number)
        self.used = len(block)
        if last > HEAD:
            store.delete(self._browser.key_range.bound(HEAD + 1, last))
        if self._first <= last:
            placeholder = encode_block(Checkpoint(self._first, b""))
            store.add(self._browser.to_js(placeholder), self._first)
            self.used += len(placeholder)
        self._free_space.subtract(self.used)
        return number

    def _complete(self, _event: Any) -> None:
        """The oldest transaction is on the disk. Transactions complete in order."""
        _, self._acknowledged, dones = self._running.popleft()
        self._limit = MOST_TRANSACTIONS
        # Everything that these callbacks append goes into one transaction.
        self._calling = True
        call_each(dones, None)
        self._calling = False
        if self._dones and (not self._running or self._size >= SECOND_TRANSACTION):
            self._begin()
        self._check_idle()

    def _fail(self, error: StorageError) -> None:
        """Fail everything that is not acknowledged, and every later write.

        A second transaction that was already running may still succeed. The next load removes what
        it wrote.
        """
        if self._problem is None:
            self._problem = error
        refused = [done for _, _, dones in self._running for done in dones] + self._dones
        for transaction, _, _ in self._running:
            transaction.oncomplete = None
        self._running.clear()
        self._clear_waiting()
        call_each(refused, error)
        self._check_idle()

    def _check_idle(self) -> None:
        if self._idle is not None and not self._running and not self._dones:
            self._idle.set()

    def _lose(self, error: StorageError) -> None:
        self._fail(error)
        self._problem = error  # more precise than the errors of the transactions that it aborted
        if self._on_lost is not None:
            self._on_lost(error)


def _check_record(record: bytes) -> None:
    if not isinstance(record, bytes):
        raise TypeError(f"record must be bytes, not {type(record).__name__}")


T = TypeVar("T")


def call_each(callbacks: Iterable[Callable[[T], object]], argument: T) -> None:
    """Call each callback. Report an exception to the event loop, and continue with the next.

    The mistake of a caller must not stop the storage.
    """
    for callback in callbacks:
        try:
            callback(argument)
        except Exception as error:  # noqa: BLE001  the others must still be called
            asyncio.get_running_loop().call_exception_handler(
                {"message": "the done callback of a write failed", "exception": error}
            )


ASK_EVERY = 1024 * 1024
"""Bytes written between two requests to the browser. A request takes about a millisecond."""


class FreeSpace:
    """How much the browser still allows this site to store, without asking before every record.

    It is the last answer of the browser, minus what was written since then. What other pages write
    shows with the next answer.
    """

    def __init__(self, browser: Browser) -> None:
        self._browser = browser
        self._manager = browser.storage_manager
        self._proxies: list[Any] = []
        self.quota: int | None = None
        """Bytes that this site may store in all. None: the browser does not say."""
        self._free: int | None = None
        self._written = 0
        self._asking = False

    async def ask(self) -> None:
        """Wait for the first answer. Without an answer, free space and quota are unknown."""
        if not hasattr(self._manager, "estimate"):
            return
        answered: asyncio.Future[None] = asyncio.get_running_loop().create_future()

        def settled() -> None:
            self._asking = False
            if not answered.done():
                answered.set_result(None)

        def estimated(estimate: Any) -> None:
            # Browsers round these numbers, for privacy.
            self.quota = int(estimate.quota)
            self._free = max(self.quota - int(estimate.usage), 0)
            self._written = 0
            settled()

        def failed(_error: Any) -> None:
            settled()

        self._proxies = [self._browser.proxy(estimated), self._browser.proxy(failed)]
        self._start_request()
        await answered

    def subtract(self, size: int) -> None:
        """Count `size` bytes that were written."""
        self._written += size

    def estimate(self) -> int | None:
        """Return about how many bytes are free, or None if the browser does not say."""
        if self._free is None:
            return None
        if self._written >= ASK_EVERY and not self._asking:
            self._start_request()
        return max(self._free - self._written, 0)

    def close(self) -> None:
        """Ask no more. Idempotent."""
        if not self._asking:
            for proxy in self._proxies:
                proxy.destroy()
            self._proxies = []
        self._free = None

    def _start_request(self) -> None:
        self._asking = True
        self._manager.estimate().then(*self._proxies)
