"""Transactions of the fake databases, and the requests in them.

As in a browser, a transaction accepts requests only until control returns to the event loop, and
again inside the handlers of its own requests. It is applied as a whole or not at all.
"""

# ruff: noqa: N802  (the names are JavaScript's)

import asyncio
from collections import deque
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any, Protocol

from wraft.storage.indexeddb.fake.javascript import FakeArray, FakeJsError, FakeKeyRange

Data = dict[float, Any]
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


class DatabaseConnection(Protocol):
    """What a transaction needs of the database connection that it belongs to."""

    onerror: Any
    onabort: Any

    @property
    def store_name(self) -> str | None:
        """The name of the only object store."""

    @property
    def data(self) -> Data:
        """The committed values."""

    def schedule(self) -> None:
        """Run the oldest transaction of the database in a later turn."""

    def commit(self, transaction: "FakeTransaction", data: Data) -> FakeJsError | None:
        """Store the result of a transaction, or return the reason why not."""

    def finish(self, transaction: "FakeTransaction") -> None:
        """Remove a transaction that has completed or failed."""


class FakeTransaction:
    """An `IDBTransaction`."""

    def __init__(self, connection: DatabaseConnection, mode: str, options: Any) -> None:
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

    def objectStore(self, name: str) -> "FakeObjectStore":
        """Return the only object store."""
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
        """Read at most `count` values, in the order of their keys."""
        return self._transaction.request(
            lambda data: FakeArray(data[key] for key in _keys(data, keys)[:count])
        )

    def getAllKeys(self, keys: FakeKeyRange, count: int) -> FakeRequest:
        """Read at most `count` keys, in order."""
        return self._transaction.request(lambda data: FakeArray(_keys(data, keys)[:count]))

    def add(self, value: Any, key: float) -> FakeRequest:
        """Store a value under a key that must be new."""

        def change(data: Data) -> float:
            if key in data:
                raise FakeJsError("ConstraintError", "Key already exists in the object store.")
            data[key] = value
            return key

        return self._transaction.request(change, writes=True)

    def put(self, value: Any, key: float) -> FakeRequest:
        """Store a value, also in place of another."""
        return self._transaction.request(lambda data: data.update({key: value}), writes=True)

    def delete(self, keys: FakeKeyRange) -> FakeRequest:
        """Remove all keys in a range."""

        def change(data: Data) -> None:
            for key in _keys(data, keys):
                del data[key]

        return self._transaction.request(change, writes=True)


def fire(handler: Any, target: Any) -> None:
    """Call an event handler, if there is one."""
    if handler is not None:
        handler(SimpleNamespace(target=target))


def _keys(data: Data, keys: FakeKeyRange) -> list[float]:
    return sorted(key for key in data if key in keys)
