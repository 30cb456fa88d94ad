"""Creates a new link: moves the data to a new cluster key, locking out anyone who lacks that key.

1. One device, the *initiator*, stores a random key and commits metadata that closes the cluster.
   No command can follow that entry, so the initiator's state is final.
2. It writes the new cluster's first journal from that state.
3. It stops its member, carries over its pending changes, and opens the new link.
4. If the old cluster was kept, it has the keepers replace their copies with a marker. If the new
   one is kept too, they must store it first, or this device would have the only copy in between.

This is also the only way to change the kind of the data, since the kind is part of the key. If too
few devices are connected for step 1, a forced recovery comes first.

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
from contextlib import AbstractAsyncContextManager, suppress
from itertools import filterfalse
from typing import TYPE_CHECKING, Any, Final, Literal

from msgspec import Struct, json

from wraft.core import NoLeader, OperationRefused, RaftError, is_keeper
from wraft.core.errors import MissingRelease, StateFailed, StorageFull, StorageInUse
from wraft.core.host import CLOSED
from wraft.core.unstable import read_backup
from wraft.transport.common import Kind, new_key
from wraft.transport.common.cluster_key import key_bytes, kind_of
from wraft.web._shell.model.lost_majority import is_majority_lost, members_of, needs_new_cluster
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.storage.cluster_store import LINK_NOTES, ClusterStore
from wraft.web._shell.storage.pending_changes import PendingChangeStore
from wraft.web._shell.storage.people import people_in

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.storage.localstorage import Area
    from wraft.transport.keeper import KeeperTransport
    from wraft.web._shell.model.earlier_versions import EarlierVersions
    from wraft.web._shell.model.identity import Identity
    from wraft.web._shell.model.scheduler import Scheduler
    from wraft.web._shell.storage.cluster_store import Evict

Replacement = Literal["moved", "moving", "closed"]
"""This device has the new link, is making it, or lacks it."""

EARLIER: Final = "link/earlier"
"""Metadata of the new cluster: `proof:initiator` for each predecessor, separated by spaces."""

_MAX_EARLIER: Final = 8
_ATTEMPTS: Final = 5
_TIMEOUT: Final = 10.0
"""Seconds to wait for other members."""
_CLOSE_TIMEOUT: Final = 3.0  # seconds
_SETTLE_DELAY: Final = 0.3
"""Seconds. Long enough for a member to persist its commit index, and for a leader to send it."""
_RETRY_INTERVAL: Final = 20.0
"""Seconds between two attempts at step 4."""


def _secret_of(key: str) -> str:
    """Return what identifies a cluster to its successors. It does not reveal the key."""
    return hmac.digest(key_bytes(key), b"wraft link secret 1", "sha256").hex()


def _mask(secret: str, key: str, position: int) -> str:
    """Turn a predecessor's secret into its proof in the cluster `key`, or back, as SCRAM does.

    Viewers can read a proof, but it means nothing under any other key.
    """
    signature = hmac.digest(key_bytes(key), b"wraft link proof 1 %d" % position, "sha256")
    return f"{int(secret, 16) ^ int.from_bytes(signature):064x}"


class UnconfirmedState(OperationRefused):
    """No new link is made from a state that may be wrong."""


class UncopyableState(OperationRefused):
    """No new link is made, because the app's state has no snapshot."""


class _Notes(Struct):
    """This device's outstanding tasks and notices for a cluster's link."""

    offers: bool = False  # The user has removed a device.
    next_key: str = ""  # of the link that this device has begun to make
    closed_as: str = ""  # Its member id at that time, which changes if it rejoins.
    is_new: bool = False  # The user has yet to read that this is the new link.
    is_first: bool = False  # Nobody can have got the link before this one.
    was_shared: bool = False  # Another device has joined. The configuration forgets absent ones.
    is_kind_chosen: bool = False  # by the user, rather than by the app's default
    next_kind: Kind | None = None  # of the link to make at the next start, after a forced recovery
    earlier: dict[str, str] = {}  # initiators by `_secret_of`, where other links can read them
    adopted_by: set[str] = set()  # the clusters that were compared with this one, as it is now
    old_keys: list[str] = []  # of kept clusters, to close at the keepers
    knows_demotion: bool = False  # The user has read that this link has made them a guest.


