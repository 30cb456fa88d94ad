"""An in-memory IndexedDB for tests, with the calls our storages make, a quota, and failures.

Events fire in later iterations of the event loop, in the same order as in a browser. The tests in
`tests/browser/storage` check that real browsers behave the same way.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Generator
from types import SimpleNamespace
from typing import Any

from wraft.storage.indexeddb._browser import Browser


class FakePage:
    """One page. Several pages can share the databases."""

    def __init__(self, databases: FakeIndexedDb) -> None:
        self.proxies: set[FakeProxy] = set()
        """The proxies that have not been destroyed, so that a test can check for leaks."""
        self.browser = Browser(
            indexed_db=databases,
            key_range=FakeKeyRange,
            storage_manager=databases,
            proxy=lambda function: FakeProxy(function, self.proxies),
            to_js=FakeUint8Array,
            strict={"durability": "strict"},
        )


def fake_browser(databases: FakeIndexedDb) -> Browser:
    """Return the `Browser` of a new page, as `this_browser` does in a real page."""
    return FakePage(databases).browser


# --- databases -----------------------------------------------------------------------------------

QUOTA = 10 * 1024 * 1024


class StoredDatabase:
    """A database on the disk, with its open connections."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.store_name: str | None = None
        """The name of the only object store. None until the database is created."""
        self.data: Data = {}
        self.flushed: Data = {}
        """The values that survive a power loss."""
        self.connections: list[FakeDatabase] = []
        self.transactions: deque[FakeTransaction] = deque()
        self.waiting: list[Callable[[], bool]] = []
        """Removals and openings that wait for connections to close. Each returns whether it ran."""


class FakeDatabase:
    """An `IDBDatabase`: one open connection to a database."""

    def __init__(self, factory: FakeIndexedDb, stored: StoredDatabase) -> None:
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
        self._disconnect()

    def _disconnect(self) -> None:
        stored = self.stored
        if not stored.transactions:
            stored.connections = [
                connection for connection in stored.connections if connection.is_open
            ]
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
        return sum(_size(database.data) for database in self.stored.values())

    def open(self, name: str, version: int) -> FakeRequest:
        request = FakeRequest()
        asyncio.get_running_loop().call_soon(self._open, request, name, version)
        return request

    def deleteDatabase(self, name: str) -> FakeRequest:
        """Ask all connections to close, and remove the database once they have."""
        request = FakeRequest()
        asyncio.get_running_loop().call_soon(self.delete, request, name)
        return request

    def databases(self) -> Awaitable[Any]:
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
        self.disconnect(name)
        del self.stored[name]

    def disconnect(self, name: str) -> None:
        """Drop all connections to a database, as Safari does in a background tab."""
        stored = self.stored[name]
        for transaction in list(stored.transactions):
            transaction.fail(
                FakeJsError("UnknownError", "DatabaseConnection is closing")
            )  # as Chromium
        for database in list(stored.connections):
            database.close()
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
        """Return the error that prevents `data` from replacing what is stored, or None."""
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
        """Like `deleteDatabase`, but synchronous."""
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


# --- transactions --------------------------------------------------------------------------------

Key = float | str
Data = dict[Key, Any]
"""The values of an object store by key."""


class FakeRequest:
    """An `IDBRequest`. Its handlers run in a later turn of the event loop."""

    def __init__(self) -> None:
        self.result: Any = None
        self.error: Any = None
        self.transaction: Any = None
        self.onsuccess: Any = None
        self.onerror: Any = None
        self.onupgradeneeded: Any = None
        self.onblocked: Any = None


class FakeTransaction:
    """An `IDBTransaction`, which is applied atomically.

    As in a browser, it accepts requests only until control returns to the event loop, and again
    inside the handlers of its own requests.
    """

    def __init__(self, connection: FakeDatabase, mode: str, options: Any) -> None:
        self.mode = mode
        self.durability = (options or {}).get("durability", "default")
        self.oncomplete: Any = None
        self.onabort: Any = None
        self.error: Any = None
        self.request_count = 0
        self._requests: deque[tuple[Callable[[Data], Any], FakeRequest]] = deque()
        self._connection = connection
        self._active = True
        self._committed = False
        self._finished = False
        self._draft: Data | None = None
        asyncio.get_running_loop().call_soon(self._deactivate)

    def objectStore(self, name: str) -> FakeObjectStore:
        if name != self._connection.store_name:
            raise FakeJsError("NotFoundError", "No objectStore named so in this database")
        return FakeObjectStore(self)

    def commit(self) -> None:
        """Accept no more requests."""
        if not self._active:
            raise FakeJsError("InvalidStateError", "The transaction is not active")
        self._committed = True

    def abort(self) -> None:
        """Apply nothing. The event `abort` follows in a later turn."""
        if self._committed or self._finished:
            raise FakeJsError("InvalidStateError", "The transaction is not active")
        self._active = False
        asyncio.get_running_loop().call_soon(self.fail, None)

    def request(self, change: Callable[[Data], Any], *, writes: bool = False) -> FakeRequest:
        """Add a request: `change` reads or changes the data, and returns the result."""
        if writes and self.mode != "readwrite":
            raise FakeJsError("ReadOnlyError", "The transaction is read-only")
        if not self._active or self._committed:
            raise FakeJsError("TransactionInactiveError", "The transaction is not active")
        request = FakeRequest()
        self._requests.append((change, request))
        self.request_count += 1
        return request

    def run(self) -> None:
        """Run the next request. After the last one, commit."""
        if self._finished:
            return
        if self._draft is None:
            self._draft = dict(self._connection.data)
        if not self._requests:
            self._finish(self._draft)
            return
        change, request = self._requests.popleft()
        try:
            request.result = change(self._draft)
        except FakeJsError as error:
            request.error = error
            self._call(request.onerror, request)
            self._call(self._connection.onerror, request)
            # In Firefox, the error of a transaction after `commit()` does not name the reason.
            aborted = FakeJsError("AbortError", "A request was aborted")
            self.fail(aborted if self._committed else error)
            return
        self._call(request.onsuccess, request)
        asyncio.get_running_loop().call_soon(self.run)

    def fail(self, error: Exception | None) -> None:
        """Apply nothing, and call the handlers of the event `abort`."""
        if self._finished:
            return
        self._finished = True
        self.error = error
        self._call(self.onabort, self)
        self._call(self._connection.onabort, self)
        self._connection.finish(self)

    def kill(self) -> None:
        """Apply nothing and call no handler, as after a crash."""
        self._finished = True

    def _deactivate(self) -> None:
        self._active = False
        self._connection.schedule()

    def _call(self, handler: Any, target: Any) -> None:
        self._active = True
        fire(handler, target)
        self._active = False

    def _finish(self, data: Data) -> None:
        if self.mode == "readwrite":
            error = self._connection.commit(self, data)
            if error is not None:
                self.fail(error)
                return
        self._finished = True
        self._call(self.oncomplete, self)
        self._connection.finish(self)


