"""The room that an app gets from the shell."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import islice
from math import ceil
from typing import TYPE_CHECKING, Any, Final, cast

import msgspec

from wraft.core import (
    Call,
    CommandFailed,
    Config,
    InvalidConfig,
    Node,
    OutcomeUnknown,
    RaftError,
    Refused,
    ResultLost,
    Status,
)
from wraft.core.errors import QuotaExceeded
from wraft.core.unstable import Codec, Guess, require_proposable
from wraft.web._shell.model.presence import MARK, Presence
from wraft.web._shell.names import translated_name
from wraft.web._shell.page.urls import format_fragment, parse_fragment
from wraft.web._shell.ui.errors import failed_write, obsolete_change, refusal_text, refused_change
from wraft.web._shell.ui.people import PeopleBar
from wraft.web._shell.ui.saving import CONNECTING
from wraft.web._view.introspection import uses_sender
from wraft.web._view.optimistic import OptimisticState, copy_contents
from wraft.web.app import Commands, L

if TYPE_CHECKING:
    from wraft.core.host import Contents, QueuedCommand
    from wraft.web._shell.model.identity import Identity
    from wraft.web._shell.storage.cluster_store import ClusterStore
    from wraft.web._shell.ui.document import Document
    from wraft.web.app import Change, Person
    from wraft.web.internals import Internals

SLOW_AFTER: Final = 0.5
"""Seconds before the bar reports a pending change. Detection can take twice as long."""

_USE_INTERVAL: Final = 1.0
"""Seconds between two notes that this cluster was changed last. Another tab may come in between."""

_TICK_MARGIN: Final = 0.005
"""Seconds by which a countdown's redraw is delayed. Browsers round their clocks, and an early
redraw would show the old number."""


class BaseRoom:
    """What the rooms of members and of viewers have in common. `wraft.web.Room` documents it.

    :param now: the clock of countdowns
    """

    def __init__(self, document: Document, key: str, route: str, now: Callable[[], float]) -> None:
        self.route = route
        self.confirm = partial(document.dialog.confirm, is_destructive=True)
        self.refresh = document.refresh_app
        self.cancel_refresh = document.cancel_refresh
        self.report = document.report
        self._document = document
        self._key = key
        self._now = now
        self._locals: dict[object, Any] = {}
        self._tick: asyncio.TimerHandle | None = None

    def link(self, route: str) -> str:
        return format_fragment(self._key, route)

    def navigate(self, route: str, *, replace: bool = False) -> None:
        location = self._document.window.location
        if replace:
            history = self._document.window.history
            state = history.state
            location.replace(str(location.href).partition("#")[0] + self.link(route))
            if state:  # It marks the entry that `dismiss.mjs` has added for a dialog.
                history.replaceState(state, "")
        else:
            location.hash = self.link(route)
        self.route = parse_fragment(str(location.hash)).route  # "hashchange" comes only later

    def local(self, kind: Callable[[], L]) -> L:
        if kind not in self._locals:
            self._locals[kind] = kind()
        return cast("L", self._locals[kind])

    def set_title(self, title: str, contents: Iterable[str] = ()) -> None:
        self._document.set_data_title(title or ", ".join(islice(contents, 3)))

    def seconds_until(self, when: float) -> int:
        left = when - self._now()
        if left <= 0:
            return 0
        loop = asyncio.get_running_loop()
        changes_at = loop.time() + left - (ceil(left) - 1) + _TICK_MARGIN
        if self._tick is None or changes_at < self._tick.when():  # One timer for all countdowns.
            if self._tick is not None:
                self._tick.cancel()
            self._tick = loop.call_at(changes_at, self._on_tick)
        return ceil(left)

    def _on_tick(self) -> None:
        self._tick = None
        self.refresh()


@dataclass(eq=False)
class _HeldCommand:
    """A pending change that is not queued yet, because its sender is unknown."""

    command: Any
    done: Callable[[Any], None]
    error: RaftError | None = None
    was_proposed: bool = False


class MemberRoom(BaseRoom):
    """A `wraft.web.app.FullRoom` on a running node. `FullRoom` documents the methods.

    :param keeps_refused: the app shows refused changes, and discards them
    """

    can_write = True

    # The `Presenter` sets these three.
    saving = CONNECTING
    invite: Callable[[], None]
    open_menu: Callable[[], None]

    borrowed: Contents | None = None
    """The state of another device, while this one has none of its own. See `borrow`."""

    def __init__(
        self,
        document: Document,
        node: Node[Any],
        store: ClusterStore,
        route: str,
        internals: Internals,
        *,
        identity: Identity,
        keeps_refused: bool = False,
    ) -> None:
        super().__init__(document, store.key, route, node.now)
        self._node = node
        self._store = store
        self._keeps_refused = keeps_refused
        self._optimistic = OptimisticState()
        self._state_changes = 0
        """Grows whenever the state changes, which a repair does without applying anything."""
        node.observe_state(self._on_state)
        self._may_have_obsolete = True
        self._borrowed_copy: Any = None
        self._next_use = 0.0
        self._has_asked_name = False
        self._held: list[_HeldCommand] | None = None
        """The commands that wait while the user is being asked who their sender is."""
        self.propose_quietly = partial(self.propose, is_quiet=True)
        self._discarded_text = ""
        self._refusal: str | None = None
        """The message about the last refused change, or ""; None before the first change."""
        self._state_type: type = type(node.state)
        self.do: Any = Commands(self._state_type, self.propose)
        self.internals = internals
        self.ownership = identity.ownership
        self.app_uses_owners = False
        """The app has read `is_owner`, so its creator is told to keep the owner link."""
        self.presence = Presence(document, node, store, identity)
        self.people_bar = PeopleBar(document, self.presence)
        self.pending = PendingChanges(document, lambda: (*node.host.queued, *(self._held or ())))
        self.discard: Callable[..., None] = node.host.discard
        self.submit = node.host.submit  # no method in between: it is called very often
        self.submit_read = node.host.submit_read
        self.observe_events = node.observe_events

    def _on_state(self) -> None:
        self._state_changes += 1

    def borrow(self, contents: Contents) -> None:
        """Show another device's state. The app gets a copy, so that it cannot alter an export."""
        self._borrowed_copy = copy_contents(contents).state
        self.borrowed = contents
        self._on_state()
        self.ownership.update(contents.metadata)

    @property
    def state(self) -> Any:
        return self._node.state if self.borrowed is None else self._borrowed_copy

    @property
    def optimistic_state(self) -> Any:
        revision = (
            self._node.host.revision,
            self._state_changes,
            self.borrowed is None,
            self._held is None,
            self.presence.people.me.id,
            self.ownership.is_owner,
        )
        shown = self._with_changes(self.borrowed, self.changes, self._optimistic, revision)
        return (shown or self).state

    def salvage(self) -> Contents:
        """Return everything that this device has: its whole log, and its pending changes."""
        base, queued = (
            (self.borrowed, self._node.host.queued) if self.borrowed else self._node.host.salvage()
        )
        return self._with_changes(base, self._as_changes(queued), OptimisticState()) or base

    def _with_changes(
        self,
        base: Contents | None,
        changes: Sequence[QueuedCommand | _HeldCommand],
        optimistic: OptimisticState,
        revision: object = None,
    ) -> Contents | None:
        """Return a copy of `base`, or else of the node's state; None if no change can be shown."""
        if not changes:
            return None
        now = self._node.now()
        guess = partial(Guess, self.presence.people.me.id, now, is_owner=self.ownership.is_owner)
        return optimistic.of(
            lambda: self._node.host.contents if base is None else copy_contents(base),
            changes,
            guess,
            revision,
            # A borrowed state may include those that this device has sent before.
            lambda change: self.borrowed is None or not change.was_proposed,
        )

    @property
    def status(self) -> Status:
        return self._node.status()

    @property
    def config(self) -> Config:
        return self._node.config

    @property
    def changes(self) -> Sequence[QueuedCommand | _HeldCommand]:
        queued = self._node.host.queued
        if self._may_have_obsolete:  # Only those from before the start can be.
            self._may_have_obsolete = any(change.is_obsolete for change in queued)
            return self._as_changes(queued)
        return (*queued, *self._held) if self._held else queued

    def _as_changes(
        self, queued: Iterable[QueuedCommand]
    ) -> Sequence[QueuedCommand | _HeldCommand]:
        current = [change for change in queued if not change.is_obsolete]
        return (*current, *(self._held or ()))

    def continue_changes(self) -> None:
        """Report the failures of changes from before a reload. Call it once the node runs."""
        for change in self._node.host.queued:
            change.done = partial(self._on_earlier_end, change)
            change.done(None)  # It may have been refused while the node started.

    def _on_earlier_end(self, change: QueuedCommand, _result: object) -> None:
        """Nothing awaits the change any more, so an unreadable result does not matter."""
        if change.error is not None and change.is_obsolete:
            self._node.host.discard(change)
            is_unknown = isinstance(change.error, OutcomeUnknown)
            self._report_discarded(obsolete_change(change.command, is_unknown=is_unknown))
        else:  # The field in which it was typed is gone.
            self._on_end(change.error, is_quoted=True)

    def _report_discarded(self, text: str) -> None:
        """Use one message for all, because it has the only copy and few messages are shown."""
        messages = self._document.messages
        if any(message.text == self._discarded_text for message in messages.messages):
            messages.dismiss(self._discarded_text)
            text = f"{self._discarded_text} {text}"
        self._discarded_text = text
        messages.show(text)

    def propose(self, command: Any, *, is_quiet: bool = False) -> asyncio.Future[Any]:
        """Replicate `command`. The call starts it.

        :raises RaftError: it was not queued, and the user has been told
        """
        self._on_propose()
        future: asyncio.Future[Any] = asyncio.get_running_loop().create_future()

        def done(outcome: Any) -> None:
            self._on_end(outcome, is_quiet=is_quiet)
            if isinstance(outcome, RaftError):
                if not future.done():
                    future.set_exception(outcome)
                    future.exception()  # without this asyncio warns if the app never awaits it
            elif not future.done():
                future.set_result(outcome)

        self._identify_sender(command)
        try:
            self._enqueue(command, done)
        except RaftError as error:  # User input, such as a lone surrogate, can do it.
            self._on_failure(_as_failure(error))
            raise  # This ends the handler before it clears or closes the field with the text.
        return future

    def _enqueue(self, command: Any, done: Callable[[Any], None]) -> None:
        sender = self.presence.people.me.id
        if self._held is None:
            self._node.host.enqueue(command, done, sender=sender, is_owner=self.ownership.is_owner)
        else:  # Check and copy it as the queue would, because the app may now clear its input.
            codec = Codec(self._node.state)
            data = codec.encode_command(command)
            require_proposable(data, sender)
            self._held.append(_HeldCommand(codec.commands.decode(data), done))
        self.pending.watch()
        self.refresh()

    def _identify_sender(self, command: object) -> None:
        """Ask for a name if the sender matters, because no other device can be them without one."""
        if self._has_asked_name or self.presence.people.me.has_name:
            return
        if not (
            isinstance(command, Call) and uses_sender(self._state_type, type(command).__name__)
        ):
            return
        if self._document.shows_dialogs and self._document.was_touched():
            self._has_asked_name = True
            if self.presence.identity.candidates():  # Otherwise the answer cannot change the id.
                self._held = []
            self._document.spawn(self._ask_and_enqueue())

    async def _ask_and_enqueue(self) -> None:
        await self.ask_name()
        self.enqueue_held()

    def enqueue_held(self) -> None:
        """Stop waiting for a name. Call it whenever the page may end: only the queue is stored."""
        held = self._held or []
        self._held = None
        for change in held:
            try:
                self._enqueue(change.command, change.done)
            except RaftError as error:
                change.done(_as_failure(error))

    def _on_end(self, outcome: Any, *, is_quiet: bool = False, is_quoted: bool = False) -> None:
        # A change without its result is saved, so its author must not be asked to repeat it.
        if isinstance(outcome, RaftError) and not isinstance(outcome, ResultLost):
            queued = () if self._keeps_refused else self._node.host.queued
            discarded = [change for change in queued if change.error is outcome]
            for change in discarded:
                self._node.host.discard(change)
            if discarded and (is_quoted or isinstance(outcome, QuotaExceeded)):
                self.refresh()
                for change in discarded:
                    command = msgspec.to_builtins(change.command)
                    self._report_discarded(refused_change(command, outcome))
            elif not (is_quiet and isinstance(outcome, Refused)):
                self._on_failure(outcome)

    def _on_propose(self) -> None:
        if self._refusal is None:  # Now there is something to keep, so the browser may ask.
            self._document.request_persistence()
        elif self._refusal:
            self._document.messages.dismiss(self._refusal)  # The user has read it.
        self._refusal = ""
        document = self._document
        is_due = (now := time.monotonic()) >= self._next_use
        # An app may propose unprompted.
        if is_due and document.was_touched() and not document.is_hidden():
            self._next_use = now + _USE_INTERVAL
            self._store.note_use()

    def _on_failure(self, error: RaftError) -> None:
        self.refresh()
        if any(change.error is error for change in self.changes):  # The app shows it.
            self._document.redraw()  # The bar counts it.
            return
        if isinstance(error, Refused):
            self.show_refusal(str(error))
        else:
            self._document.messages.show(failed_write(error))

    def show_refusal(self, message: str) -> None:
        self._refusal = refusal_text(message)
        self._document.messages.show(self._refusal, "note")

    @property
    def me(self) -> Person:
        self.presence.app_asks_who = True
        me = self.presence.people.me
        return me if me.has_name else me._replace(name=translated_name(me.name))

    @property
    def is_owner(self) -> bool:
        self.app_uses_owners = True
        return self.ownership.is_owner

    @property
    def people(self) -> tuple[Person, ...]:
        return self.presence.people.others

    def name_of(self, person: str, default: str = "") -> str:
        if person == (me := self.me).id and me.has_name:
            return me.name
        return self.presence.identity.directory.name_of(person, default)

    async def ask_name(self) -> bool:
        if not self.me.has_name:
            await self.people_bar.ask_name()
        return self.me.has_name

    def set_activity(self, activity: str) -> None:
        self.presence.people.set_activity(activity)

    def send_message(self, data: bytes, to: str | None = None) -> None:
        """Send data to all others, or to the devices of one person."""
        devices = self.presence.people.devices if to else {}
        members: list[str | None] = [key for key, device in devices.items() if device.person == to]
        for member in members or [to]:  # A bot is addressed by its member's id.
            self._node.send_message(data, member)

    def observe_messages(self, callback: Callable[[str, bytes], None]) -> Callable[[], None]:

        def take(sender: str, data: bytes) -> None:
            if not data.startswith(MARK):
                callback(self.presence.people.person_at(sender), data)

        return self._node.observe_messages(take)


def _as_failure(error: RaftError) -> RaftError:
    return CommandFailed(str(error)) if isinstance(error, InvalidConfig) else error


class PendingChanges:
    """Notices a change that has been pending for `SLOW_AFTER`, with one timer for all changes.

    :param changes: returns the changes of this window, the newest last
    """

    def __init__(self, document: Document, changes: Callable[[], Sequence[Change]]) -> None:
        self.is_slow = False
        self._document = document
        self._changes = changes
        self._watched: Change | None = None

    def watch(self) -> None:
        """Keep checking the newest change until none is pending."""
        if self._watched is None:
            self._check()

    def report_now(self) -> None:
        """Count the pending changes as slow until the next check."""
        self.watch()
        self.is_slow = True

    def close(self) -> None:
        """Stop checking. The member is stopping, so its changes stay pending."""
        self._changes = tuple

    def _check(self) -> None:
        waiting = [change for change in self._changes() if change.error is None]
        is_slow = any(change is self._watched for change in waiting)
        self._watched = waiting[-1] if waiting else None
        if waiting:
            asyncio.get_running_loop().call_later(SLOW_AFTER, self._check)
        if is_slow != self.is_slow:
            self.is_slow = is_slow
            self._document.redraw()
