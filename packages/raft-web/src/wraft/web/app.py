"""The interface between an app and the shell (the frame around it): `Page` and `Room`.

An app is a wheel. Its `pyproject.toml` names a `wraft.web.App`, or a class that satisfies `Page`::

    [tool.wraft]
    entry = "todo.page:app"
    name = "todo"  # used in storage keys and in the path /todo/; defaults to the project's name
    title = "todos"
    noun = "list"  # what the shell's messages call the data; defaults to "document"
    durability = "disk"  # or "browser": the preselected mode of a new cluster
    styles = ["node_modules/todomvc-app-css/index.css", "src/todo/static/todo.css"]
    scripts = []  # classic scripts; they may load after the app is mounted

The shell calls the entry without arguments, once for each document that the user opens. All
methods run on the page's main thread and must not block.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol, TypeAlias, TypeVar, overload

if TYPE_CHECKING:
    from wraft.core import Call, Config, RaftError, StateChecks, Status
    from wraft.core.events import Event
    from wraft.core.interfaces import HasApplyState
    from wraft.core.unstable import Level
    from wraft.web.internals import Internals

T_co = TypeVar("T_co", covariant=True)
C = TypeVar("C")
L = TypeVar("L")
R = TypeVar("R")
JsElement: TypeAlias = Any
"""A DOM element. JavaScript's null is falsy, but is not None."""


class CannotJoin(Exception):
    """`wraft.web.join` cannot run a member here, or timed out waiting for the room's data."""


class Person(NamedTuple):
    """A person who currently has the page open."""

    id: str  # `Context.sender` of their commands, the same on all of their devices
    name: str  # chosen by the person: one line of at most 24 characters, which need not be unique
    colour: str  # a CSS colour on which white text is readable
    activity: str  # the last value that their window passed to `Room.set_activity`; initially ""
    has_name: bool = False  # whether they chose `name`; if not, it is generated ("Quiet Otter")


class Saving(NamedTuple):
    """What the status bar says about the data, and how serious it is."""

    level: Level  # a string: "safe", "fragile" or "halted"
    message: str  # "Saved on a server."
    advice: str = ""  # "You can close this page."

    @property
    def text(self) -> str:
        """The message, followed by the advice."""
        return f"{self.message} {self.advice}".strip()


class Change(Protocol):
    """A command that this window has proposed."""

    @property
    def command(self) -> Any: ...

    @property
    def error(self) -> RaftError | None:
        """Why the command was refused, or None while it is pending."""


