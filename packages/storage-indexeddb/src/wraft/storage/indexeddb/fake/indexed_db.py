"""The fake databases, with a quota and with failures on demand.

Events come in later turns of the event loop, in the order of a browser. The tests in
`tests/browser/storage` check that real browsers behave in the same way.
"""

# ruff: noqa: N802  (the names are JavaScript's)

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable
from types import SimpleNamespace
from typing import Any

from wraft.storage.indexeddb.fake.javascript import FakeArray, FakeJsError, FakePromise
from wraft.storage.indexeddb.fake.transaction import Data, FakeRequest, FakeTransaction, fire

QUOTA = 10 * 1024 * 1024


class StoredDatabase:
    """A database on the disk, with its open connections."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.store_name: str | None = None
        """The name of the only object store. None until the database is created."""
        self.data: Data = {}
        self.flushed: Data = {}
        """The values that survive a loss of power."""
        self.connections: list[FakeDatabase] = []
        self.transactions: deque[FakeTransaction] = deque()
        self.waiting: list[Callable[[], bool]] = []
        """Removals and openings that wait for connections to close. Each returns whether it ran."""


class FakeDatabase:
    """An `IDBDatabase`: one open connection to a database."""

    def __init__(self, factory: "FakeIndexedDb", stored: StoredDatabase) -> None:
        self.stored = stored
        self.is_open = True
        self.onerror: Any = None
        self.onabort: Any = None
        self.onversionchange: Any = None
        self.onclose: Any = None
        self._factory = factory
        stored.connections.append(self)

    @property
    def store_name(self) -> str | None:
        """The name of the only object store."""
        return self.stored.store_name

    @property
    def data(self) -> Data:
        """The committed values."""
        return self.stored.data

    def createObjectStore(self, name: str) -> SimpleNamespace:
        """Create the only object store. Allowed while the database is created."""
        self.stored.store_name = name
        return SimpleNamespace(put=lambda value, key: self.stored.data.update({key: value}))

    def transaction(self, _store_name: str, mode: str, options: Any = None) -> FakeTransaction:
        """Start a transaction."""
        if not self.is_open:
            raise FakeJsError("InvalidStateError", "The database connection is closing.")
        transaction = FakeTransaction(self, mode, options)
        self.stored.transactions.append(transaction)
        return transaction

    def close(self) -> None:
        """Close the connection, after its transactions."""
        self.is_open = False
        self._disconnect()

    def schedule(self) -> None:
        """Run the oldest transaction of the database in a later turn."""
        self._factory.schedule(self.stored)

    def commit(self, transaction: FakeTransaction, data: Data) -> FakeJsError | None:
        """Store the result of a transaction, or return the reason why not."""
        error = self._factory.refusal(data, self.stored)
        if error is None:
            self.stored.data = data
            self._factory.committed.append(transaction)
            if transaction.durability == "strict":
                self.stored.flushed = dict(data)
        return error

    def finish(self, transaction: FakeTransaction) -> None:
        """Remove a transaction that has completed or failed."""
        self.stored.transactions.remove(transaction)
        self.schedule()
        if not self.is_open:
            self._disconnect()

    def _disconnect(self) -> None:
        stored = self.stored
        if self in stored.connections and not stored.transactions:
            stored.connections.remove(self)
            stored.waiting = [run for run in stored.waiting if not run()]


class FakeIndexedDb:
    """An `IDBFactory`, and the `StorageManager` that knows its quota.

    :param quota: bytes for all databases. A test can change it at any time
    """

    def __init__(self, quota: int = QUOTA) -> None:
        self.quota = quota
        self.fail_next: FakeJsError | None = None
        """The next transaction that writes fails with this error."""
        self.fail_open: FakeJsError | None = None
        """The next opening fails with this error."""
        self.held = False
        """If true, no transaction runs until `release`."""
        self.stored: dict[str, StoredDatabase] = {}
        self.version = 1
        """The version of all databases: opening a lower one fails."""
        self.committed: list[FakeTransaction] = []
        """Every transaction that wrote."""

    @property
    def used(self) -> int:
        """Bytes that all databases take."""
        return sum(_size(one.data) for one in self.stored.values())

    def open(self, name: str, version: int) -> FakeRequest:
        """Open a database. Creates it if there is none."""
        request = FakeRequest()
        asyncio.get_running_loop().call_soon(self._open, request, name, version)
        return request

    def deleteDatabase(self, name: str) -> FakeRequest:
        """Ask all connections to close, and remove the database once they have."""
        request = FakeRequest()
        asyncio.get_running_loop().call_soon(self.delete, request, name)
        return request

    def databases(self) -> Awaitable[Any]:
        """List the databases."""
        names = [name for name, stored in self.stored.items() if stored.store_name is not None]
        return FakePromise(FakeArray(SimpleNamespace(name=name, version=1) for name in names))

    def estimate(self) -> FakePromise:
        """Return quota and usage, as `navigator.storage.estimate`."""
        return FakePromise(SimpleNamespace(quota=self.quota, usage=self.used))

    def release(self) -> None:
        """Run the transactions that were held."""
        self.held = False
        for stored in self.stored.values():
            self.schedule(stored)

    def evict(self, name: str) -> None:
        """Remove a database while it is open, as a browser does when it clears a site's data."""
        stored = self.stored.pop(name)
        for transaction in list(stored.transactions):
            transaction.fail(
                FakeJsError("UnknownError", "DatabaseConnection is closing")
            )  # as Chromium
        for database in stored.connections:
            database.is_open = False
            fire(database.onclose, database)

    def lose_power(self) -> None:
        """Stop everything without an event. Only flushed values are left."""
        for stored in self.stored.values():
            for transaction in stored.transactions:
                transaction.kill()
            stored.transactions.clear()
            stored.connections.clear()
            stored.data = dict(stored.flushed)
            stored.waiting.clear()
        self.held = False

    def refusal(self, data: Data, stored: StoredDatabase) -> FakeJsError | None:
        """Return why `data` cannot take the place of what is stored, or None."""
        error, self.fail_next = self.fail_next, None
        if error is None:
            growth = _size(data) - _size(stored.data)
            if growth > 0 and self.used + growth > self.quota:
                error = FakeJsError("QuotaExceededError", "The quota has been exceeded.")
        return error

    def schedule(self, stored: StoredDatabase) -> None:
        """Run the oldest transaction of a database in a later turn."""
        if stored.transactions and not self.held:
            asyncio.get_running_loop().call_soon(self._run, stored, stored.transactions[0])

    def delete(self, request: FakeRequest, name: str) -> None:
        """Do what `deleteDatabase` does, at once."""
        stored = self.stored.get(name) or StoredDatabase(name)

        def remove() -> bool:
            if stored.connections:
                return False
            self.stored.pop(name, None)
            fire(request.onsuccess, request)
            return True

        for database in list(stored.connections):
            if database.is_open:
                fire(database.onversionchange, database)
        if not remove():
            stored.waiting.append(remove)
            if any(database.is_open for database in stored.connections):
                fire(request.onblocked, request)

    def _run(self, stored: StoredDatabase, transaction: FakeTransaction) -> None:
        if stored.transactions and stored.transactions[0] is transaction and not self.held:
            transaction.run()

    def _open(self, request: FakeRequest, name: str, version: int) -> None:
        error, self.fail_open = self.fail_open, None
        if error is None and version < self.version:
            error = FakeJsError("VersionError", "The requested version is less than the existing.")
        if error is not None:
            request.error = error
            fire(request.onerror, request)
            return
        stored = self.stored.setdefault(name, StoredDatabase(name))
        if stored.waiting:
            stored.waiting.append(lambda: self._open_again(request, name, version))
            return
        request.result = FakeDatabase(self, stored)
        if stored.store_name is None:
            aborts: list[bool] = []
            request.transaction = SimpleNamespace(abort=lambda: aborts.append(True))
            fire(request.onupgradeneeded, request)
            if aborts:
                del self.stored[name]
                request.result, request.error = None, FakeJsError("AbortError", "It was aborted.")
                fire(request.onerror, request)
                return
            stored.flushed = dict(stored.data)
        fire(request.onsuccess, request)

    def _open_again(self, request: FakeRequest, name: str, version: int) -> bool:
        self._open(request, name, version)
        return True


def _size(data: Data) -> int:
    return sum(8 + len(value) for value in data.values())
