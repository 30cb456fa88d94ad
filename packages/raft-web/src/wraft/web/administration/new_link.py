"""Makes a new link: the data goes on under a new cluster key, without those who lack it.

1. One device, the *founder*, commits metadata that closes the cluster. No command follows it. It
   has the new key, sealed for each device that moves along (`device_keys`).
2. Each of them writes the first journal of the new cluster, from its own state and with its own id.
3. The founder commits `READY`. Until then the others stay: after a crash it needs their votes to
   learn of step 1.
4. Each stops its member, takes its waiting changes along, and opens the new link.
5. There the founder has the keepers store the new cluster. It has them replace the old one by a
   mark, and so do the others: any of these pages may be closed too early.

Each step can be repeated, and none deletes the old copy. So a device that was interrupted goes on
when it opens either link.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final

from msgspec import Struct

from wraft.core import CLOSED, NoLeader, OperationRefused, RaftError, StorageFull, StorageInUse
from wraft.web.administration.device_keys import decode_closing
from wraft.web.administration.lost_majority import is_member, needs_new_cluster
from wraft.web.page.messages import error_text
from wraft.web.storage.cluster_store import LINK_NOTES, StorageMismatch, WaitingChanges

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.storage.localstorage import MemberLock
    from wraft.transport.keeper import KeeperTransport
    from wraft.web.administration.device_keys import Closing, DeviceKeys
    from wraft.web.app import FullRoom, Person
    from wraft.web.dom import JsElement
    from wraft.web.services import Services
    from wraft.web.storage.cluster_store import ClusterStore

READY: Final = "link/ready"
"""Metadata of the old cluster: the founder has the first journal of the new one."""
EARLIER: Final = "link/earlier"
"""Metadata of the new cluster: the names of those before it, with spaces between them."""

_MAX_EARLIER: Final = 8
_ATTEMPTS: Final = 5
_PATIENCE: Final = 10.0
"""Seconds to wait for other devices."""
_MOMENT: Final = 0.3
"""Seconds. More than a member needs to store its commit index, and a leader to send it."""
_RETRY_INTERVAL: Final = 20.0
"""Seconds between two attempts at step 5."""

_MADE: Final = "This is the new link. Use “Invite” to send it to those who still need it."
_TOO_LATE: Final = " Yours came too late: check who is here, and make another one if needed."
_NO_MAJORITY: Final = (
    "Nothing was changed: too few devices are here, or the server does not answer. Wait for them. "
    "If they are gone for good, first go on with this device's copy, under “Details”."
)
_SERVER_WAITS: Final = "The server has not followed the new link yet. Keep this page open."


class _Notes(Struct):
    """What this device has yet to do or to say about the link of a cluster."""

    offers: bool = False  # The user has removed a device.
    message: str = ""
    old_keys: dict[str, bool] = {}  # to close at the keepers, each with whether it has a copy there
    keeps: bool = False  # The keepers shall store this cluster, as they did the old one.
    movers: dict[str, str] = {}  # on the founder: the names of members that have yet to come
    founder: str = ""  # on the others: its name, until this cluster has a leader


def offer_new_link(store: ClusterStore) -> None:
    """Let the page offer a new link, also after a reload, until the user answers."""
    notes = store.load(LINK_NOTES, _Notes)
    notes.offers = True
    store.save(LINK_NOTES, notes)


class NewLink:
    """The dialog, the banners and the steps, for one running member. `close` ends it.

    :param keepers: this member's; None if the site has none
    :param keepers_of: makes a transport to the same keepers for another cluster key
    :param lock: locks the cluster with this name for this tab
    :param restart: stops the member, awaits this, and starts again with the newest link
    :param redraw: calls `draw` soon
    """

    def __init__(
        self,
        services: Services,
        store: ClusterStore,
        node: Node[Any, Any],
        room: FullRoom[Any],
        keys: DeviceKeys,
        *,
        keepers: KeeperTransport | None,
        keepers_of: Callable[[str], KeeperTransport],
        lock: Callable[[str], Awaitable[MemberLock]],
        restart: Callable[[Callable[[], Awaitable[None]]], None],
        redraw: Callable[[], None],
    ) -> None:
        self._services = services
        self._document = services.document
        self._store = store
        self._node = node
        self._room = room
        self._keys = keys
        self._keepers = keepers
        self._keepers_of = keepers_of
        self._lock = lock
        self._restart = restart
        self._redraw = redraw
        self._notes = store.load(LINK_NOTES, _Notes)
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._boxes: dict[str, JsElement] = {}
        self._closing: Closing | None = None
        self._moved_to = store.moved_to
        self._new_key: str | None = self._moved_to
        """Empty if this device does not get it; None while it looks."""
        self._may_leave = asyncio.Event()
        self._has_asked = False
        self._earlier = b""
        self._left_behind: list[ClusterStore] = []
        """Earlier clusters in which changes of this device wait."""
        self._about_move = self._notes.message
        self._about_others = ""
        self._missing = dict(self._notes.movers)
        self._patient_until = time.monotonic() + _PATIENCE
        # Those who follow the founder leave the old copy for a while to those who are slower.
        self._next_attempt = self._patient_until if self._notes.founder else 0.0

    def close(self) -> None:
        """The member stops."""
        for task in self._tasks.values():
            task.cancel()
        self._document.find("part", "new-link").close()

    def _start(self, name: str, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Run `work`, unless it runs already."""

        async def report(task: asyncio.Task[None]) -> None:
            await task

        if name not in self._tasks or self._tasks[name].done():
            self._tasks[name] = asyncio.ensure_future(work())
            self._services.spawn(report(self._tasks[name]))

    # --- what the user sees -----------------------------------------------------------------------

    def notice(self, status: Status) -> str:
        """Say that this link was replaced, and what to do; "" if it was not."""
        noun = self._services.settings.noun
        if self._moved_to:
            return f"This is the old link. The {noun} goes on under a new one."
        if self._closing is None and not self._others_say_closed(status):
            return ""
        name = self._room.name_of(self._closing.founder) if self._closing else "Somebody"
        if self._new_key and not self._may_leave.is_set() and not self._is_founder:
            return f"{name} is making a new link. If this lasts, ask them to open the {noun} again."
        if self._new_key != "":
            return "Moving to a new link…"
        waits = any(change.error is None for change in self._room.changes)
        return (
            f"{name} made a new link for this {noun}. This one shows nothing newer. Ask for the "
            "new link." + (" Open it in this browser to add your changes that wait." * waits)
        )

    def _others_say_closed(self, status: Status) -> bool:
        """This is only the word of a keeper or a device, so it counts only while nobody leads."""
        keepers = () if self._keepers is None else self._keepers.keepers
        return status.leader is None and (
            any(keeper.is_closed for keeper in keepers)
            or any(log.closed for log in status.log_summaries.values())
        )

    @property
    def _is_founder(self) -> bool:
        return self._closing is not None and self._closing.founder == self._node.node_id

    def draw(self, status: Status, *, has_app: bool) -> None:
        """Update the banners."""
        document, notice = self._document, self.notice(status)
        document.show_text("old-link", notice if has_app else "")
        document.show_part("open-new-link", shown=bool(self._new_key))
        can_make = not notice and status.problem is None
        document.show_part("link-offer", shown=can_make and self._notes.offers)
        document.show_part("link-menu", shown=can_make)
        document.show_part("left-behind", shown=can_make and bool(self._left_behind))
        # Without keepers, nobody may be left to say that this link was replaced.
        is_alone = (
            self._keepers is None and not status.connected and document.is_shown("new-cluster")
        )
        document.show_part("maybe-old-link", shown=can_make and is_alone)
        document.find("testid", "invite").hidden = bool(notice)

    def offer(self) -> None:
        """The user has removed a device."""
        self._note(offers=True)

    def act(self, action: str) -> bool:
        """Handle a click. Returns False if others must handle it."""
        match action:
            case "new-link":
                self._open_dialog()
            case "make-link":
                chosen = [member for member, box in self._boxes.items() if box.checked]
                self._start("make", lambda: self._make(chosen))
            case "close-new-link":
                self._document.find("part", "new-link").close()
            case "decline-link":
                self._note(offers=False)
            case "open-new-link" if self._moved_to:
                self._restart(lambda: self._hand_over(self._moved_to))
            case "open-new-link":
                self._may_leave.set()
                self._start("move", self._move)
            case "add-left-behind":
                self._restart(self._take_left_behind)
            case _:
                if action == "keep-on-devices":
                    self._note(keeps=False)
                return False
        return True

    def _note(self, **changes: object) -> None:
        for name, value in changes.items():
            setattr(self._notes, name, value)
        self._store.save(LINK_NOTES, self._notes)
        self._redraw()

    def _open_dialog(self) -> None:
        """The list does not change while it is open: nobody shall slip under a finger."""
        document, self._boxes = self._document, {}
        ages = [(person, self._keys.known_for(person.id)) for person in self._room.people]
        rows = [self._row(person, age) for person, age in ages if age is not None]
        document.find("field", "movers").replaceChildren(*rows)
        document.show_part("movers", shown=bool(rows))
        document.show_part("no-movers", shown=not rows)
        document.show_text("new-link-problem", _NO_MAJORITY if self._lacks_majority() else "")
        document.find("part", "invite").close()
        document.find("part", "new-link").showModal()

    def _lacks_majority(self) -> bool:
        """Whether no leader is to be expected. An election ends in a moment."""
        status = self._node.status()
        is_outside = not is_member(status, status.node_id)
        return status.leader is None and (is_outside or needs_new_cluster(status))

    def _row(self, person: Person, seconds: float) -> JsElement:
        make = self._document.make
        box = self._boxes[person.id] = make("input", "", type="checkbox", data_testid="mover")
        text = make("span", "", person.name, make("small", "", f"First seen {_ago(seconds)}"))
        row: JsElement = make("label", "", box, text)
        return row

    # --- step 1 -----------------------------------------------------------------------------------

    async def _make(self, chosen: Sequence[str]) -> None:
        self._has_asked = True
        self._document.show_text("new-link-problem", "")
        self._document.set_text("make-link", "Making it…")
        try:
            await self._close_cluster(chosen)
        except NoLeader:
            self._document.show_text("new-link-problem", _NO_MAJORITY)
        except (OperationRefused, StorageFull) as error:
            problem = f"Nothing was changed: {error_text(error)}."
            self._document.show_text("new-link-problem", problem)
        except RaftError:
            problem = "No answer came in time. If it has worked, this page moves by itself."
            self._document.show_text("new-link-problem", problem)
        finally:
            self._document.set_text("make-link", "Make a new link")

    async def _close_cluster(self, chosen: Sequence[str]) -> None:
        node, admin = self._node, self._node.admin
        if self._lacks_majority():
            raise NoLeader("there is no leader")
        if node.status().state_problem is not None:
            raise OperationRefused("this page is out of date, so reload it first")
        if not self._keys.save():  # After a reload it could not open its own key.
            raise StorageFull("this browser has no space")
        closing = await self._keys.seal(node.node_id, chosen)
        for attempts_left in reversed(range(_ATTEMPTS)):
            if CLOSED in admin.metadata:
                return
            try:  # With the index, the first of two people wins.
                await admin.set_metadata(
                    {CLOSED: closing}, expected_index=admin.metadata_index, timeout=_PATIENCE
                )
            except OperationRefused:
                if not attempts_left:
                    raise
                await asyncio.sleep(_MOMENT)

    # --- steps 2 to 4 -----------------------------------------------------------------------------

    def on_status(self, status: Status) -> None:
        """Take a change of the metadata. Call it also once at the start."""
        metadata = self._node.admin.metadata
        if READY in metadata:
            self._may_leave.set()
        if status.closed and self._closing is None and not self._moved_to:
            self._closing, self._new_key = decode_closing(metadata[CLOSED]), None
            for dialog in "new-link", "invite":
                self._document.find("part", dialog).close()
            for outdated in self._about_move, self._about_others:
                self._services.messages.dismiss(outdated)
            self._start("move", self._move)
        if metadata.get(EARLIER, b"") != self._earlier:
            self._earlier = metadata.get(EARLIER, b"")
            earlier = self._store.others(self._earlier.decode("latin-1").split()[:_MAX_EARLIER])
            self._left_behind = [one for one in earlier if self._queue_of(one).items()]

    async def _move(self) -> None:
        node, closing = self._node, self._closing
        if closing is None:
            return
        key = self._new_key = await self._keys.open(closing, node.node_id) or ""
        self._redraw()
        if not key:
            return
        new = self._store.with_key(key)
        try:
            await self._prepare(closing, new)
        except (RaftError, StorageMismatch) as error:
            self._services.messages.show(
                f"This device cannot use the new link: {error_text(error)}. Nothing is lost."
            )
            return
        if self._is_founder:
            await asyncio.sleep(_MOMENT)
            with suppress(RaftError):  # Then the others follow by a click.
                await node.admin.set_metadata({READY: b"1"}, timeout=_PATIENCE)
        else:
            await self._may_leave.wait()
            if READY in node.admin.metadata:  # Until then the founder may need the old copy.
                notes = new.load(LINK_NOTES, _Notes)
                notes.old_keys[self._store.key] = self._notes.keeps or bool(node.status().keepers)
                new.save(LINK_NOTES, notes)
        deadline = time.monotonic() + _PATIENCE
        while node.status().leader == node.node_id and time.monotonic() < deadline:
            await asyncio.sleep(_MOMENT)  # Only the leader can tell the others, so it goes last.
            if closing.sealed.keys().isdisjoint(node.status().connected):
                break
        self._restart(lambda: self._hand_over(key))

    async def _prepare(self, closing: Closing, new: ClusterStore) -> None:
        """Write the first journal of the new cluster, unless this browser has one for its key."""
        node, own = self._node, self._node.node_id
        lock = await self._lock(new.name)
        try:
            if await new.find_member() not in {None, own}:
                return
            earlier = [self._store.name.encode(), *self._earlier.split()][:_MAX_EARLIER]
            await node.admin.prepare_successor(
                new.open(own),
                cluster=new.name,
                founder=closing.founder,
                members=closing.sealed,
                metadata={EARLIER: b" ".join(earlier)},
            )
        finally:
            lock.release()
        # The keepers may not have followed the link before this one yet.
        notes = _Notes(old_keys=dict(self._notes.old_keys), keeps=self._notes.keeps)
        if closing.founder == own:
            notes.message = _MADE
            notes.keeps |= bool(node.status().keepers)
            notes.old_keys[self._store.key] = notes.keeps
            notes.movers = {one: self._room.name_of(one) for one in closing.sealed if one != own}
        else:
            name = notes.founder = self._room.name_of(closing.founder)
            message = f"{name} made a new link, and this device uses it now."
            notes.message = message + _TOO_LATE * self._has_asked
        if not new.save(LINK_NOTES, notes):
            raise StorageFull("this browser has no space")

    async def _hand_over(self, key: str) -> None:
        new = self._store.with_key(key)
        await self._move_changes(self._store, new, locked=new)
        self._store.move_to(new, time.time())

    async def _take_left_behind(self) -> None:
        for old in self._left_behind:
            await self._move_changes(old, self._store, locked=old)
            old.move_to(self._store, time.time())

    async def _move_changes(
        self, old: ClusterStore, new: ClusterStore, *, locked: ClusterStore
    ) -> None:
        """If another tab has one of the two, they stay, and the new cluster offers to add them."""
        with suppress(StorageInUse):
            lock = await self._lock(locked.name)
            try:
                self._queue_of(old).move_to(self._queue_of(new))
            finally:
                lock.release()

    def _queue_of(self, store: ClusterStore) -> WaitingChanges:
        return WaitingChanges(store, self._services.tab_area, lambda _: None)

    # --- step 5 -----------------------------------------------------------------------------------

    def poll(self) -> None:
        """Finish what the move has left. Call it now and then."""
        notes = self._notes
        if notes.message:
            self._services.messages.show(notes.message, "note")
            self._note(message="")
        if self._new_key:  # What is left to do moves along.
            return
        if self._closing is None and (self._missing or notes.founder):
            self._look_for_others()
        if (notes.old_keys or notes.keeps) and time.monotonic() >= self._next_attempt:
            self._start("keepers", self._tell_keepers)

    def _look_for_others(self) -> None:
        """Say who has not come. A device that has missed the closing cannot find its way here."""
        status, notes = self._node.status(), self._notes
        is_late = time.monotonic() >= self._patient_until
        for member in status.connected:
            self._missing.pop(member, None)
        if notes.movers and (is_late or not self._missing):
            self._note(movers={})
        if notes.founder and status.leader:
            self._note(founder="")
        text, noun = "", self._services.settings.noun
        if is_late and self._missing:
            text = f"Not here yet: {', '.join(self._missing.values())}. Send them the new link."
        elif is_late and notes.founder:
            text = f"Changes wait for {notes.founder}. Ask them to open the {noun} again."
        if text != self._about_others:
            self._services.messages.dismiss(self._about_others)
            self._about_others = text
            if text:
                self._services.messages.show(text, "note")

    async def _tell_keepers(self) -> None:
        notes, keepers = self._notes, self._keepers
        if notes.keeps and keepers is not None:  # Only this page can finish the move.
            self._services.messages.dismiss(_SERVER_WAITS)
            self._services.messages.show(_SERVER_WAITS, "note")
        if keepers is None or (self._closing and self._new_key == ""):  # It stays behind.
            self._note(keeps=False)
        elif notes.keeps:
            with suppress(RaftError):  # Each is tried again.
                await keepers.keep(self._node.admin)
                self._note(keeps=False)
        for key, has_copy in list(notes.old_keys.items()):
            try:
                if keepers is not None:
                    await self._keepers_of(key).close_room()
            except RaftError:
                if has_copy:  # A mark alone is not worth another attempt.
                    continue
            del notes.old_keys[key]
            self._note()
        self._next_attempt = time.monotonic() + _RETRY_INTERVAL
        self._services.messages.dismiss(_SERVER_WAITS)
        if notes.old_keys or notes.keeps:
            self._services.messages.show(_SERVER_WAITS)


def _ago(seconds: float) -> str:
    for unit, length in ("day", 86400), ("hour", 3600), ("minute", 60):
        if (count := int(seconds // length)) > 0:
            return f"{count} {unit}{'s' * (count > 1)} ago"
    return "just now"
