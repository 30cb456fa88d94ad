"""Reads all values of a database in one transaction."""

import asyncio
from typing import Any

from wraft.core import StorageError, UnsupportedVersion, WrongJournal
from wraft.storage.indexeddb.browser import Browser
from wraft.storage.indexeddb.error_mapping import NEW_MEMBER, damaged, storage_error
from wraft.storage.indexeddb.journal import FORMAT, HEAD

PAGE = 64
"""Values that are read at once. The browser sends them in one message, whose size is limited."""


class Reading:
    """Reads page after page. Each answer must start the next request, or the transaction ends.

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
