"""A connection to an IndexedDB database.

Opening, reader and removing are coroutines that wait for the browser. Writing is not: `begin`
starts a transaction with as few JavaScript calls as possible.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from wraft.core import StorageError
from wraft.core.errors import StorageFailed, UnsupportedVersion, WrongJournal
from wraft.storage.indexeddb._browser import NEW_MEMBER, Browser, damaged, storage_error
from wraft.storage.indexeddb._journal import FORMAT, HEAD, STORE

_VERSION = 1


class ConnectionDropped(StorageError):
    """The browser has closed a connection. The message is shown only if reconnecting fails."""

    def __init__(self) -> None:
        super().__init__(
            "The browser has closed the database of this page, and reconnecting failed. Perhaps "
            "the site's data was deleted, or the disk failed. Reload the page to continue."
        )


class DatabaseConnection:
    """An open database, as returned by `open_connection`.

    :param on_lost: called once if the browser or another window closes the database
    :param on_aborted: called for each transaction that failed, with the reason
    """

    def __init__(
        self,
        browser: Browser,
        database: Any,
        *,
        on_lost: Callable[[StorageError], None],
        on_aborted: Callable[[StorageError], None],
    ) -> None:
        self.browser = browser
        self._database = database
        # Looking up a method of a JavaScript object costs as much as calling it.
        self._transaction = database.transaction
        self._strict = browser.strict
        self._on_lost = on_lost
        self._on_aborted = on_aborted
        self.error: StorageError | None = None
        """Why the database was closed, unless by `close`."""
        self._proxies: list[Any] = []
        self._failed: Any = None
        """The error of the last request that failed."""
        self._has_aborted = False
        """Whether `abort` was called."""
        # Events of requests and transactions bubble up to the database: one proxy each is enough.
        database.onerror = self.proxy(self._on_error)
        database.onabort = self.proxy(self._on_abort)
        database.onversionchange = self.proxy(self._on_version_change)
        database.onclose = self.proxy(self._on_close)

    def proxy(self, function: Callable[..., None]) -> Any:
        """Make a function callable from JavaScript until `close`."""
        made = self.browser.proxy(function)
        self._proxies.append(made)
        return made

    def begin(self, on_complete: Any) -> Any:
        """Start a transaction that writes. Transactions run in the order of these calls.

        The caller must add all requests synchronously, and then call `commit`.

        :param on_complete: a proxy, called once the transaction is on disk
        :raises StorageError: the browser has closed the database. `on_lost` was called
        """
        try:
            transaction = self._transaction(STORE, "readwrite", self._strict)
        except Exception as error:
            if _name_of(error) != "InvalidStateError":
                raise
            raise self._lose(ConnectionDropped()) from error  # the event `close` comes later
        transaction.oncomplete = on_complete
        return transaction

    def abort(self, transaction: Any) -> None:
        """Abort a transaction that may have half of its requests. Its events are ignored."""
        self._has_aborted = True
        transaction.oncomplete = None
        with suppress(Exception):  # JsException exists only inside Pyodide
            transaction.abort()

    async def read(self, name: str) -> list[bytes]:
        """Return all values in the order of their keys, without the head.

        :param name: the expected name of the database, which the head must have
        :raises StorageFailed: the browser does not support strict durability
        :raises StorageError: the database is another one, or cannot be read
        """
        try:
            transaction = self._transaction(STORE, "readonly", self._strict)
            store = transaction.objectStore(STORE)
        except Exception as error:  # JsException exists only inside Pyodide; so below
            raise storage_error(error) from error
        if getattr(transaction, "durability", None) != "strict":
            raise StorageFailed(
                "This browser cannot say when data is on the disk (its IndexedDB has no strict "
                "durability), but a member must know. Update the browser, or use another one."
            )
        reader = _Reader(self.browser, store, name)
        try:
            return await reader.result
        finally:
            reader.close()

    def close(self) -> None:
        """Close the database after its transactions, without calling `on_lost`. Idempotent."""
        database, self._database = self._database, None
        if database is None:
            return
        database.onabort = database.onerror = None
        database.onversionchange = database.onclose = None
        database.close()
        for proxy in self._proxies:
            proxy.destroy()
        self._proxies.clear()

    def _on_error(self, event: Any) -> None:
        self._failed = event.target.error

    def _on_abort(self, event: Any) -> None:
        error = event.target.error
        failed = self._failed
        self._failed = None
        # In Firefox, a transaction that fails after `commit()` does not say which request failed.
        if failed and _name_of(error) in {"", "AbortError"}:
            error = failed
        # A browser that closes the database first aborts its transactions: Chromium with an
        # UnknownError, which also means that the disk failed, and Firefox with an AbortError. The
        # event `close` comes later, when the member has stopped already.
        if _name_of(error) in {"", "AbortError", "UnknownError"} and not self._has_aborted:
            self._lose(ConnectionDropped())
        else:
            self._on_aborted(storage_error(error))

    def _on_version_change(self, _event: Any) -> None:
        # The window that wants to remove the database waits until this one has closed it.
        self._database.close()
        why = (
            "Another window has deleted the database of this page, or updates it to a later "
            "version. Reload the page to continue."
        )
        self._lose(StorageError(why))

    def _on_close(self, _event: Any) -> None:
        self._lose(ConnectionDropped())

    def _lose(self, error: StorageError) -> StorageError:
        """Report the lost connection once, and return the original reason."""
        if self.error is None:
            self.error = error
            self._on_lost(self.error)
        return self.error


def _name_of(error: Any) -> str:
    """Return the name of a `DOMException`, or "" if the reason of an abort is null."""
    return str(getattr(error, "name", ""))


async def open_connection(
    browser: Browser,
    name: str,
    *,
    on_lost: Callable[[StorageError], None],
    on_aborted: Callable[[StorageError], None],
    create: bool = True,
) -> DatabaseConnection:
    """Open the database `name`.

    :param on_lost, on_aborted: as for `DatabaseConnection`
    :param create: whether to create a database that does not exist
    :raises JournalDamaged: it does not exist, and must not be created
    :raises UnsupportedVersion: a later version of this package made it
    :raises StorageError: the browser refuses it
    """
    opening: asyncio.Future[DatabaseConnection] = asyncio.get_running_loop().create_future()
    ended: list[bool] = []

    def make(_event: Any) -> None:
        if create:
            request.result.createObjectStore(STORE).put(f"{FORMAT} {name}", HEAD)
        else:
            request.transaction.abort()

    def opened(_event: Any) -> None:
        ended.append(True)
        if opening.done():
            request.result.close()
        else:
            # Install the handlers immediately, because another window may remove the database
            # before the waiting task resumes.
            connection = DatabaseConnection(
                browser, request.result, on_lost=on_lost, on_aborted=on_aborted
            )
            opening.set_result(connection)

    def failed(_event: Any) -> None:
        ended.append(True)
        if not opening.done():
            is_missing = not create and _name_of(request.error) == "AbortError"
            error = damaged(name, "it does not exist") if is_missing else request.error
            opening.set_exception(storage_error(error))

    try:
        request = browser.indexed_db.open(name, _VERSION)
    except Exception as error:
        raise storage_error(error) from error
    # There is no handler for `blocked`, because only a later version can be blocked.
    proxies = [browser.proxy(handler) for handler in (make, opened, failed)]
    request.onupgradeneeded, request.onsuccess, request.onerror = proxies
    try:
        return await opening
    except asyncio.CancelledError:
        if not opening.cancelled() and opening.exception() is None:
            opening.result().close()
        raise
    finally:
        # After a cancellation the request is still open, and its event needs the proxies.
        if ended:
            for proxy in proxies:
                proxy.destroy()


PAGE = 64
"""Values per read request. The browser sends them in one message, whose size is limited."""


class _Reader:
    """Reads all values of a database in one transaction, page after page.

    Each answer must start the next request, or the transaction ends.

    :param store: the object store, in a transaction that reads
    :param name: the expected name of the database
    :raises StorageError: the browser refuses access
    """

    def __init__(self, browser: Browser, store: Any, name: str) -> None:
        self.result: asyncio.Future[list[bytes]] = asyncio.get_running_loop().create_future()
        """All values except the head, in the order of their keys."""
        self._browser = browser
        self._store = store
        self._name = name
        self._values: list[bytes] = []
        self._last_key: Any = HEAD
        self._request: Any = None
        handlers = (self._on_head, self._on_keys, self._on_values, self._on_error)
        proxies = [browser.proxy(handler) for handler in handlers]
        self._head_proxy, self._keys_proxy, self._values_proxy, self._error_proxy = proxies
        self._proxies = proxies
        try:
            self._send(store.get(HEAD), self._head_proxy)
        except Exception as error:
            self.close()
            raise storage_error(error) from error

    def close(self) -> None:
        """Ignore all later events."""
        if self._request is not None:
            self._request.onsuccess = self._request.onerror = None
        for proxy in self._proxies:
            proxy.destroy()

    def _send(self, request: Any, on_success: Any) -> None:
        self._request = request
        request.onsuccess = on_success
        request.onerror = self._error_proxy

    def _next_range(self) -> Any:
        return self._browser.key_range.lowerBound(self._last_key, True)

    def _on_head(self, event: Any) -> None:
        head = event.target.result
        version, _, name = str(head).partition(" ")
        if not isinstance(head, str):
            self._fail(damaged(self._name, "its head is missing"))
        elif version != FORMAT:
            self._fail(
                UnsupportedVersion(
                    f"This member's database {self._name} has format {version!r}, but this program "
                    f"reads format {FORMAT}. Nothing was changed. Reload the page to get the "
                    "program that wrote it."
                )
            )
        elif name != self._name:
            self._fail(WrongJournal(f"The database {self._name} belongs to {name!r}. {NEW_MEMBER}"))
        else:
            self._send(self._store.getAllKeys(self._next_range(), PAGE), self._keys_proxy)

    def _on_keys(self, event: Any) -> None:
        keys = event.target.result.to_py()
        if keys:
            self._send(self._store.getAll(self._next_range(), PAGE), self._values_proxy)
            self._last_key = keys[-1]
        elif not self.result.done():
            self.result.set_result(self._values)

    def _on_values(self, event: Any) -> None:
        for value in event.target.result:
            to_bytes = getattr(value, "to_bytes", None)
            if to_bytes is None:
                self._fail(damaged(self._name, "a value is not a Uint8Array"))
                return
            self._values.append(to_bytes())
        self._send(self._store.getAllKeys(self._next_range(), PAGE), self._keys_proxy)

    def _on_error(self, event: Any) -> None:
        self._fail(storage_error(event.target.error))

    def _fail(self, error: StorageError) -> None:
        if not self.result.done():
            self.result.set_exception(error)
