"""The journal of a running member. Each record is on disk before its `done` is called.

A commit takes milliseconds however many records it contains, so everything appended during one
transaction goes into the next. Only one transaction runs at a time, so nothing is ever written
after a failed write.

If two windows have loaded the same journal, only the first to write can continue, however long the
other was frozen. Each transaction adds a key that must be new, and checks that there are no later
keys. If a checkpoint has already removed that key, the late block is stored, but it is never
acknowledged, and never loaded because it precedes the checkpoint.

A browser may drop the connection, as Safari does in background tabs. Writes then wait for a new
one, and continue only if the journal still ends with the block that this window wrote last.
"""

import asyncio
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

import msgspec
from msgspec import Struct

from wraft.core import Journal, MsgpackDecoder, StorageError
from wraft.core.errors import JournalDamaged
from wraft.storage.indexeddb._browser import OTHER_WRITER, Browser, damaged, storage_error
from wraft.storage.indexeddb._callbacks import call_each, resolve
from wraft.storage.indexeddb._connection import (
    ConnectionDropped,
    DatabaseConnection,
    open_connection,
)
from wraft.storage.indexeddb._journal import (
    HEAD,
    JOURNAL,
    STORE,
    SYNCED,
    Checkpoint,
    Records,
    check_name,
    encode_block,
    read_blocks,
)

Done = Callable[[Exception | None], None]

_SPARE = 1024 * 1024
"""Headroom for what a browser may write in addition to a checkpoint."""

_RECONNECT_DELAYS = (0, 1, 2, 4)
"""Seconds before each attempt to open the database again."""


class _Write(Struct):
    """What one transaction stores."""

    after: int  # the highest number before it
    has_checkpoint: bool
    blocks: dict[int, bytes]
    dones: list[Done]
    is_retry: bool = False
    transaction: Any = None
    newer: Any = None  # the request that counts the blocks of other windows

    def forget_transaction(self) -> None:
        """Ignore its completion."""
        if self.transaction is not None:
            self.transaction.oncomplete = None


