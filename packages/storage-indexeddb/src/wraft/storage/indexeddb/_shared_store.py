"""Values under string keys, in a database that any number of tabs may write to.

Each call has its own connection, so there is none to close, and none that a browser could drop.
"""

import asyncio
from collections.abc import Callable, Iterable, Mapping
from contextlib import closing
from functools import partial
from typing import NamedTuple

from wraft.core import StorageError
from wraft.storage.indexeddb._browser import Browser, storage_error
from wraft.storage.indexeddb._callbacks import resolve
from wraft.storage.indexeddb._connection import open_connection
from wraft.storage.indexeddb._journal import STORE


class Update(NamedTuple):
    """What one transaction does, in this order."""

    delete: Iterable[tuple[str, str]]  # the first and the last key of each range
    put: Mapping[str, bytes]


class SharedStore:
    """The database `name`, which is created if necessary."""

    def __init__(self, browser: Browser, name: str) -> None:
        self._browser = browser
        self._name = name

    async def values(self) -> list[bytes]:
        """Return all values in the order of their keys.

        :raises StorageError: the browser refuses, or the database is damaged
        """
        connection = await open_connection(
            self._browser, self._name, on_lost=lambda _: None, on_aborted=lambda _: None
        )
        with closing(connection):
            return await connection.read(self._name)

    async def update(self, prepare: Callable[[], Update]) -> None:
        """Apply an update atomically, and return once it is on disk.

        :param prepare: called as the transaction begins, so updates apply in the order of its calls
        :raises StorageError: the browser refuses
        """
        browser = self._browser
        ended: asyncio.Future[StorageError | None] = asyncio.get_running_loop().create_future()
        end = partial(resolve, ended)
        connection = await open_connection(browser, self._name, on_lost=end, on_aborted=end)
        with closing(connection):
            update = prepare()
            transaction = None
            try:
                transaction = connection.begin(connection.proxy(lambda _event: end(None)))
                store = transaction.objectStore(STORE)
                for first, last in update.delete:
                    store.delete(browser.key_range.bound(first, last))
                for key, value in update.put.items():
                    store.put(browser.to_js(value), key)
                transaction.commit()
            except Exception as error:  # JsException exists only inside Pyodide
                if transaction is not None:
                    connection.abort(transaction)
                raise storage_error(error) from error
            try:
                failure = await ended
            finally:
                transaction.oncomplete = None  # Its proxy is about to be destroyed.
        if failure is not None:
            raise failure
