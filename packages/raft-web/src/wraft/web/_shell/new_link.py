"""Creates a new link: moves the data to a new cluster key, locking out anyone who lacks that key.

1. One device, the *initiator*, stores a random key and commits metadata that closes the cluster.
   No command can follow that entry, so the initiator's state is final.
2. It writes the new cluster's first journal from that state.
3. It stops its member, carries over its pending changes, and opens the new link.
4. If the old cluster was kept, it has the keepers replace their copies with a marker.

This is also the only way to change the kind of the data, since the kind is part of the key.

Every step is idempotent and none deletes the device's old copy, so an interrupted initiator resumes
at its next start. The new key never passes through the old cluster: people receive the new link the
same way as the first, and can then add the changes that were pending under the old one.

After a forced recovery or a keeper's rollback, two devices can each close their own version of a
cluster. Their new links are *forks*. A device offers what it has under one when it opens the other.
"""

from __future__ import annotations

import asyncio
import hmac
import re
import time
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final

from msgspec import Struct

from wraft.core import NoLeader, OperationRefused, RaftError, is_keeper
from wraft.core.errors import StateFailed, StorageFull, StorageInUse
from wraft.core.unstable import CLOSED
from wraft.storage.localstorage import lock_member
from wraft.transport.common import Kind, new_key
from wraft.transport.common.unstable.cluster_key import key_bytes, kind_of
from wraft.web import html as h
from wraft.web._shell.lost_majority import is_member, needs_new_cluster
from wraft.web._shell.page.messages import KIND_NAMES, button, dialog, error_text, line
from wraft.web._shell.storage.cluster_store import LINK_NOTES, PendingChangeStore

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.web._shell.copies import Copies
    from wraft.web._shell.document import Document
    from wraft.web._shell.network import Network
    from wraft.web._shell.presence import PeopleBar
    from wraft.web._shell.screen import Replacement
    from wraft.web._shell.storage.cluster_store import ClusterStore

EARLIER: Final = "link/earlier"
"""Metadata of the new cluster: `proof:initiator` for each predecessor, separated by spaces."""

_MAX_EARLIER: Final = 8
_ATTEMPTS: Final = 5
_TIMEOUT: Final = 10.0
"""Seconds to wait for other devices."""
_CLOSE_TIMEOUT: Final = 3.0  # seconds
_SETTLE_DELAY: Final = 0.3
"""Seconds. Long enough for a member to persist its commit index, and for a leader to send it."""
_RETRY_INTERVAL: Final = 20.0
"""Seconds between two attempts at step 4."""

_MADE: Final = "This is the new link. Use “Invite” to send it to everybody who should stay."
_NO_MAJORITY: Final = (
    "Nothing was changed: too few devices are here. Wait for them. If they will never return, "
    "first continue with this device's copy, from the menu."
)
_NO_SERVER: Final = "Nothing was changed, because the server does not answer. Try again later."
_EFFECTS: Final = {
    Kind.DEVICES: "The server deletes its copy, so you must be there together from then on.",
    Kind.KEPT: "This site's server gets an encrypted copy, which it cannot read.",
}
_SERVER_WAITS: Final = "The server has not followed the new link yet. Keep this page open."


def _secret_of(key: str) -> str:
    """Return what identifies a cluster to its successors. It does not reveal the key."""
    return hmac.digest(key_bytes(key), b"wraft link secret 1", "sha256").hex()


def _mask(secret: str, key: str, position: int) -> str:
    """Turn a predecessor's secret into its proof in the cluster `key`, or back, as SCRAM does.

    Viewers can read a proof, but it means nothing under any other key.
    """
    signature = hmac.digest(key_bytes(key), b"wraft link proof 1 %d" % position, "sha256")
    return f"{int(secret, 16) ^ int.from_bytes(signature):064x}"