class IndexedDbStorage:
    """A member's journal in the database `name`, which is created if necessary.

    Call `load` once, before anything else. After an error, every later write fails; create a new
    object to continue.

    :param name: a name that `journal_name` returned
    :param on_lost: called once if the database is removed while this object is in use, or if a
        dropped connection cannot be restored. Every later write fails
    :param purpose: what the database is for, which is part of its name (`journal_name`)
    :raises InvalidConfig: `name` is not valid for this purpose
    """

    is_transient = True
    """A window may close at any time; see `wraft.core.Config.voter_priority`."""

    used: int
    """The journal's size in bytes, excluding the browser's overhead."""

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
        self._failure: StorageError | None = StorageError("The database is not loaded yet.")
        self._connection: DatabaseConnection | None = None
        self._on_complete: Any = None
        self._free_space = FreeSpace(browser)
        self.used = 0
        self._last = 0
        self._tail: list[bytes] = []
        """The newest block that is known to be stored, if there is one."""
        # Queued for the next transaction: an optional checkpoint, followed by records.
        self._checkpoint: bytes | None = None
        self._records: list[bytes] = []
        self._dones: list[Done] = []
        self._running: _Write | None = None
        self._refused: deque[Done] = deque()
        """The callbacks that `_fail` has yet to call."""
        self._reconnecting: asyncio.Task[None] | None = None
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
        journal, blocks, self._last = await self._connect(create=True)
        self.used = sum(map(len, blocks))
        self._tail = blocks[-1:]
        self._failure = None
        return journal

    async def _connect(self, *, create: bool) -> tuple[Journal, list[bytes], int]:
        """Open the database. Return the journal, its blocks and its highest number."""
        connection = await open_connection(
            self._browser, self._name, on_lost=self._on_closed, on_aborted=self._fail, create=create
        )
        try:
            blocks = await connection.read(self._name)
            journal, last = read_blocks(self._name, blocks)
            if create:
                await self._free_space.ask()
        except BaseException as error:
            connection.close()
            if connection.error is not None and isinstance(error, StorageError):
                raise connection.error from error
            raise
        if connection.error is not None:
            connection.close()
            raise connection.error
        self._connection = connection
        self._on_complete = connection.proxy(self._complete)
        return journal, blocks, last

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:  # noqa: ARG002  see `sync` below
        """Append a record. Returns immediately.

        `done` is called with None once the record is on the disk, or with an error. After an error,
        everything acknowledged before is intact.

        :param sync: has no effect, because every transaction is durable
        :raises TypeError: `record` is not bytes. Nothing is stored, and `done` is not called
        """
        if not isinstance(record, bytes):
            raise _not_bytes(record)
        if self._failure is not None:
            self._reject(done)
            return
        self._records.append(record)
        self._dones.append(done)
        self._begin()

    def checkpoint(self, record: bytes, done: Done) -> None:
        """Replace the whole journal with one record. Calls `done` as `append` does."""
        if not isinstance(record, bytes):
            raise _not_bytes(record)
        if self._failure is not None:
            self._reject(done)
            return
        # It replaces the waiting records, so they need not be written.
        self._checkpoint = record
        self._records.clear()
        self._dones.append(done)
        self._begin()

    def free_space(self) -> int | None:
        """Return roughly how many more bytes this site may store, or None if unknown."""
        return self._free_space.estimate()

    @property
    def quota(self) -> int | None:
        """The total bytes that this site may store, or None if unknown."""
        return self._free_space.quota

    def can_store_checkpoint(self, size: int) -> bool:
        """Whether a checkpoint of `size` bytes is certain to fit.

        The browser first writes it to its own log, and then next to the data that it replaces.
        """
        free = self._free_space.estimate()
        return free is None or 2 * size + _SPARE <= free

    async def close(self) -> None:
        """Flush all pending writes, call their `done`, and close the database. Idempotent.

        Later writes fail with `StorageError`.
        """
        self._fresh = False
        if self._failure is None:
            self._failure = StorageError("The database is closed. Make a new storage and load it.")
        if self._running or self._dones:
            self._idle = self._idle or asyncio.Event()
            await self._idle.wait()
        if self._reconnecting is not None:
            await asyncio.wait([self._reconnecting])
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()

    def _begin(self) -> None:
        """Start a transaction with everything that is queued, unless one is in flight."""
        connection = self._connection
        if connection is None or self._running:
            return
        blocks: dict[int, bytes] = {}
        write = self._running = _Write(
            self._last, self._checkpoint is not None, blocks, self._dones
        )
        if self._checkpoint is not None:
            self._last += 1
            self.used = 0
            blocks[self._last] = encode_block(Checkpoint(self._last, self._checkpoint))
        if self._records:
            blocks[self._last + 1] = encode_block(Records(self._last + 1, self._records))
            self._last += len(self._records)
        size = sum(map(len, blocks.values()))
        self.used += size
        self._free_space.subtract(size)
        self._checkpoint = None
        self._records = []
        self._dones = []
        self._send(connection, write)

    def _send(self, connection: DatabaseConnection, write: _Write) -> None:
        key_range = self._browser.key_range
        try:
            write.transaction = connection.begin(self._on_complete)
            store = write.transaction.objectStore(STORE)
            write.newer = store.count(key_range.lowerBound(write.after + 1))
            for key, block in write.blocks.items():
                store.add(self._browser.to_js(block), key)
            if write.has_checkpoint and write.after > HEAD:
                store.delete(key_range.bound(HEAD + 1, write.after))
            # Without this, the browser would first ask the page for more requests.
            write.transaction.commit()
        except ConnectionDropped:
            pass  # `_on_closed` has been called.
        except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
            if write.transaction is not None:
                connection.abort(write.transaction)
            self._fail(storage_error(error))

    def _complete(self, _event: Any) -> None:
        """Handle a transaction that has reached the disk."""
        if self._running and self._running.newer.result:
            self._fail(StorageError(OTHER_WRITER))
        else:
            self._acknowledge()

    def _acknowledge(self) -> None:
        if write := self._running:
            self._tail = list(write.blocks.values())[-1:]
            # Still marked as running, so that whatever the callbacks append is batched.
            dones, write.dones = write.dones, []
            call_each(dones, None)
            self._running = None
        if self._dones:
            self._begin()
        elif self._idle is not None:
            self._idle.set()

    def _fail(self, error: StorageError) -> None:
        """Fail everything that is not acknowledged, and every later write."""
        if self._failure is None:
            self._failure = error
        refused = self._dones
        if write := self._running:
            write.forget_transaction()
            self._running = None
            refused = write.dones + refused
        self._checkpoint = None
        self._records = []
        self._dones = []
        self._refused += refused
        while self._refused:
            call_each([self._refused.popleft()], error)
        if self._idle is not None:
            self._idle.set()

    def _reject(self, done: Done) -> None:
        """Fail a new write. If it comes from a callback in `_fail`, it waits for the other ones."""
        if self._refused:
            self._refused.append(done)
        else:
            done(self._failure)

    def _on_closed(self, error: StorageError) -> None:
        if self._connection is None:
            return  # `_connect` raises it.
        write = self._running
        # If a retried write loses its connection too, the disk has probably failed.
        if not isinstance(error, ConnectionDropped) or (write and write.is_retry):
            self._lose(error)
            return
        if write:
            write.forget_transaction()
        dropped, self._connection = self._connection, None
        self._reconnecting = asyncio.ensure_future(self._reconnect(dropped, error))

    async def _reconnect(self, dropped: DatabaseConnection, error: StorageError) -> None:
        dropped.close()
        for delay in _RECONNECT_DELAYS:
            await asyncio.sleep(delay)
            try:
                _, blocks, _ = await self._connect(create=False)
            except JournalDamaged:
                break
            except StorageError:
                continue
            self._resume(blocks[-1:])
            return
        self._lose(error)

    def _resume(self, tail: list[bytes]) -> None:
        """Continue with a new connection, if the journal ends as this window has left it."""
        write = self._running
        if tail == (list(write.blocks.values())[-1:] if write else self._tail):
            self._acknowledge()
        elif write and self._connection and tail == self._tail:
            write.is_retry = True
            self._send(self._connection, write)
        else:
            self._lose(StorageError(OTHER_WRITER))

    def _lose(self, error: StorageError) -> None:
        self._fail(error)
        self._failure = error  # more precise than the errors of the transactions that it aborted
        if self._on_lost is not None:
            self._on_lost(error)


