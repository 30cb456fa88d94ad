"""Every copy of the data besides the journal: files, daily versions, old links, versions set aside.

Each is a text in the format of `_shell.storage.data_file`, so the same code saves it, opens it as a
new cluster, and adds what only it has.

Only the user can delete or replace a discarded state; no message can. Code that is about to discard
a state must call `EarlierVersions.keep`, and continue only if that succeeds. A discarded state
becomes a daily version once the current state has everything in it. A corrupt one is dropped then.
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable
from contextlib import suppress
from math import inf
from typing import TYPE_CHECKING, Any, Final, Literal, NamedTuple, cast

from msgspec import DecodeError

from wraft.core import StorageError
from wraft.core.errors import StorageFull, Superseded
from wraft.core.host import Contents, Timeline, prepare_bootstrap
from wraft.core.unstable import Codec, Converter, releases_of
from wraft.storage.localstorage import keys_under
from wraft.transport.common import new_key, new_node_id
from wraft.web._shell.model.daily_versions import DailyVersions, is_empty
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.storage.catalogue import Origin, delete_cluster, note_origin
from wraft.web._shell.storage.cluster_store import (
    OLD_VERSIONS,
    ClusterStore,
    has_data,
    is_partly_unreadable,
)
from wraft.web._shell.storage.data_file import decode_file, encode_file, require_within_quota

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.web._shell.model.scheduler import Scheduler
    from wraft.web.app import MissingItems

MAX_VERSIONS: Final = 5
"""Without a limit, another device could fill the whole site's storage."""

Reason = Literal["replaced", "forked", "corrupt", "cloned", "unreadable", "outdated"]

Source = Literal["discarded", "journal"]
"""A version from the journal of another link may have items that its pending changes refer to."""

_JOURNAL_SUFFIX: Final = "-journal"
"""Follows the reason in the storage key of such a version."""


class Version(NamedTuple):
    """A discarded state."""

    reason: Reason
    text: str
    source: Source = "discarded"
    item: str = ""  # in local storage; "" if it did not fit


def _stored_versions(store: ClusterStore) -> list[Version]:
    """Return what `EarlierVersions._store_version` has written, oldest first."""
    prefix = store.item_key(OLD_VERSIONS)
    versions = []
    for item in sorted(keys_under(store.area, prefix)):
        label = item.rpartition("/")[2]
        reason = cast("Reason", label.removesuffix(_JOURNAL_SUFFIX))
        source: Source = "journal" if label.endswith(_JOURNAL_SUFFIX) else "discarded"
        text = str(store.area.getItem(item))
        versions.append(Version(reason, text, source, item))
    return versions


async def open_copy(text: str, new: ClusterStore, empty: Any) -> None:
    """Store a new cluster that starts with a copy, and make the user its owner.

    :raises BadFile, StorageError: nothing is left of the cluster then
    """
    state, old, metadata = decode_file(text, new.app, empty)
    require_within_quota(state)
    # The log's clock never goes back, and a timer that cannot be read would stop every member.
    commands = Codec(state).commands
    now = time.time()
    convert = Converter(type(state), releases_of(type(state)).number).convert
    highest = now * 1e6  # No honest list sets a timer every microsecond.
    timeline = Timeline("", min(old.now, now), old.next_timer if old.next_timer < highest else 1)
    for number, timer in old.timers.items():
        with suppress(DecodeError, OverflowError):
            commands.decode_all([convert(timer.command, timer.version)])
            if number < highest:
                timeline.update({number: timer})
    member = new_node_id(secrets.token_hex(4))  # with a name: see `identify_member`
    try:
        await prepare_bootstrap(new.open(member), member, Contents(state, timeline, metadata))
    except StorageError as error:
        await delete_cluster(new.area, new.browser, new.app, new.name)
        if isinstance(error.__cause__, StorageFull):  # The page has its own advice for that.
            raise error.__cause__ from None
        raise
    await Ownership(new).create()