class _Notes(Struct):
    """This device's outstanding tasks and notices for a cluster's link."""

    offers: bool = False  # The user has removed a device.
    next_key: str = ""  # of the link that this device has begun to make
    closed_as: str = ""  # Its member id at that time, which changes if it rejoins.
    is_new: bool = False  # The user has yet to read that this is the new link.
    was_shared: bool = False  # Another device has joined. The configuration forgets absent ones.
    invites: bool = False  # They changed the kind in the invite dialog, which opens again instead.
    earlier: dict[str, str] = {}  # initiators by `_secret_of`, where other links can read them
    adopted_by: set[str] = set()  # the clusters that were compared with this one, as it is now
    old_keys: list[str] = []  # of kept clusters, to close at the keepers


class NewLink:
    """The dialog and steps of making a new link, for one running member.

    :param restart: stops the member, awaits its argument, and restarts with the newest link
    """

    def __init__(
        self,
        document: Document,
        node: Node[Any],
        presence: PeopleBar,
        *,
        network: Network,
        copies: Copies,
        restart: Callable[[Callable[[], Awaitable[None]]], None],
    ) -> None:
        self._document = document
        self._store = store = copies.store
        self._node = node
        self._presence = presence
        self._keepers = network.keepers
        self._keepers_of = network.keepers_of
        self._restart = restart
        self._copies = copies
        self._notes = store.load(LINK_NOTES, _Notes)
        if self._notes.adopted_by:
            self._note(adopted_by=set())
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self.initiator: str | None = None
        """The member that has closed this cluster."""
        self._moved_to = store.moved_to
        self._earlier = b""
        self.left_behind: list[ClusterStore] = []
        """Earlier clusters and forks in which this device has pending changes."""
        self._next_attempt = 0.0
        self._kind = store.kind
        """The kind that the user has chosen for the new link."""
        self._dialog: str | None = None
        """The error that the open dialog shows, or ""; None while the dialog is closed."""

    def close(self) -> None:
        """Call this when the member stops."""
        for task in self._tasks.values():
            task.cancel()

    def _start(self, name: str, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Run `work`, unless it is already running."""
        if not self._is_running(name):
            self._tasks[name] = self._document.spawn(work())

    def _is_running(self, name: str) -> bool:
        return name in self._tasks and not self._tasks[name].done()

    @property
    def _is_moving(self) -> bool:
        """Whether this device has closed the cluster, and has yet to open the new one."""
        return self.initiator == self._notes.closed_as and bool(self._notes.next_key)

    @property
    def is_changing_kind(self) -> bool:
        """Whether a change of kind that needed no confirmation is in progress."""
        is_busy = self._is_running("make") or self._is_running("move")
        return is_busy and self._dialog is None and self._is_private_change(self._kind)

    def _is_private_change(self, kind: Kind) -> bool:
        """Whether a link of this kind changes the kind, and affects nobody else."""
        return kind is not self._store.kind and not self._notes.was_shared

    # --- what the user sees -----------------------------------------------------------------------

    def replacement(self, status: Status) -> Replacement | None:
        """Return how this link was replaced; None if it was not."""
        if self._moved_to:
            return "moved"
        if self._is_moving:
            return "moving"
        return "closed" if self.initiator is not None or self._others_say_closed(status) else None

    def _others_say_closed(self, status: Status) -> bool:
        """Whether a keeper or device claims a closure. This counts only without a leader."""
        # The closure may be this device's own, which it can finish only after a forced recovery.
        logs = () if self._notes.next_key else status.recovery.log_summaries.values()
        keepers = () if self._keepers is None else self._keepers.keepers
        return status.leader is None and (
            any(keeper.is_closed for keeper in keepers) or any(log.closed for log in logs)
        )

    @property
    def is_offered(self) -> bool:
        """Whether the user has removed a device, and has yet to decide about a new link."""
        return self._notes.offers

    def dialog(self) -> h.Element:
        """Return the dialog that asks whether to make a new link."""
        if self._dialog is None:
            return dialog("new-link", None, self._close_dialog)
        label = "Making it…" if self._is_running("make") else "Make a new link"
        purpose = "This shuts out people who should not have the link."
        if self._kind is not self._store.kind:
            purpose = f"“{KIND_NAMES[self._kind]}” needs a new link. {_EFFECTS[self._kind]}"
        effects = (
            h.p(
                f"{purpose} The old link then shows nothing newer, and neither does its view-only "
                "link. People keep what they have seen so far."
            ),
            h.p("Only this device gets the new link. Send it to those who should see everything."),
            h.p("Keep this page open until it shows the new link.", class_="quiet"),
        )
        cancel = "Close" if self._dialog or self._is_running("make") else "Keep this link"
        content = (
            h.h2("Make a new link?", id="raft-new-link"),
            effects[:1] if self._dialog else effects,
            line("new-link-error", self._dialog, "problem", "alert"),
            h.p(
                button(label, "make-link", self._on_make, "danger"),
                button(cancel, "close-new-link", self._close_dialog, "", autofocus=True),
                class_="buttons",
            ),
        )
        return dialog("new-link", content, self._close_dialog)

    def offer(self, *, offers: bool = True) -> None:
        """Offer a new link until the user answers, even across reloads, or withdraw the offer."""
        self._note(offers=offers)

    def open(self) -> None:
        """Continue under the new link that this device has."""
        if self._moved_to:
            self._restart(lambda: self._hand_over(self._store.with_key(self._moved_to)))
        elif self._is_moving:
            self._start("move", self._move)

    def _note(self, **changes: object) -> bool:
        """Change the notes. Returns False if the browser has no space for them."""
        for name, value in changes.items():
            setattr(self._notes, name, value)
        self._document.redraw()
        return self._store.save(LINK_NOTES, self._notes)

    def open_dialog(self, kind: Kind | None = None) -> None:
        """Ask whether to make a new link, by default of the same kind."""
        if not self._is_running("make"):
            self._kind = kind or self._store.kind
        self._dialog = self._why_no_majority() if self._lacks_majority() else ""

    def change_kind(self, kind: Kind) -> None:
        """Move to a link of the other kind. This asks first if others use the current link."""
        self.open_dialog(kind)
        # Without a leader, this device cannot know who has joined while it was away.
        if self._is_private_change(kind) and self._node.status().leader is not None:
            self._close_dialog()
            self._start("make", self._make)

    def _close_dialog(self) -> None:
        self._dialog = None

    def _why_no_majority(self) -> str:
        return _NO_SERVER if self._node.status().keepers else _NO_MAJORITY

    def _lacks_majority(self) -> bool:
        """Whether no leader can be expected, as opposed to an election being in progress."""
        status = self._node.status()
        is_outside = not is_member(status, status.node_id)
        return status.leader is None and (is_outside or needs_new_cluster(status))

    # --- step 1 -----------------------------------------------------------------------------------

    def _on_make(self) -> None:
        self._dialog = ""
        self._start("make", self._make)

    async def _make(self) -> None:
        failure = ""
        try:
            await self._close_cluster()
        except NoLeader:
            failure = self._why_no_majority()
        except (OperationRefused, StorageFull) as error:
            failure = f"Nothing was changed: {error_text(error)}."
        except RaftError:
            failure = "No answer came in time. If it has worked, this page opens the new link."
        if failure and not self._node.status().closed:
            self._dialog = failure
        self._document.redraw()

    async def _close_cluster(self) -> None:
        node, admin = self._node, self._node.admin
        if self._lacks_majority():
            raise NoLeader("there is no leader")
        if node.status().state.error is not None:
            raise OperationRefused(
                "this page may not show the right data, so follow its advice first"
            )
        if CLOSED in admin.metadata:  # An earlier attempt may be using its key already.
            return
        try:  # The new link starts from a snapshot, and the old one cannot be reopened.
            await admin.backup(timeout=_TIMEOUT)
        except StateFailed as error:
            raise OperationRefused("the app has a bug that prevents copying the data") from error
        key = new_key(self._store.durability, self._kind)
        if not self._note(next_key=key, closed_as=node.node_id):
            raise StorageFull("this browser has no space")
        await self._store.flush()  # Nobody else can continue a cluster that this device has closed.
        closing = {CLOSED: node.node_id.encode()}
        for attempts_left in reversed(range(_ATTEMPTS)):
            if CLOSED in admin.metadata:
                return
            try:  # The index makes this conditional, so the first of two concurrent attempts wins.
                await admin.set_metadata(
                    closing, expected_index=admin.metadata_index, timeout=_TIMEOUT
                )
            except OperationRefused:
                if not attempts_left:
                    raise
                await asyncio.sleep(_SETTLE_DELAY)

    # --- steps 2 and 3 ----------------------------------------------------------------------------

    def on_status(self, status: Status) -> None:
        """Handle a change of the members or the metadata. Also call this once at startup."""
        known = {
            *status.voters,
            *status.configuration.outgoing,
            *status.learners,
            *status.configuration.tombstones,
        }
        if not (self._notes.was_shared or all(map(is_keeper, known - {status.node_id}))):
            self._note(was_shared=True)
        metadata = self._node.admin.metadata
        if status.closed and self.initiator is None and not self._moved_to:
            self.initiator = metadata[CLOSED].decode("latin-1")
            self._close_dialog()
            self._document.messages.dismiss(_MADE)
            if self._is_moving:
                self._start("move", self._move)
        if metadata.get(EARLIER, b"") != self._earlier:
            self._earlier = metadata.get(EARLIER, b"")
            self.note_predecessors(metadata)
            related = self._related()
            self._presence.identity.inherit(related)
            self.left_behind = [one for one in related if self._queue_of(one).items()]
            self._start("adopt", lambda: self._adopt_all(related))

    def note_predecessors(self, metadata: Mapping[str, bytes]) -> None:
        """Let forks find this cluster's changes. Call this before the user can make any."""
        text, key = metadata.get(EARLIER, b"").decode("latin-1"), self._store.key
        pairs = enumerate(re.findall(r"([0-9a-f]{64}):(\S+)", text)[:_MAX_EARLIER])
        self._note(earlier={_mask(proof, key, n): initiator for n, (proof, initiator) in pairs})

    def _related(self) -> list[ClusterStore]:
        """Return the predecessors that this browser has, newest first, and then the forks."""
        others, ours = (
            {_secret_of(one.key): one for one in self._store.others()},
            self._notes.earlier,
        )
        related = [others.pop(secret) for secret in ours if secret in others]
        for other in others.values():
            theirs = other.load(LINK_NOTES, _Notes).earlier
            if theirs.keys() & ours and _secret_of(self._store.key) not in theirs:
                related.append(other)
        return related

    async def _adopt_all(self, related: list[ClusterStore]) -> None:
        """After a failure, the old link still has its data, and the next start tries again."""
        own, earlier = _secret_of(self._store.key), self._notes.earlier
        for old in related:
            if (notes := old.load(LINK_NOTES, _Notes)).adopted_by & {own, *earlier}:
                continue
            with suppress(RaftError):
                lock = await lock_member(old.app, old.name, old.name)
                try:
                    await old.recover()
                    if await self._copies.adopt(old, earlier.get(_secret_of(old.key))):
                        notes.adopted_by.add(own)
                        old.save(LINK_NOTES, notes)
                finally:
                    lock.release()

    async def _move(self) -> None:
        new = self._store.with_key(self._notes.next_key)
        try:
            await self._prepare(new)
        except RaftError as error:
            self._document.messages.show(
                f"This device cannot use the new link: {error_text(error)}. Nothing is lost."
            )
            return
        await asyncio.sleep(_SETTLE_DELAY)  # If this member leads, only it can tell the others.
        self._restart(lambda: self._hand_over(new))

    async def _prepare(self, new: ClusterStore) -> None:
        """Write the new cluster's first journal, and the tasks that remain to be done there."""
        node = self._node
        earlier = [(_secret_of(self._store.key), node.node_id), *self._notes.earlier.items()]
        pairs = [f"{_mask(secret, new.key, n)}:{who}" for n, (secret, who) in enumerate(earlier)]
        proofs = " ".join(pairs[:_MAX_EARLIER]).encode("latin-1")
        metadata = {**self._presence.identity.directory.metadata, EARLIER: proofs}
        await self._store.flush()
        await new.recover()
        await node.admin.prepare_successor(
            new.open(node.node_id), cluster=new.name, metadata=metadata
        )
        # The keepers may not have followed the link before this one yet.
        old_keys = [*self._notes.old_keys, self._store.key]
        notes = _Notes(
            is_new=True,
            invites=self._is_private_change(new.kind),
            old_keys=[key for key in old_keys if kind_of(key) is Kind.KEPT],
        )
        # If this step is being repeated, the notes there may have the key of an even newer link.
        if new.load(LINK_NOTES, _Notes) == _Notes() and not new.save(LINK_NOTES, notes):
            raise StorageFull("this browser has no space")
        await new.flush()

    async def _hand_over(self, new: ClusterStore) -> None:
        await self._move_changes(self._store, new, locked=new)
        self._store.move_to(new, hide=self._is_private_change(new.kind))
        if self._keepers is not None and (self._store.kind, new.kind) == (Kind.KEPT, Kind.DEVICES):
            with suppress(RaftError):  # Try step 4 before the page says "Only on our devices".
                await self._keepers.close_room(_CLOSE_TIMEOUT)

    def add_left_behind(self) -> None:
        """Take over the pending changes of `left_behind`."""
        self._start("add", self._on_add)

    async def _on_add(self) -> None:
        try:
            for old in self.left_behind:
                (await lock_member(old.app, old.name, old.name)).release()
        except StorageInUse:
            self._document.messages.show("Close the tab that shows the old link, then try again.")
        else:
            self._restart(self._take_left_behind)

    async def _take_left_behind(self) -> None:
        for old in self.left_behind:
            await self._move_changes(old, self._store, locked=old)
            if _secret_of(old.key) in self._notes.earlier:  # The group may yet choose a fork.
                old.move_to(self._store)

    async def _move_changes(
        self, old: ClusterStore, new: ClusterStore, *, locked: ClusterStore
    ) -> None:
        """If another tab holds either cluster, the changes stay, and are offered later."""
        with suppress(StorageInUse):
            lock = await lock_member(locked.app, locked.name, locked.name)
            try:
                await locked.recover()  # Doing that later would undo the move.
                self._queue_of(old).move_to(self._queue_of(new))
            finally:
                lock.release()

    def _queue_of(self, store: ClusterStore) -> PendingChangeStore:
        return PendingChangeStore(store, self._document.window.sessionStorage, lambda _: None)

    # --- step 4 -----------------------------------------------------------------------------------

    def announce(self, invite: Callable[[], None]) -> None:
        """At the first start under a new link, say so, or return to the invite dialog."""
        if not self._notes.is_new:
            return
        if self._notes.invites:
            invite()
        else:
            self._document.messages.show(_MADE, "note")
        self._note(is_new=False)

    def poll(self) -> None:
        """Finish the tasks left over from the move. Call this periodically."""
        if self._moved_to or self._is_moving:  # Outstanding tasks move to the new cluster.
            return
        if self._notes.old_keys and time.monotonic() >= self._next_attempt:
            self._start("keepers", self._tell_keepers)

    async def _tell_keepers(self) -> None:
        notes, keepers, messages = self._notes, self._keepers, self._document.messages
        for key in list(notes.old_keys):
            with suppress(RaftError):
                if keepers is not None:
                    await self._keepers_of(key).close_room()
                notes.old_keys.remove(key)
                self._note()
        self._next_attempt = time.monotonic() + _RETRY_INTERVAL
        messages.dismiss(_SERVER_WAITS)
        if notes.old_keys:
            messages.show(_SERVER_WAITS)
