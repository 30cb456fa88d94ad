"""The member that an app gets from the shell, and the parts below it."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from itertools import islice
from math import ceil
from typing import TYPE_CHECKING, Any, Final, NoReturn, cast

import msgspec

from wraft.core import CommandFailed, Config, Context, Node, RaftError, Status
from wraft.core.state_machine.introspection import apply_function
from wraft.web.app import Commands, L, Link
from wraft.web.page.urls import format_fragment
from wraft.web.presence.people import MARK

if TYPE_CHECKING:
    from wraft.core import QueuedCommand
    from wraft.transport.common.cluster_key import Durability
    from wraft.transport.webrtc.browser.transport import BrowserTransport
    from wraft.web.app import Internals, Person
    from wraft.web.presence.people import People
    from wraft.web.runtime.freezable_transport import FreezableTransport
    from wraft.web.storage.cluster_store import MemberStorage

_TICK_MARGIN: Final = 0.005
"""Seconds that a countdown is drawn late. Browsers round their clocks, and a draw that comes too
early shows the old number."""


def _copy(state: Any) -> Any:
    """Copy a state. msgspec does that many times as fast as `deepcopy`, see `make bench-list`."""
    if not hasattr(state, "snapshot"):
        with suppress(TypeError, msgspec.MsgspecError):  # A value may break its annotation.
            data = msgspec.msgpack.encode(state)
            return msgspec.msgpack.decode(data, type=type(state))  # noqa: TID251  (our own data)
    return deepcopy(state)


class _Guess(Context):
    """The context of a command that waits."""

    __slots__ = ()

    @property
    def random(self) -> NoReturn:
        raise LookupError("Any guess would show the wrong numbers for a moment")


class Countdowns:
    """`Room.seconds_until`, on the clock `now`."""

    def __init__(self, now: Callable[[], float], refresh: Callable[[], None]) -> None:
        self._now = now
        self._refresh = refresh
        self._tick: asyncio.TimerHandle | None = None

    def seconds_until(self, when: float) -> int:
        """The whole seconds that are left. The app is drawn again when they change."""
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
        self._refresh()


class WindowMember:
    """A `wraft.web.app.FullRoom` on a running node. `FullRoom` documents the methods.

    :param on_failure: called with the error of each proposal that fails, even if the app awaits it
    :param on_propose: called at each proposal
    :param on_title: called with the title that the app gives to its data, perhaps ""
    :param on_refresh: draws the app soon
    :param on_error: shows an error of the app's code
    :param ask_name: shows the dialog for the name, until it is closed
    :param confirm: see `Room.confirm`
    :param known_name: returns the last name of a person who is not here
    :param keeps_refused: the app shows refused changes, and discards them
    """

    can_write = True

    presence: People
    """Set this before the app is mounted."""

    borrowed: Any = None
    """The state of another device, while this one has none of its own."""

    def __init__(
        self,
        node: Node[Any, Any],
        key: str,
        route: str,
        on_failure: Callable[[RaftError], None],
        internals: Internals,
        *,
        on_propose: Callable[[], None] = lambda: None,
        on_title: Callable[[str], None] = lambda _: None,
        on_refresh: Callable[[], None] = lambda: None,
        on_error: Callable[[Exception], None] = lambda _: None,
        ask_name: Callable[[], Awaitable[None]] = lambda: asyncio.sleep(0),
        confirm: Callable[..., Awaitable[bool]] = lambda *_: asyncio.sleep(0, result=False),
        known_name: Callable[[str], str | None] = lambda _: None,
        keeps_refused: bool = False,
    ) -> None:
        self._node = node
        self._key = key
        self._on_propose = on_propose
        self._on_title = on_title
        self._on_failure = on_failure
        self._keeps_refused = keeps_refused
        self._on_error = on_error
        self._ask_name = ask_name
        self._known_name = known_name
        self._locals: dict[object, Any] = {}
        self._not_guessed: set[QueuedCommand] = set()
        self.seconds_until = Countdowns(node.now, on_refresh).seconds_until
        self.confirm = confirm
        self.refresh = on_refresh
        self.do: Any = Commands(type(node.state), self.propose)
        self.route = route
        self.internals = internals
        self.send_message = node.send_message
        self.submit = node.submit  # no method in between: it is called very often
        self.submit_many = node.submit_many
        self.submit_read = node.submit_read
        self.observe_events = node.observe_events

    @property
    def state(self) -> Any:
        """The local replica."""
        return self._node.state if self.borrowed is None else self.borrowed

    @property
    def optimistic_state(self) -> Any:
        """The local replica with the changes that wait."""
        waiting = [change for change in self._node.queued if change.error is None]
        self._not_guessed.intersection_update(waiting)
        while guessed := [change for change in waiting if change not in self._not_guessed]:
            state = _copy(self.state)
            apply = apply_function(state)
            context = _Guess(self._node.node_id, self._node.now(), self.status.state_version)
            for change in guessed:
                try:
                    apply(deepcopy(change.command), context)  # The state may keep its arguments.
                except Exception:  # noqa: BLE001  (the app's code; the real call reports it)
                    self._not_guessed.add(change)  # It may have changed the copy: start again.
                    break
            else:
                return state
        return self.state

    @property
    def status(self) -> Status:
        """This member's current view of the cluster."""
        return self._node.status()

    @property
    def config(self) -> Config:
        """The node's settings."""
        return self._node.config

    @property
    def changes(self) -> Sequence[QueuedCommand]:
        """This window's changes that wait or were refused."""
        return self._node.queued

    def discard(self, change: Any) -> None:
        """Remove a refused change."""
        self._node.discard(change)

    def continue_changes(self) -> None:
        """Report the failures of changes from before a reload. Call it once the node runs."""
        for change in self._node.queued:
            change.done = self._on_end

    def propose(self, command: Any) -> asyncio.Future[Any]:
        """Replicate `command`. The call starts it.

        :raises TypeError: `command` is no command of the app's state
        """
        self._on_propose()
        future: asyncio.Future[Any] = asyncio.get_running_loop().create_future()

        def done(outcome: Any) -> None:
            self._on_end(outcome)
            if isinstance(outcome, RaftError):
                if not future.done():
                    future.set_exception(outcome)
                    future.exception()  # without this asyncio warns if the app never awaits it
            elif not future.done():
                future.set_result(outcome)

        try:
            self._node.enqueue(command, done)
        except RaftError as error:
            done(error)
        except TypeError as error:  # Also a user can cause it: by text with half of an emoji.
            self._on_failure(CommandFailed(str(error)))
            raise
        return future

    def _on_end(self, outcome: Any) -> None:
        if isinstance(outcome, RaftError):
            for change in () if self._keeps_refused else self._node.queued:
                if change.error is outcome:
                    self._node.discard(change)
            self._on_failure(outcome)

    @property
    def me(self) -> Person:
        """The person in this window."""
        return self.presence.person(self._node.node_id)

    @property
    def people(self) -> tuple[Person, ...]:
        """The others who are here now."""
        return self.presence.others

    def name_of(self, person: str) -> str:
        """The name of a person, who may have left."""
        if person == self._node.node_id:
            return self.presence.profile.name
        return self._known_name(person) or "Somebody"

    async def ask_name(self) -> bool:
        """Ask for a name unless the person has chosen one."""
        if not self.me.has_name:
            await self._ask_name()
        return self.me.has_name

    def local(self, kind: Callable[[], L]) -> L:
        """This window's instance of a class."""
        if kind not in self._locals:
            self._locals[kind] = kind()
        return cast("L", self._locals[kind])

    def report(self, error: Exception) -> None:
        """Show an error of the app's code. The user has already seen why a proposal failed."""
        if not isinstance(error, RaftError):
            self._on_error(error)

    def set_activity(self, activity: str) -> None:
        """Show the others what the user does."""
        self.presence.set_activity(activity)

    def set_title(self, title: str, contents: Iterable[str] = ()) -> None:
        """Title the page with the title of its data, or with the first three of `contents`."""
        self._on_title(title or ", ".join(islice(contents, 3)))

    def observe_messages(self, callback: Callable[[str, bytes], None]) -> Callable[[], None]:
        """Call `callback` with each message of the app; returns a function that ends it."""

        def take(sender: str, data: bytes) -> None:
            if not data.startswith(MARK):
                callback(sender, data)

        return self._node.observe_messages(take)

    def link(self, route: str) -> str:
        """The `href` of `route` in this cluster."""
        return format_fragment(self._key, route)