class FakeObjectStore:
    """An `IDBObjectStore` inside a transaction."""

    def __init__(self, transaction: FakeTransaction) -> None:
        self._transaction = transaction

    def get(self, key: float) -> FakeRequest:
        """Read one value. A missing one is None here and `undefined` in a browser."""
        return self._transaction.request(lambda data: data.get(key))

    def getAll(self, keys: FakeKeyRange, count: int) -> FakeRequest:
        return self._transaction.request(
            lambda data: FakeArray(data[key] for key in _keys(data, keys)[:count])
        )

    def getAllKeys(self, keys: FakeKeyRange, count: int) -> FakeRequest:
        return self._transaction.request(lambda data: FakeArray(_keys(data, keys)[:count]))

    def count(self, keys: FakeKeyRange) -> FakeRequest:
        return self._transaction.request(lambda data: len(_keys(data, keys)))

    def add(self, value: Any, key: float) -> FakeRequest:
        def change(data: Data) -> float:
            if key in data:
                raise FakeJsError("ConstraintError", "Key already exists in the object store.")
            data[key] = value
            return key

        return self._transaction.request(change, writes=True)

    def put(self, value: Any, key: Key) -> FakeRequest:
        return self._transaction.request(lambda data: data.update({key: value}), writes=True)

    def delete(self, keys: FakeKeyRange) -> FakeRequest:
        def change(data: Data) -> None:
            for key in _keys(data, keys):
                del data[key]

        return self._transaction.request(change, writes=True)


def fire(handler: Any, target: Any) -> None:
    """Call an event handler, if there is one."""
    if handler is not None:
        handler(SimpleNamespace(target=target))


def _keys(data: Data, keys: FakeKeyRange) -> list[Key]:
    return sorted((key for key in data if key in keys), key=_rank)


def _rank(key: Key) -> tuple[bool, Key]:
    """Numbers come before strings."""
    return isinstance(key, str), key


# --- JavaScript objects as Pyodide shows them ----------------------------------------------------


class FakeJsError(Exception):
    """A JavaScript error with its name, as Pyodide's `JsException`."""

    def __init__(self, name: str, message: str = "") -> None:
        super().__init__(f"{name}: {message}")
        self.name = name
        self.message = message


class FakeProxy:
    """A Python function that JavaScript can call until `destroy`.

    :param live: the proxies that are not destroyed yet
    """

    def __init__(self, function: Callable[..., Any], live: set[FakeProxy]) -> None:
        self._function = function
        self._live = live
        live.add(self)

    def __call__(self, *arguments: Any) -> Any:
        if self not in self._live:
            raise AssertionError("a proxy was called after it was destroyed")
        return self._function(*arguments)

    def destroy(self) -> None:
        """Allow no more calls. Call it once."""
        self._live.remove(self)


class FakeUint8Array:
    """A `Uint8Array`."""

    def __init__(self, data: bytes) -> None:
        self._data = bytes(data)

    def __len__(self) -> int:
        return len(self._data)

    def to_bytes(self) -> bytes:
        return self._data


class FakeArray(list[Any]):
    """An `Array`."""

    def to_py(self) -> list[Any]:
        return list(self)


class FakePromise:
    """A promise that is already settled."""

    def __init__(self, result: Any = None, error: Exception | None = None) -> None:
        self._result = result
        self._error = error

    def __await__(self) -> Generator[Any, None, Any]:
        yield from asyncio.sleep(0).__await__()
        if self._error is not None:
            raise self._error
        return self._result


class FakeKeyRange:
    """An `IDBKeyRange` of numbers and strings."""

    def __init__(self, lower: Key, upper: Key, *, is_open: bool = False) -> None:
        self._lower, self._upper, self._open = lower, upper, is_open

    @staticmethod
    def lowerBound(lower: Key, is_open: bool = False) -> FakeKeyRange:
        return FakeKeyRange(lower, "\uffff", is_open=is_open)

    @staticmethod
    def bound(lower: Key, upper: Key) -> FakeKeyRange:
        return FakeKeyRange(lower, upper)

    def __contains__(self, key: Key) -> bool:
        is_inside = _rank(self._lower) <= _rank(key) <= _rank(self._upper)
        return is_inside and not (self._open and key == self._lower)