class Room(Protocol[T_co]):
    """A state and the people who share it, as this window sees them."""

    @property
    def do(self) -> T_co:
        """Shorthand for `propose`: `room.do.play(7)` means `room.propose(Table.play(7))`."""

    @property
    def state(self) -> T_co:
        """The local replica, which may be stale. Change it only through `propose`.

        Until a majority has added a new device, this is a copy of another device's state.
        """

    @property
    def optimistic_state(self) -> T_co:
        """`state` with the pending `changes` applied, so that they can be shown immediately.

        This is a prediction: other people's commands may be committed first, and `context.now` is
        an estimate. Timers do not run, and commands that raise or use `context.random` are
        skipped. A command with `optimistic=False` is skipped together with all later changes.
        If nothing is pending, this is `state` itself. Like that, it may be updated in place
        between two handlers.
        """

    @property
    def status(self) -> Status:
        """This member's current view of the cluster."""

    @property
    def route(self) -> str:
        """The part of the URL's fragment after the cluster key: "/", "/active", ..."""

    @property
    def can_write(self) -> bool:
        """False if the page was opened with a view-only link. Use it to hide editing controls.

        For a viewer, all buttons and fields are disabled and `propose` is refused. Viewers are not
        members, so they see no `people` and receive no messages.
        """

    @overload
    def propose(self, command: Call[T_co, R]) -> Awaitable[R]: ...
    @overload
    def propose(self: HasApplyState[C, R], command: C) -> Awaitable[R]: ...
    def propose(self, command: Any) -> Awaitable[Any]:
        """Replicate `command`. Await the result to get its return value once it is applied here.

        Replication starts whether or not you await the result. Without a majority, the command
        stays pending, even while the page is closed or the storage is full. It is applied exactly
        once, after this window's earlier commands.

        The first `@command` that uses `context.sender` asks a user without a name who they are. If
        they could be one of the people who have a name, it is queued only after their answer.

        Awaiting the result may raise `wraft.core.Refused` or another `wraft.core.RaftError`, which
        the shell also shows to the user (but see `App.keeps_refused`). If the command cannot be
        queued, for example because it is too large, the call itself raises.
        """

    @property
    def changes(self) -> Sequence[Change]:
        """This window's pending changes, in order. They survive a reload.

        With `App.keeps_refused`, refused changes are included.
        """

    def discard(self, change: Change) -> None:
        """Remove a refused change from `changes`."""

    def __hash__(self) -> int:
        """Hash by identity, so that a room can be passed to a cached function."""
        return id(self)

    def link(self, route: str) -> str:
        """The `href` of `route` in this cluster: "#<key>/active"."""

    def navigate(self, route: str, *, replace: bool = False) -> None:
        """Go to `route` and add a history entry, as if the user had clicked its `link`.

        :param replace: replace the current entry instead, so that Back skips a redirect
        """

    def set_title(self, title: str, contents: Iterable[str] = ()) -> None:
        """Set the title shown in the browser tab, in invitations and in the list of stored data.

        If `title` is empty, the first three of `contents` are used, or else the app's title.
        """

    @property
    def me(self) -> Person:
        """The person in this window. The shell lets people choose their name and colour.

        If an app uses this or `name_of`, a new device asks "Who are you?" and offers the names
        that people have chosen. `id` changes once that person or an owner has consented, which can
        be much later. Earlier and pending changes keep their sender.

        A generated `name` is not translated, so that a command can store it. `name_of` shows it.
        """

    @property
    def is_owner(self) -> bool:
        """Whether this device created the data or has opened its owner link.

        If an app reads this, the creator is told once to keep that link. See `Context.is_owner`.
        """

    @property
    def people(self) -> Sequence[Person]:
        """The other people who are here, sorted by name. The page is redrawn when they change."""

    def set_activity(self, activity: str) -> None:
        """Tell the others what this user is doing. They see it as `Person.activity`.

        It is not stored. For example, pass an item's id while the user edits it, and "" afterwards.

        :raises ValueError: `activity` is longer than 100 characters
        """

    def name_of(self, person: str, default: str = "") -> str:
        """Return a person's name by id, even if they are absent. A bot is called "Somebody".

        A generated name is in the page's language, as in `people`.

        :param default: replaces a name that the person has not chosen
        """

    async def ask_name(self) -> bool:
        """Ask the user for a name, unless they have already chosen one.

        :returns: `me.has_name`, which is False if they cancel
        """

    def confirm(self, question: str, yes: str = "") -> Awaitable[bool]:
        """Ask before a destructive action, and return whether the user chose the red `yes`.

        :param yes: the label of that button; by default "OK", in the page's language
        """

    @property
    def saving(self) -> Saving:
        """What the status bar says, for an app that replaces it. See `App.bar`."""

    def invite(self) -> None:
        """Open the dialog with the invite link, like the bar's "Invite" button."""

    def open_menu(self) -> None:
        """Open the bar's menu, which offers files, earlier versions and recovery."""

    def send_message(self, data: bytes, to: str | None = None) -> None:
        """Send data to everyone else or to one person, at most once. See `Node.send_message`."""

    def observe_messages(self, callback: Callable[[str, bytes], None]) -> Callable[[], None]:
        """Call `callback` with the sender and the data of each message of this app.

        :returns: a function that ends the subscription
        """

    def local(self, kind: Callable[[], L]) -> L:
        """Return this window's instance of `kind`, creating it on first use.

        Use it for unshared state, such as the row being edited. It lasts until the page is closed.
        """

    def seconds_until(self, when: float) -> int:
        """Return the seconds until `when` (a `context.now` time), rounded up; 0 if it has passed.

        The page is redrawn whenever the number changes, so showing it in a view makes a countdown.
        A device whose clock is slightly ahead reaches 0 early. See `wraft.core.Node.now`.
        """

    def refresh(self) -> None:
        """Schedule a redraw. Call this when a timer or a message changes what the page shows."""


