"""The newest synced record of a member, beside a journal that can lose its last seconds.

The store is durable and small. It has the newest record that must not be lost (a term, a vote), and
the number of the member's last incarnation. If the journal has a marker that this incarnation shut
down cleanly, then the journal has lost nothing.

In the database it is a journal that has only a checkpoint.
"""

import asyncio
from collections.abc import Callable

import msgspec
from msgspec import Struct

from wraft.core import MsgpackDecoder, StorageError
from wraft.storage.indexeddb.browser import Browser, damaged
from wraft.storage.indexeddb.names import SYNCED
from wraft.storage.indexeddb.storage import Done, IndexedDbStorage


class SyncedData(Struct, frozen=True, array_like=True):
    """The contents of a `SyncedRecordStore`."""

    incarnation: int = 0
    """The number of the last incarnation. 0: there was none."""
    record: bytes | None = None
    """The newest synced record."""


_encode = msgspec.msgpack.Encoder().encode
_decode = MsgpackDecoder(SyncedData).decode


class SyncedRecordStore:
    """The synced record in the database `name`. Creates the database if there is none.

    Call `load` once, then `start_incarnation` once, then `put`. After an error, every later write
    fails: make a new object to continue.

    :param name: a name that `synced_name` returned
    :param on_lost: as for `IndexedDbStorage`
    :raises InvalidConfig: `name` is something else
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
        stored: asyncio.Future[None] = asyncio.get_running_loop().create_future()

        def done(error: Exception | None) -> None:
            if stored.done():
                return
            if error is None:
                stored.set_result(None)
            else:
                stored.set_exception(error)

        self._put(SyncedData(number, self._data.record), done)
        await stored

    def put(self, record: bytes, done: Done) -> None:
        """Replace the record. Calls `done` as `IndexedDbStorage.append` does."""
        self._put(SyncedData(self._data.incarnation, record), done)

    def _put(self, data: SyncedData, done: Done) -> None:
        self._data = data
        self._storage.checkpoint(_encode(data), done)

    async def close(self) -> None:
        """Store the record that was put, call its `done`, and close the database. Idempotent."""
        await self._storage.close()
