"""`LocalStorage`: a fast, lossy storage that detects when it has lost records.

The journal is in local storage, where a write takes microseconds but a browser crash loses up to
a minute. A `SyncedRecordStore` in IndexedDB keeps two things on disk: the newest synced record
(a term or a vote), and the number of the last incarnation. A clean shutdown writes that number to
local storage as a marker, after all records. If the next `load` finds the marker, no record was
lost. Otherwise some may be missing, which `Journal.unclean_shutdown` reports.

Writes are ordered as follows:

1. `load` persists the new incarnation's number before anything else is written. If interrupted, it
   marks this incarnation or the previous one as clean. Numbers are random, since otherwise a later
   incarnation could reuse one, lose records, and mistake this marker for its own.
2. A synced record is written to IndexedDB, then to local storage, and only then acknowledged.
   Later records wait for it, so that the journal stays in order.
3. `stop` or `close` writes the marker. After an unclean shutdown, no marker is written until a
   synced record has been stored: the member has not yet recorded its data loss, so the next
   incarnation must detect it again.
"""

from __future__ import annotations

import asyncio
import secrets
from collections import deque
from collections.abc import Callable
from contextlib import ExitStack
from enum import Enum

from msgspec import Struct

from wraft.core import Journal, StorageError
from wraft.core.errors import JournalDamaged, StorageFull
from wraft.storage import indexeddb
from wraft.storage.indexeddb import Browser
from wraft.storage.indexeddb.unstable import (
    SyncedRecordStore,
    call_each,
    journal_prefix,
    synced_name,
)
from wraft.storage.localstorage import _stored_clusters as stored_clusters
from wraft.storage.localstorage._area import QUOTA, Area, local_area
from wraft.storage.localstorage._handover import lock_member
from wraft.storage.localstorage._unsynced import Done, UnsyncedJournal
from wraft.storage.localstorage._web_locks import on_page_hide

_MAX_STEP = 2**32
"""The number of an incarnation is the last one plus a random step up to this."""


class _Kind(Enum):
    RECORD = 1
    SYNCED = 2
    CHECKPOINT = 3


class _Write(Struct, frozen=True):
    kind: _Kind
    record: bytes
    done: Done