class FullRoom(Room[T_co], Protocol[T_co]):
    """A `Room` with lower-level methods, for benchmarks and tests.

    The shell passes one to every `Page`, but most apps need only `Room`.
    """

    @property
    def config(self) -> Config:
        """The member's settings."""

    def submit(
        self, command: Any, done: Callable[[Any], None], *, timeout: float | None = None
    ) -> None:
        """Replicate `command` without a task, and call `done` with the result or a `RaftError`.

        `done` is called once, possibly before this returns. The shell does not show failures, and
        the sender is the member rather than the person. Raises like `wraft.core.host.Host.submit`.
        """

    def submit_read(self, done: Callable[[Any], None], *, timeout: float | None = None) -> None:
        """Perform a linearizable read, and call `done` with the state or a `RaftError`.

        `done` is called once, possibly before this returns, and must not change the state.
        See `wraft.core.host.Host.submit_read`.
        """

    def propose_quietly(self, command: Any) -> Awaitable[Any]:
        """Like `propose`, but the caller shows a refusal, unless the page was reloaded since."""

    def show_refusal(self, message: str) -> None:
        """Tell the user why a command was refused. `message` is translated like a `Refused`."""

    def cancel_refresh(self) -> None:
        """Cancel the scheduled call of `Page.refresh`, because the page is already redrawing."""

    def report(self, error: Exception) -> None:
        """Show the user an exception that the app raised. A `RaftError` is not shown again."""

    def observe_events(self, callback: Callable[[Event], None]) -> Callable[[], None]:
        """Call `callback` with each `wraft.core.events.Event`.

        :returns: a function that ends the subscription
        """

    @property
    def internals(self) -> Internals:
        """The components underneath the member."""


class Commands:
    """Implements `Room.do`: each attribute proposes the state's command of the same name."""

    def __init__(self, state: type, propose: Callable[[Any], object]) -> None:
        self.__state = state
        self.__propose = propose

    def __getattr__(self, name: str) -> Callable[..., object]:
        make: Any = getattr(self.__state, name, None)
        if not hasattr(make, "call_type"):
            raise AttributeError(f"{self.__state.__name__} has no @command {name}")

        def propose(*arguments: object, **keywords: object) -> object:
            return self.__propose(make(*arguments, **keywords))

        vars(propose)["__wrapped__"] = make  # A form reads the annotations.
        return propose


MissingItems = Callable[[Any, Any], Iterable[tuple[str, Any]]]


class PageOptions(NamedTuple):
    """The optional features of a `Page`.

    :param missing_items: lets the shell restore items from an old or daily version. It takes the
        current state and the other one, and must not modify them. For each item that only the
        other has, it returns a description for the user and the command that adds the item. If
        that is None, or would be refused for this user, they are told to repeat the change. Every
        member has this dialog, so the command must check its sender like any other. Once nothing
        is missing, the version's banner disappears.
    :param viewable: offer a view-only link. The page must then need only a `Room`.
    :param keeps_refused: see `wraft.web.App`
    :param bar: see `wraft.web.App`
    :param checks: see `wraft.core.Environment`. `wraft web dev` sets it.
    """

    missing_items: MissingItems | None = None
    viewable: bool = False
    keeps_refused: bool = False
    bar: bool = True
    checks: StateChecks | None = None


class Page(Protocol):
    """A state to replicate, with code that updates the DOM. Most apps use `wraft.web.App`."""

    @property
    def options(self) -> PageOptions:
        """The optional features that this page has."""

    def make_state(self) -> Any:
        """Return a new, empty state (`wraft.core.State`), the same on every member."""

    def mount(self, room: FullRoom[Any], root: JsElement) -> None:
        """Draw the app into `root`. Called once, when the member has started."""

    def refresh(self) -> None:
        """Update the app after a change to the state, the route, the status or the people.

        Called at most about 20 times a second.
        """