class WindowInternals:
    """A `wraft.web.app.Internals`, which documents the methods.

    :param stop: stops the member
    """

    def __init__(
        self,
        node: Node[Any, Any],
        *,
        freezable: FreezableTransport,
        transport: BrowserTransport,
        storage: MemberStorage,
        durability: Durability,
        stop: Callable[[], None],
    ) -> None:
        self.durability = str(durability)
        self._node = node
        self._stop = stop
        self._freezable = freezable
        self._transport = transport
        self._storage = storage
        self._thaw: asyncio.TimerHandle | None = None

    @property
    def storage_used(self) -> int:
        """The size of the journal."""
        return self._storage.used

    @property
    def storage_quota(self) -> int | None:
        """What this site may store."""
        return self._storage.quota

    @property
    def links(self) -> dict[str, Link]:
        """The links by member."""
        return {
            peer: Link(str(stats.state), stats.round_trip, stats.buffered)
            for peer, stats in self._transport.stats().items()
        }

    async def paths(self) -> Mapping[str, str]:
        """How each connected member is reached."""
        return {peer: str(path) for peer, path in (await self._transport.paths()).items()}

    async def step_down(self) -> str:
        """Transfer the leadership."""
        return await self._node.admin.transfer_leadership()

    def drop_link(self, peer: str) -> bool:
        """Break a link."""
        return self._transport.drop(peer)

    def stop(self) -> None:
        """Stop the member cleanly."""
        self._resume()  # while its clock stands still, it would wait forever for its successor
        self._stop()

    def freeze(self, seconds: float) -> None:
        """Freeze the member for this time."""
        self._freezable.freeze()
        if self._thaw is not None:
            self._thaw.cancel()
        self._thaw = asyncio.get_running_loop().call_later(seconds, self._resume)

    @property
    def frozen_for(self) -> float:
        """Seconds until the member continues."""
        if self._thaw is None:
            return 0.0
        return max(0.0, self._thaw.when() - asyncio.get_running_loop().time())

    def _resume(self) -> None:
        if self._thaw is not None:
            self._thaw.cancel()
            self._thaw = None
        self._freezable.resume()