def _not_bytes(record: object) -> TypeError:
    return TypeError(f"record must be bytes, not {type(record).__name__}")


ASK_EVERY = 1024 * 1024
"""Bytes written between quota estimates, each of which takes about a millisecond."""


class FreeSpace:
    """Estimates how much more this site may store, without asking the browser for every record.

    The estimate is the browser's last answer minus what has been written since. Writes by other
    pages show up in the next answer.
    """

    def __init__(self, browser: Browser) -> None:
        self._manager = browser.storage_manager
        self.quota: int | None = None
        """The total bytes that this site may store, or None if unknown."""
        self._free: int | None = None
        self._written = 0
        self._asking: asyncio.Task[None] | None = None

    async def ask(self) -> None:
        """Ask the browser. Until it answers once, free space and quota are unknown."""
        with suppress(Exception):  # There may be no manager, and it may refuse.
            estimate = await self._manager.estimate()
            # Browsers round these numbers, for privacy.
            self.quota = int(estimate.quota)
            self._free = max(self.quota - int(estimate.usage), 0)
            self._written = 0

    def subtract(self, size: int) -> None:
        """Count `size` bytes that were written."""
        self._written += size

    def estimate(self) -> int | None:
        """Return about how many bytes are free, or None if the browser does not say."""
        if self._free is None:
            return None
        if self._written >= ASK_EVERY and (self._asking is None or self._asking.done()):
            self._asking = asyncio.ensure_future(self.ask())
        return max(self._free - self._written, 0)


# --- only the newest synced record ---------------------------------------------------------------


class SyncedData(Struct, frozen=True, array_like=True):
    """The contents of a `SyncedRecordStore`."""

    incarnation: int = 0
    """The number of the last incarnation, or 0 if there was none."""
    record: bytes | None = None
    """The newest synced record."""


_encode = msgspec.msgpack.Encoder().encode
_decode = MsgpackDecoder(SyncedData).decode


class SyncedRecordStore:
    """Stores the newest synced record in the database `name`, which is created if necessary.

    It complements a journal that may lose its last minute. It holds the newest record that
    must not be lost (a term or a vote) and the number of the member's last incarnation. If the
    journal has a marker that this incarnation shut down cleanly, the journal has lost nothing.
    Internally, it is a journal that consists of just a checkpoint.

    Call `load` once, then `start_incarnation` once, and then `put`. After an error, every later
    write fails; create a new object to continue.

    :param name: the result of `synced_name`
    :param on_lost: as for `IndexedDbStorage`
    :raises InvalidConfig: `name` is invalid
    """

    def __init__(
        self,
        browser: Browser,
        name: str,
        *,
        on_lost: Callable[[StorageError], None] | None = None,
    ) -> None:
        self._name = name
        self._storage = IndexedDbStorage(browser, name, on_lost=on_lost, purpose=SYNCED)
        self._data = SyncedData()

    async def load(self) -> SyncedData:
        """Return the newest record, and the number of the last incarnation.

        :raises StorageError, RuntimeError: as `IndexedDbStorage.load`
        """
        journal = await self._storage.load()
        if journal.records:
            raise damaged(self._name, "it has records beside its checkpoint")
        if journal.checkpoint is not None:
            try:
                self._data = _decode(journal.checkpoint)
            except msgspec.DecodeError as error:
                raise damaged(self._name, f"its checkpoint cannot be read ({error})") from None
        return self._data

    async def start_incarnation(self, number: int) -> None:
        """Store the number of a new incarnation. Returns once it is on the disk.

        :param number: higher than that of the last incarnation
        :raises StorageError: the browser refuses it
        """
        stored: asyncio.Future[Exception | None] = asyncio.get_running_loop().create_future()
        self._put(SyncedData(number, self._data.record), partial(resolve, stored))
        if (error := await stored) is not None:
            raise error

    def put(self, record: bytes, done: Done) -> None:
        """Replace the record. Calls `done` as `IndexedDbStorage.append` does."""
        self._put(SyncedData(self._data.incarnation, record), done)

    def _put(self, data: SyncedData, done: Done) -> None:
        self._data = data
        self._storage.checkpoint(_encode(data), done)

    async def close(self) -> None:
        """Store the record that was put, call its `done`, and close the database. Idempotent."""
        await self._storage.close()