class EarlierVersions:
    """The copies of one cluster in this browser.

    :param missing: see `wraft.web.app.PageOptions`
    :param changed: called when `set_aside` may have changed
    """

    def __init__(
        self,
        scheduler: Scheduler,
        store: ClusterStore,
        make_state: Callable[[], Any],
        missing: MissingItems | None,
        changed: Callable[[], None],
    ) -> None:
        self.store = store
        self.missing = missing
        self.daily = DailyVersions(
            store.area,
            store.app,
            lambda: [candidate.name for candidate in (store, *store.earlier())],
        )
        self._scheduler = scheduler
        self._make_state = make_state
        self._changed = changed
        self._prefix = store.item_key(OLD_VERSIONS)
        self._unstored: Version | None = None
        """The latest one that `keep` has refused."""
        self._waived: Reason | None = None
        """The reason of that one, if the user has deleted it."""
        self._compared_at: float = 0
        """The applied index at the last comparison; infinite if there is nothing to compare."""

    def watch(self, node: Node[Any], rejoin: Callable[[], None]) -> None:
        """Preserve a running member's state when its journal can no longer restore it."""
        was_unreadable = False

        def on_status(status: Status) -> None:
            nonlocal was_unreadable
            # The journal of a clone never starts again. If its state is not kept, the user decides.
            may_rejoin = status.stopped_by(Superseded) and not is_partly_unreadable(status)
            if may_rejoin and self.keep(lambda: node.host.salvage()[0], "cloned"):
                rejoin()
            # A snapshot that cannot be read has replaced the journal. Only memory has the state.
            is_unreadable = status.state.error is not None and not status.applied_index
            if is_unreadable and not was_unreadable:
                # An updated page will read it, unless the leader has invented the release.
                is_outdated = status.state.missing_release
                self.keep(lambda: node.host.contents, "outdated" if is_outdated else "unreadable")
            was_unreadable = is_unreadable

        node.observe_status(on_status)

    def poll(self, read: Callable[[], Contents], status: Status) -> None:
        """Save today's version, and retire the discarded states that have nothing more to add."""
        self.daily.poll(read, status, self._make_state)
        is_current = status.leader and has_data(status) and not (status.error or status.state.error)
        if not is_current or status.applied_index <= self._compared_at:
            return
        versions = _stored_versions(self.store)
        self._compared_at = status.applied_index if versions and self.missing else inf
        for version in versions:
            with suppress(Exception):  # The app's code may raise.
                if version.reason == "outdated" or (
                    self.missing
                    and not list(self.missing(read().state, self.state_in(version.text)))
                ):
                    if version.reason == "corrupt":  # As a daily version, it would look sound.
                        self.store.area.removeItem(version.item)
                    else:
                        self.retire(version.text)
        self._changed()

    def retire(self, file: str) -> None:
        """Turn a discarded state into a daily version."""
        for version in _stored_versions(self.store):
            if version.text == file:
                with suppress(Exception):  # Without space for the copy, the version stays.
                    self.daily.add(file)
                    self.store.area.removeItem(version.item)
        self._changed()

    async def adopt(self, old: ClusterStore, closer: str | None) -> bool:
        """Offer what this device has under a related link, and return whether all of it fits.

        :param closer: the member that continued `old` here, or None if `old` is a fork. A device
            that never saw this member close it may have changes that the member lacked
        """
        fits = True
        is_fork = closer is None
        for version in _stored_versions(old):
            adopted = Version("forked", version.text) if is_fork else version
            if not self._store_version(adopted):
                fits = False
            elif old.moved_to == self.store.key:  # A mere visit must not take it away.
                old.area.removeItem(version.item)
        try:
            if self.missing and (contents := await old.salvage(self._make_state(), closer)):
                reason: Reason = "forked" if is_fork else "replaced"
                text = encode_file(old.app, contents, old.kind)
                fits &= self._store_version(Version(reason, text, source="journal"))
        finally:
            self._compared_at = 0
            self._changed()
        return fits

    def keep_corrupt(self, contents: Contents) -> None:
        """Keep a state before it is repaired.

        :raises StorageFull: it does not fit, so the repair must wait
        """
        if not self.keep(lambda: contents, "corrupt"):
            raise StorageFull("this browser has no space for it")
        self._compared_at = 0  # The repair follows immediately.

    def state_in(self, text: str) -> Any:
        return decode_file(text, self.store.app, self._make_state()).state

    def keep(self, read: Callable[[], Contents], reason: Reason) -> bool:
        """Store a state next to the earlier ones, and return whether it may now be discarded.

        If it does not fit, the banner offers it until the page is closed. Once the user has deleted
        it there, the next call with the same reason returns True.
        """
        try:
            contents = read()
            text = encode_file(self.store.app, contents, self.store.kind)
            is_nothing = is_empty(contents, self._make_state())
        except Exception:  # noqa: BLE001  (the app's code)
            return False
        self._compared_at = inf  # The current state is the one that is about to be discarded.
        version = Version(reason, text)
        is_safe = is_nothing or self._store_version(version)
        if is_safe and reason not in {"replaced", "cloned"}:  # `clear_member` flushes those.
            self._scheduler.spawn(self.store.flush())
        if self._waived == reason:
            is_safe = True
            self._waived = None
        self._unstored = None if is_safe else version
        self._changed()
        return is_safe

    def _store_version(self, version: Version) -> bool:
        """Store a version unless it is a duplicate, and return whether it is now stored."""
        stored = _stored_versions(self.store)
        same = [other for other in stored if other.text == version.text]
        if version.source == "journal":  # Pending changes wait for it, so its source must be kept.
            same = [
                other
                for other in same
                if other.source == "journal" and other.reason == version.reason
            ]
        if same:
            return True
        if len(stored) < MAX_VERSIONS:
            last = stored[-1].item.removeprefix(self._prefix).partition("/")[0] if stored else 0
            suffix = _JOURNAL_SUFFIX if version.source == "journal" else ""
            item = f"{self._prefix}{int(last) + 1:06}/{version.reason}{suffix}"
            with suppress(Exception):  # JsException exists only inside Pyodide.
                self.store.area.setItem(item, version.text)
                return True
        return False

    def set_aside(self) -> list[Version]:
        """Return the discarded states, oldest first."""
        return _stored_versions(self.store) + ([self._unstored] if self._unstored else [])

    def delete(self, version: Version) -> None:
        """Delete a discarded state, because the user has asked for that."""
        if version.item:
            self.store.area.removeItem(version.item)
        else:
            self._unstored = None
            self._waived = version.reason
        self._changed()

    async def restore(self, file: str, saved_at: int) -> str:
        """Store a copy as a new cluster, and return its key. Raises like `open_copy`.

        :param saved_at: the Unix time of that version
        """
        new = self.store.with_key(new_key(self.store.durability, self.store.kind))
        await open_copy(file, new, self._make_state())
        note_origin(new, Origin(saved_at=saved_at))
        new.note_use(is_chosen=True, used=0)  # The app's address opens it only after a change.
        return new.key