class LocalStorage:
    """A journal in local storage, with its synced records on disk.

    Use `open`, unless you lock the member and call `stop` yourself. After one write fails, in
    either store, all later ones are rejected.

    :param on_lost: called if the browser deletes the synced records, for example because the user
        clears the site's data. Nothing more is written, and the member must stop
    """

    is_transient = True
    """A window may close at any time; see `wraft.core.Config.voter_priority`."""

    quota = QUOTA
    """Units that local storage has for the whole site."""

    def __init__(
        self,
        area: Area,
        browser: Browser,
        app: str,
        cluster_name: str,
        node_id: str,
        *,
        on_lost: Callable[[StorageError], None] | None = None,
    ) -> None:
        self.node_id = node_id
        """The id of the member, for `Node`."""
        names = app, cluster_name, node_id
        self._area = area
        self._app = app
        self._cluster_name = cluster_name
        self._journal = UnsyncedJournal(area, journal_prefix(*names))
        self._synced = SyncedRecordStore(browser, synced_name(*names), on_lost=self._on_lost)
        self._cleanup = ExitStack()
        self._lost_callback = on_lost
        self._incarnations: tuple[int, ...] = ()
        """The number of this incarnation. While it is being stored, the last one's is before it."""
        self._unclean = False
        """The last shutdown was unclean, and no synced record was stored since."""
        self._waiting: deque[_Write] = deque()
        """A synced record on its way to the disk, and the writes behind it."""
        self._syncing = False
        self._idle: asyncio.Event | None = None

    @classmethod
    async def open(cls, app: str, cluster_name: str) -> LocalStorage:
        """Lock a cluster for this tab, and return the storage of its stored member, or a new one.

        :param cluster_name: 16 hexadecimal digits that identify the cluster
        :raises StorageError: another tab has it open (`StorageInUse`), or the browser refuses
        """
        area = local_area()
        browser = indexeddb.this_browser()
        storage: LocalStorage | None = None

        def stop() -> None:
            if storage is not None:
                storage.stop()

        with ExitStack() as cleanup:
            on_page_hide(cleanup, stop)  # before the lock's listener, which must be the last writer
            # The lock is named after the cluster, or two tabs could each create a member.
            lock = await lock_member(app, cluster_name, cluster_name)
            cleanup.callback(lock.release)
            member = await stored_clusters.find_member(area, browser, app, cluster_name)
            storage = cls(area, browser, app, cluster_name, member or secrets.token_hex(8))
            storage._cleanup = cleanup.pop_all()
        return storage

    @property
    def used(self) -> int:
        """Units of local storage that the journal takes."""
        return self._journal.used

    async def load(self) -> Journal:
        """Read the journal and start a new incarnation.

        :raises StorageError: the data is damaged, or cannot be read
        """
        stored = await self._synced.load()
        stored_clusters.remove_orphans(self._area, self._app, self._cluster_name)
        if not stored.incarnation and self.node_id in (
            stored_clusters.clusters(self._area, self._app).get(self._cluster_name, ())
        ):
            raise JournalDamaged(
                "This member's votes are missing from IndexedDB, so it could vote twice. Clear "
                "this cluster's storage here and join again as a new member."
            )
        found = await self._journal.load()
        error = self._journal.error  # a full storage can be loaded
        # The first record of a journal is synced. Without one, nothing was ever acknowledged.
        self._unclean = stored.record is not None and stored.incarnation not in _marked(
            found.shutdown_marker
        )
        incarnation = stored.incarnation + 1 + secrets.randbelow(_MAX_STEP)
        self._incarnations = stored.incarnation, incarnation
        try:
            await self._synced.start_incarnation(incarnation)
        except StorageFull as full:  # The journal can still be read, but every write fails.
            self._shut_down(full)
            error = self._journal.error
        except BaseException:
            self._shut_down()
            raise
        if self._journal.error is not None and self._journal.error is not error:
            raise self._journal.error  # stopped or lost meanwhile
        self._incarnations = (incarnation,)
        return Journal(
            found.records,
            found.checkpoint,
            unclean_shutdown=self._unclean,
            last_synced=stored.record,
        )

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        """Store a record after all others.

        `done(None)` means that it survives a crash of the page; a synced record also survives a
        crash of the browser. `done` is called before this returns, unless a synced record is on its
        way to the disk.
        """
        if sync or self._waiting:
            self._enqueue(_Kind.SYNCED if sync else _Kind.RECORD, record, done)
        else:
            self._journal.append(record, done)

    def checkpoint(self, record: bytes, done: Done) -> None:
        """Replace all stored records by one; `done` as in `append`.

        Anything that must survive a browser crash must already be in a synced record.
        """
        if self._waiting:
            self._enqueue(_Kind.CHECKPOINT, record, done)
        else:
            self._journal.checkpoint(record, done)

    def free_space(self) -> int:
        """Return roughly how many bytes of records still fit."""
        return self._journal.free_space()

    def can_store_checkpoint(self, size: int) -> bool:
        """Whether a checkpoint of `size` bytes is certain to fit."""
        return self._journal.can_store_checkpoint(size)

    def stop(self) -> None:
        """Mark a clean shutdown and reject all later writes. Call this when the page is closing.

        A closing page cannot wait for the disk, so writes that are waiting for it are discarded.
        They were never acknowledged.
        """
        self._waiting.clear()
        self._shut_down()

    async def close(self) -> None:
        """Complete all writes, mark a clean shutdown and close the storage; idempotent."""
        if self._waiting:
            self._idle = self._idle or asyncio.Event()
            await self._idle.wait()
        self._shut_down()
        await self._journal.close()
        await self._synced.close()
        self._cleanup.close()

    def _shut_down(self, error: Exception | None = None) -> None:
        """Reject all later writes, and write the marker if the shutdown is clean.

        :param error: why nothing can be synced any more. The shutdown is then unclean, because the
            disk may have a record that the journal lacks. A `load` has synced no record yet
        """
        is_loading = len(self._incarnations) > 1
        is_clean = not self._unclean and (error is None or is_loading)
        marker = "start " + " or ".join(map(str, self._incarnations))
        self._journal.shut_down(marker if is_clean else None, error)

    def _enqueue(self, kind: _Kind, record: bytes, done: Done) -> None:
        if self._journal.error is None:
            self._waiting.append(_Write(kind, record, done))
            self._sync_next()
        elif self._waiting:
            # It fails after the earlier writes. As a plain record, it never reaches the disk.
            self._waiting.append(_Write(_Kind.RECORD, record, done))
        else:
            done(self._journal.error)

    def _sync_next(self) -> None:
        """Send the first waiting record, a synced one, to the disk."""
        if self._waiting and not self._syncing:
            self._syncing = True
            self._synced.put(self._waiting[0].record, self._on_synced)

    def _on_synced(self, error: Exception | None) -> None:
        if error is not None:
            self._syncing = False
            self._fail(error)
            return
        first = True
        # `_syncing` stays true in this loop, because a `done` may append. The first queued write
        # might then not be a synced record, and must not replace the one on disk.
        while self._waiting and (first or self._waiting[0].kind is not _Kind.SYNCED):
            first = False
            call_each((self._write,), self._waiting.popleft())
        self._syncing = False
        self._sync_next()
        if self._idle is not None and not self._waiting:
            self._idle.set()

    def _write(self, write: _Write) -> None:
        if write.kind is _Kind.CHECKPOINT:
            self._journal.checkpoint(write.record, write.done)
            return
        if write.kind is _Kind.SYNCED and self._journal.error is None:
            self._unclean = False
        self._journal.append(write.record, write.done)

    def _fail(self, error: Exception) -> None:
        """Reject all writes, because nothing can be synced any more."""
        self._shut_down(error)
        while self._waiting:
            call_each([self._waiting.popleft().done], error)
        if self._idle is not None:
            self._idle.set()

    def _on_lost(self, error: StorageError) -> None:
        self._fail(error)
        if self._lost_callback is not None:
            self._lost_callback(error)


def _marked(marker: str | None) -> list[int]:
    """Return the incarnations in the marker. One of them was the last, and stopped cleanly."""
    return [int(word) for word in (marker or "").split() if word.isdecimal()]