def choose_kind(store: ClusterStore) -> None:
    """Note that the user has chosen the kind of a new cluster. Call it before its member starts."""
    store.save(LINK_NOTES, _Notes(is_kind_chosen=True))


def has_newer_link(store: ClusterStore) -> bool:
    """Whether this browser has opened a successor. Any holder of the key can have made that."""
    secret = _secret_of(store.key)
    return any(secret in other.load(LINK_NOTES, _Notes).earlier for other in store.others())


def was_shared(store: ClusterStore) -> bool:
    """Whether another device has ever joined this cluster, as far as this one knows."""
    return store.load(LINK_NOTES, _Notes).was_shared


def claimed_predecessors(store: ClusterStore) -> list[ClusterStore]:
    """Return the clusters in this browser that this one claims to replace, perhaps falsely."""
    earlier = store.load(LINK_NOTES, _Notes).earlier
    return [other for other in store.others() if _secret_of(other.key) in earlier]


class LinkRotation:
    """The steps of making a new link, for one running member.

    :param keepers: this cluster's transport to the site's keepers, if there are any
    :param keepers_of: creates that transport for another key
    :param tab_area: see `PendingChangeStore`
    :param restart: stops the member, awaits its argument, and restarts with the newest link
    """

    def __init__(
        self,
        scheduler: Scheduler,
        node: Node[Any],
        identity: Identity,
        earlier_versions: EarlierVersions,
        *,
        keepers: KeeperTransport | None,
        keepers_of: Callable[[str], KeeperTransport],
        tab_area: Area,
        restart: Callable[[Callable[[], Awaitable[None]]], None],
    ) -> None:
        self._scheduler = scheduler
        self._store = store = earlier_versions.store
        self._node = node
        self._identity = identity
        self._keepers = keepers
        self._keepers_of = keepers_of
        self._tab_area = tab_area
        self._restart = restart
        self._earlier_versions = earlier_versions
        self.notes = store.load(LINK_NOTES, _Notes)
        if self.notes.adopted_by:
            self.note(adopted_by=set())
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._is_closed = False
        self._moved_to = store.moved_to
        self._earlier = b""
        self._next_attempt = 0.0
        self._overdue_at = time.monotonic() + _TIMEOUT
        self._adopted: set[str] = set()  # keys, in case a full browser cannot store `adopted_by`
        self.kind = store.kind
        """The kind of the link that is being made."""
        self.initiator: str | None = None
        """The member that has closed this cluster."""
        self.left_behind: list[ClusterStore] = []
        """Earlier clusters and forks for which this device has pending changes."""
        self.was_owner = False
        """Whether this device was an owner under an earlier link."""
        self.lacks_release = False
        """Whether the journal of an earlier cluster or a fork needs another version of the page."""
        self.is_address_private = False
        """Whether the user has created the cluster, and has not left the page since."""
        self.error: RaftError | None = None
        """Why the last attempt at step 1 or 2 failed."""

    def close(self) -> None:
        """Call this when the member stops."""
        self._is_closed = True
        for task in self._tasks.values():
            task.cancel()

    def _start(self, name: str, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Run `work`, unless it runs already. A stopped member's buttons may still be shown."""
        if not (self._is_closed or self._is_running(name)):
            self._tasks[name] = self._scheduler.spawn(work())

    def _is_running(self, name: str) -> bool:
        return name in self._tasks and not self._tasks[name].done()

    @property
    def _is_moving(self) -> bool:
        """Whether this device has closed the cluster, and has yet to open the new one."""
        return self.initiator == self.notes.closed_as and bool(self.notes.next_key)

    @property
    def is_busy(self) -> bool:
        """Whether this device is making a new link."""
        return self._is_running("make") or self._is_running("move")

    @property
    def is_changing_kind(self) -> bool:
        return self.is_busy and self.kind is not self._store.kind

    @property
    def is_kind_undecided(self) -> bool:
        """Whether the cluster is devices-only merely by default, and nobody else has joined it."""
        is_decided = self.notes.is_kind_chosen or self.notes.was_shared
        return self._store.kind is Kind.DEVICES and self._keepers is not None and not is_decided

    @property
    def awaits_keepers(self) -> bool:
        """Whether step 4 has failed or is overdue."""
        is_late = self._next_attempt or time.monotonic() >= self._overdue_at
        return bool(self.notes.old_keys and is_late)

    def is_private_change(self, kind: Kind) -> bool:
        """Whether a link of this kind changes the kind, and affects nobody else."""
        return kind is not self._store.kind and not self.notes.was_shared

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
        logs = () if self.notes.next_key else status.recovery.log_summaries.values()
        keepers = () if self._keepers is None else self._keepers.keepers
        return status.leader is None and (
            any(keeper.is_closed for keeper in keepers) or any(log.closed for log in logs)
        )

    def open(self) -> None:
        """Continue under the new link that this device has."""
        if self._moved_to:
            self._restart(lambda: self._hand_over(self._store.with_key(self._moved_to)))
        elif self._is_moving:
            self._start("move", self._move)

    def note(self, **changes: object) -> bool:
        """Change the notes. Returns False if the browser has no space for them."""
        for name, value in changes.items():
            setattr(self.notes, name, value)
        self._scheduler.redraw()
        return self._store.save(LINK_NOTES, self.notes)

    @property
    def needs_recovery(self) -> bool:
        """Whether a new link can start from this device's copy, but only without the others."""
        status = self._node.status()
        return is_majority_lost(status) and not (status.keepers or status.state.error)

    @property
    def lacks_majority(self) -> bool:
        """Whether no leader can be expected, as opposed to an election being in progress."""
        status = self._node.status()
        is_outside = status.node_id not in members_of(status)
        return status.leader is None and (is_outside or needs_new_cluster(status))

    # --- step 1 -----------------------------------------------------------------------------------

    def make(self, kind: Kind) -> None:
        """Start to make a link of this kind. A failure sets `error`."""
        if not self.is_busy:
            self.kind = kind
            self.error = None
            self._start("make", self._make)

    async def _make(self) -> None:
        try:
            await self._close_cluster()
        except RaftError as error:
            if not self._node.status().closed:
                self.error = error
        self._scheduler.redraw()

    async def _close_cluster(self) -> None:
        node = self._node
        admin = self._node.admin
        if self.lacks_majority:
            raise NoLeader("there is no leader")
        if not node.host.is_confirmed:
            raise UnconfirmedState("this page may not show the right data")
        if CLOSED in admin.metadata:  # An earlier attempt may be using its key already.
            return
        deadline = time.monotonic() + _TIMEOUT  # The next check must include pending changes.
        while time.monotonic() < deadline:
            if all(queued.error is not None for queued in node.host.queued):
                break
            await asyncio.sleep(_SETTLE_DELAY)
        if not await self._can_copy_state():
            raise UncopyableState("the app has a bug that prevents copying the data")
        key = new_key(self._store.durability, self.kind)
        if not self.note(next_key=key, closed_as=node.node_id):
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

    async def _can_copy_state(self) -> bool:
        """The new link starts from a snapshot, and the old one cannot be reopened."""
        try:
            backup = await self._node.admin.backup(timeout=_TIMEOUT)
        except StateFailed:
            return False
        return not read_backup(backup).has_log

    # --- steps 2 and 3 ----------------------------------------------------------------------------

    def on_status(self, status: Status) -> None:
        """Handle a change of the members or the metadata. Also call this once at startup."""
        known = {*members_of(status), *status.configuration.tombstones}
        if not (self.notes.was_shared or all(map(is_keeper, known - {status.node_id}))):
            self.note(was_shared=True)
        metadata = self._node.admin.metadata
        if status.closed and self.initiator is None and not self._moved_to:
            self.initiator = metadata[CLOSED].decode("latin-1")
            self.error = None
            if self._is_moving:
                self._start("move", self._move)
        if metadata.get(EARLIER, b"") != self._earlier:
            self._earlier = metadata.get(EARLIER, b"")
            self.note_predecessors(metadata)
            related = self._related()
            self._identity.inherit(related)
            earlier = claimed_predecessors(self._store)
            self.was_owner = any(Ownership(old).is_owner for old in earlier)
            self.left_behind = [other for other in related if self._has_changes(other)]
            self._start("adopt", lambda: self._adopt_all(related))

    def note_predecessors(self, metadata: Mapping[str, bytes]) -> None:
        """Let forks find this cluster's changes. Call this before the user can make any."""
        text = metadata.get(EARLIER, b"").decode("latin-1")
        key = self._store.key
        pairs = enumerate(re.findall(r"([0-9a-f]{64}):(\S{1,128})", text)[:_MAX_EARLIER])
        self.note(earlier={_mask(proof, key, n): initiator for n, (proof, initiator) in pairs})

    def _related(self) -> list[ClusterStore]:
        """Return the predecessors that this browser has, newest first, and then the forks."""
        others = {_secret_of(other.key): other for other in self._store.others()}
        ours = self.notes.earlier
        related = [others.pop(secret) for secret in ours if secret in others]
        for other in others.values():
            theirs = other.load(LINK_NOTES, _Notes).earlier
            if theirs.keys() & ours and _secret_of(self._store.key) not in theirs:
                related.append(other)
        return related

    async def _adopt_all(self, related: list[ClusterStore]) -> None:
        """After a failure, the old link still has its data, and the next start tries again."""
        for old in filterfalse(self._has_adopted, related):
            with suppress(RaftError):
                async with old.lock():
                    await self._adopt(old)

    def _has_adopted(self, old: ClusterStore) -> bool:
        ours = {_secret_of(self._store.key), *self.notes.earlier}
        return old.key in self._adopted or bool(old.load(LINK_NOTES, _Notes).adopted_by & ours)

    async def _adopt(self, old: ClusterStore) -> None:
        try:
            fits = await self._earlier_versions.adopt(
                old, self.notes.earlier.get(_secret_of(old.key))
            )
        except MissingRelease:
            self.lacks_release = True
            return
        if fits:
            self._adopted.add(old.key)
            notes = old.load(LINK_NOTES, _Notes)
            notes.adopted_by.add(_secret_of(self._store.key))
            old.save(LINK_NOTES, notes)

    async def _move(self) -> None:
        new = self._store.with_key(self.notes.next_key)
        try:
            await self._prepare(new)
        except RaftError as error:
            self.error = error
            self._scheduler.redraw()
            return
        await asyncio.sleep(_SETTLE_DELAY)  # If this member leads, only it can tell the others.
        self._restart(lambda: self._hand_over(new))

    async def _prepare(self, new: ClusterStore) -> None:
        """Write the new cluster's first journal, and the tasks that remain to be done there."""
        node = self._node
        earlier = [(_secret_of(self._store.key), node.node_id), *self.notes.earlier.items()]
        pairs = [f"{_mask(secret, new.key, n)}:{who}" for n, (secret, who) in enumerate(earlier)]
        proofs = " ".join(pairs[:_MAX_EARLIER]).encode("latin-1")
        people = people_in(self._identity.directory.metadata).items()
        metadata = {person: json.encode(profile) for person, profile in people} | {EARLIER: proofs}
        await self._store.flush()
        await new.recover()
        await Ownership(new).create()
        stored = Ownership(new)
        if not stored.is_owner:
            raise StorageFull("this browser has no space")
        metadata |= stored.unpublished()
        await node.admin.prepare_successor(
            new.open(node.node_id), cluster=new.name, metadata=metadata
        )
        # The keepers may not have followed the link before this one yet.
        old_keys = [*self.notes.old_keys, self._store.key]
        kept = [key for key in old_keys if kind_of(key) is Kind.KEPT]
        # "Invite" shows no link while the kind is undecided.
        is_first = self.is_kind_undecided and self.is_address_private
        notes = _Notes(is_new=True, is_first=is_first, is_kind_chosen=True, old_keys=kept)
        # If this step is being repeated, the notes there may have the key of an even newer link.
        if new.load(LINK_NOTES, _Notes) == _Notes() and not new.save(LINK_NOTES, notes):
            raise StorageFull("this browser has no space")
        await new.flush()

    async def _hand_over(self, new: ClusterStore) -> None:
        await self._move_changes(self._store, new, new.lock())
        self._store.move_to(new, hide=self.is_private_change(new.kind))
        if self._keepers is not None and (self._store.kind, new.kind) == (Kind.KEPT, Kind.DEVICES):
            with suppress(RaftError):  # Try step 4 before the page says "Only on our devices".
                await self._keepers.close_room(_CLOSE_TIMEOUT)

    async def adopt_left_behind(self, evict: Evict) -> None:
        """Offer the old versions of `left_behind`, which another tab may have locked so far."""
        for old in self.left_behind:
            async with evict(old):
                with suppress(RaftError):
                    await old.recover()
                    if not self._has_adopted(old):
                        await self._adopt(old)

    def add_left_behind(self) -> None:
        """Take over the pending changes of `left_behind`. Call `adopt_left_behind` first."""
        self._restart(self._take_left_behind)

    async def _take_left_behind(self) -> None:
        for old in self.left_behind:
            await self._move_changes(old, self._store, old.lock())
            if _secret_of(old.key) in self.notes.earlier:  # The group may yet choose a fork.
                old.move_to(self._store)

    def succeed(self) -> None:
        """Mark the earlier links as replaced. It needs the user's consent, as old keys may leak."""
        for old in self._related():
            if _secret_of(old.key) in self.notes.earlier and not old.moved_to:
                with suppress(StorageFull):
                    old.move_to(self._store)

    async def _move_changes(
        self, old: ClusterStore, new: ClusterStore, lock: AbstractAsyncContextManager[None]
    ) -> None:
        """If another tab holds either cluster, the changes stay, and are offered later.

        :param lock: locks the cluster that is not running, and recovers it, because a later
            recovery would undo the move
        """
        with suppress(StorageInUse):
            async with lock:
                self._queue_of(old).move_to(self._queue_of(new))
                old.move_submitted(new)

    def _has_changes(self, store: ClusterStore) -> bool:
        return bool(self._queue_of(store).items() or store.submitted())

    def _queue_of(self, store: ClusterStore) -> PendingChangeStore:
        return PendingChangeStore(store, self._tab_area, lambda _: None)

    # --- step 4 -----------------------------------------------------------------------------------

    def poll(self) -> None:
        """Do the tasks in the notes. Call this at startup and periodically."""
        if self._moved_to or self._is_moving:  # Outstanding tasks move to the new cluster.
            return
        if kind := self.notes.next_kind:
            self.note(next_kind=None)
            self.make(kind)
        if self.notes.old_keys and time.monotonic() >= self._next_attempt and self._is_stored():
            self._start("keepers", self._tell_keepers)

    def _is_stored(self) -> bool:
        """Whether this cluster is stored wherever its kind requires."""
        if self._keepers is None or self._store.kind is Kind.DEVICES:
            return True
        status = self._node.status()
        return status.configuration.settled and any(map(is_keeper, status.voters))

    async def _tell_keepers(self) -> None:
        for key in list(self.notes.old_keys):
            with suppress(RaftError):
                if self._keepers is not None:
                    await self._keepers_of(key).close_room()
                self.notes.old_keys.remove(key)
                self.note()
        self._next_attempt = time.monotonic() + _RETRY_INTERVAL
