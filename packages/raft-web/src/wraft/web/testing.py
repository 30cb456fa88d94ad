"""Test a view without a browser, by simulating people who read, click and type.

For example::

    visit = Visit(app)
    ann, ben = visit.open("Ann"), visit.open("Ben")
    ann.fill("Something new", "milk")
    ann.click("Add")
    assert "milk" in ben.text

Commands are applied immediately by a `wraft.testing.Replica`, unless their window is offline. There
is no DOM or style sheet, and `on_mount` is not called. Tasks that a handler or `App.start` leaves
running are cancelled. Use this module in synchronous tests only.
"""

from __future__ import annotations

import asyncio
import inspect
from base64 import b64encode
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager
from copy import deepcopy
from dataclasses import dataclass
from functools import partial
from itertools import islice
from math import ceil
from typing import TYPE_CHECKING, Any, Final, Generic, NoReturn, TypeVar, cast
from urllib.parse import quote

from wraft.core import RaftError, Refused
from wraft.core.host import Contents
from wraft.core.unstable import Guess
from wraft.testing import Replica
from wraft.web._i18n import language
from wraft.web._i18n.numbers import is_typed_in
from wraft.web._shell.page.urls import format_fragment
from wraft.web._shell.ui.saving import CONNECTING
from wraft.web._view.forms import InvalidField
from wraft.web._view.optimistic import OptimisticState, copy_contents
from wraft.web._view.rendering import App, call_handler
from wraft.web.app import Commands, L, Person
from wraft.web.html import Element, Node, nodes

if TYPE_CHECKING:
    from wraft.web.app import Room

T = TypeVar("T")

_Path = tuple[Element, ...]
"""An element followed by its ancestors."""

_LINK: Final = "#key"
_UNESCAPED: Final = "!#$%&'()*+,/:;=?@[\\]^{|}"  # by a browser, in a fragment
_FIELDS: Final = frozenset({"input", "select", "textarea"})
_INLINE: Final = frozenset({"a", "abbr", "b", "code", "em", "i", "mark", "s", "span", "strong"})


@contextmanager
def in_language(tag: str) -> Iterator[None]:
    """Read and write numbers and dates as a page in this language does, such as "de".

    Messages stay as they are written in the code, because only a build reads `.po` files.
    """
    previous = language.current()
    language.use(language.Language(tag))
    try:
        yield
    finally:
        language.use(previous)


class Visit(Generic[T]):
    """A simulated instance of an app, which starts with an empty state.

    :param seed: seeds the random numbers that commands receive
    """

    def __init__(self, app: App[T], *, seed: int = 0) -> None:
        self.app = app
        self.replica = Replica(app.make_state(), seed=seed)
        self.windows: list[Window[T]] = []
        """The open windows."""
        self.names: dict[str, str] = {}
        """The name of everybody who has opened the page, by id."""

    @property
    def state(self) -> T:
        """The state that all windows share."""
        return self.replica.state

    def open(self, name: str, *, has_name: bool = True, as_owner: bool = False) -> Window[T]:
        """Open the page as a person with this name, which is also their id.

        The first window is an owner. Opening the same name again simulates a second device.

        :param has_name: if False, the person is "Quiet Otter" until `Room.ask_name` is called
        :param as_owner: use the owner link
        """
        window = Window(self, name, has_name=has_name, is_owner=as_owner or not self.names)
        self.names.setdefault(name, window.room.me.name)
        self.windows.append(window)
        if self.app.start is not None:
            _run(partial(self.app.start, window.room))
        return window

    def advance(self, seconds: float) -> None:
        """Advance the clock that drives the state's timers and `Room.seconds_until`."""
        self.replica.advance(seconds)


class Window(Generic[T]):
    """One person's page, as returned by `Visit.open`.

    The methods find an element by its label: `aria_label`, the text of its `<label>`,
    `placeholder`, or its own text. If several match, `near` selects the one closest to the given
    text, as in `click("Remove", near="milk")`. They raise `LookupError` unless exactly one element
    matches and it is enabled. Exceptions from handlers and commands propagate, except `Refused`.
    """

    def __init__(self, visit: Visit[T], name: str, *, has_name: bool, is_owner: bool) -> None:
        self._visit = visit
        self._room = _Room(visit, self, name, has_name=has_name, is_owner=is_owner)
        self._typed: dict[str, object] = {}  # input that no handler has received yet, by label
        self.refusals: list[str] = []
        """The error messages for this person's refused commands and invalid fields."""
        self.questions: list[str] = []
        """The questions that `Room.confirm` has asked."""
        self.agrees = True
        """Whether the person accepts confirmation dialogs and enters a name when asked."""
        self.title = ""
        """The title set with `Room.set_title`, as of the last time the view was drawn."""

    @property
    def room(self) -> Room[T]:
        """The `Room` that is passed to the view. It has no `status`."""
        return cast("Room[T]", self._room)

    @property
    def text(self) -> str:
        """The text of the page, with single spaces between words and between blocks."""
        return _text(self.draw())

    def find(self, label: str, *, near: str = "") -> Element:
        """Return the element with this label, even if it is disabled."""
        return self._find(label, near)[0]

    def click(self, label: str, *, near: str = "") -> None:
        """Click a button, a link, a checkbox, or anything with `on_click`."""
        path = self._usable(label, near)
        element = path[0]
        kind = path[0].attributes.get("type")
        self._fire(path, "click")
        if kind in {"checkbox", "radio"}:
            self._enter(path, kind == "radio" or not self._content(path))
        elif element.tag == "button" and kind in {None, "submit"}:
            self._submit(path)
        elif (href := str(element.attributes.get("href", ""))).startswith(_LINK):
            self._room.navigate(href.removeprefix(_LINK))
        elif href.startswith(("/", "#/")):
            raise LookupError(f"{href!r} leaves this room: write room.link({href.lstrip('#')!r})")

    def fill(self, label: str, value: str | float | bytes | list[bytes], *, near: str = "") -> None:
        """Type into a field, or choose an option by its value or its text. Then leave the field.

        For a file field, pass the contents of the files.
        """
        path = self._usable(label, near, fields=True)
        self._enter(path, _chosen(path[0], value) if path[0].tag == "select" else value)

    def press(self, label: str, key: str, *, near: str = "") -> None:
        """Press a key in an element. "Enter" submits its form, unless `on_key` handles it."""
        path = self._usable(label, near)
        takers = tuple(element for element in path if key in element.handlers.get("key", ()))
        self._fire(takers, "key", key)
        if key == "Enter" and not takers:
            self._submit(path)

    def fire(self, label: str, kind: str, event: object = None, *, near: str = "") -> None:
        """Fire any other event, such as "dblclick". A `with_event` handler receives `event`."""
        self._fire(self._usable(label, near), kind, None, event)

    def go_offline(self) -> None:
        """Stop receiving other people's changes, and keep this person's commands pending.

        A handler that awaits a command stops at that point.
        """
        self._room.offline_copy = deepcopy(self._room.contents)

    def go_online(self) -> None:
        """Reconnect, and apply the pending commands."""
        self._room.offline_copy = None
        for change in self._room.changes:
            if change.error is None:
                self._room.apply(change)

    def close(self) -> None:
        """Leave the room."""
        self._visit.windows.remove(self)

    def draw(self) -> list[Node]:
        """Return the elements of the page."""
        replica = self._visit.replica
        replica.check_unchanged()  # by a handler
        if self._visit.app.view is None:
            raise TypeError("A view in JavaScript needs a browser. Test the State with a Replica")
        page = nodes([self._visit.app.view(self._room.optimistic_state, self.room)])
        replica.check_unchanged()
        _check_keys(page)
        return page

    def _find(self, label: str, near: str, *, fields: bool = False) -> _Path:
        page = self.draw()
        paths = [path for path in _paths(page, ()) if not fields or path[0].tag in _FIELDS]
        found = [path for path in paths if _label(path) == label]
        # Prefer the control: the button in <li><button>Add</button></li>, or a <label>'s field.
        found = [path for path in found if _is_control(path[0])] or found
        around = {id(outer) for path in found for outer in path[1:]}
        found = [path for path in found if id(path[0]) not in around]
        if near:
            steps = [
                next((step for step, element in enumerate(path) if near in _text(element)), None)
                for path in found
            ]
            fewest = min((step for step in steps if step is not None), default=-1)
            found = [path for path, step in zip(found, steps, strict=True) if step == fewest]
        if len(found) > 1:
            raise LookupError(f"{len(found)} elements have the label {label!r}: choose with near=")
        if not found:
            labels = [_label(path) for path in paths if _is_control(path[0])]
            where = f" near {near!r}" if near else ""
            raise LookupError(f"Nothing{where} has the label {label!r}. The page has {labels}")
        return found[0]

    def _usable(self, label: str, near: str, *, fields: bool = False) -> _Path:
        path = self._find(label, near, fields=fields)
        if any(element.attributes.get("disabled") for element in path):
            raise LookupError(f"{label!r} is disabled")
        return path

    def _fire(self, path: _Path, kind: str, value: object = None, event: object = None) -> None:
        for element in path:
            if kind in element.handlers:
                _run(partial(call_handler, element, kind, value, event))

    def _content(self, path: _Path) -> object:
        """Return the text of a field, or whether it is checked."""
        field = path[0]
        if _identity(path) in self._typed:
            return self._typed[_identity(path)]
        if field.attributes.get("type") in {"checkbox", "radio"}:
            return bool(field.attributes.get("checked"))
        options = _options(field)
        if field.attributes.get("multiple"):
            given = set(map(str, field.attributes.get("value", ())))
            return [value for value in options if value in given or _is_selected(options[value])]
        selected = [value for value, option in options.items() if _is_selected(option)]
        return field.attributes.get("value", selected[-1] if selected else next(iter(options), ""))

    def _enter(self, path: _Path, content: object) -> None:
        self._typed.pop(_identity(path), None)
        self._typed[_identity(path)] = content  # inserted last, so the latest radio button wins
        try:
            for kind in ("input", "change"):
                self._fire(path, kind, _value(path[0], content))
        except InvalidField as error:
            self.refusals.append(error.args[1])
            return
        shows_the_view = path[0].attributes.keys() & {"value", "checked"}
        if shows_the_view and any(
            element.handlers.keys() & {"input", "change"} for element in path
        ):
            del self._typed[_identity(path)]

    def _namesakes(self, fields: list[_Path]) -> dict[str | float, object]:
        """Return the values of the text fields that share their name."""
        named: dict[str | float, list[object]] = {}
        for path in fields:
            if "name" in path[0].attributes and is_typed_in(path[0].tag, path[0].attributes):
                value = _value(path[0], self._content(path))
                named.setdefault(path[0].attributes["name"], []).append(value)
        return {name: {"each": each} for name, each in named.items() if len(each) > 1}

    def _submit(self, path: _Path) -> None:
        place = next((place for place, element in enumerate(path) if element.tag == "form"), None)
        if place is None:
            return
        order = {identity: number for number, identity in enumerate(self._typed, 1)}
        fields = [
            field_path
            for field_path in _paths(path[place].children, path[place:])
            if field_path[0].tag in _FIELDS
        ]
        values: dict[str | float, Any] = {}
        for field in sorted(fields, key=lambda element: order.get(_identity(element), 0)):
            attributes = field[0].attributes
            content = self._content(field)
            is_radio = attributes.get("type") == "radio"
            if attributes.get("required") and not is_radio and (content == "" or content is False):
                return  # as a browser does
            if "name" in attributes and (content or not is_radio):
                values[attributes["name"]] = _value(field[0], content)
        values |= self._namesakes(fields)
        groups: dict[str | float, list[str]] = {}
        for field in fields:  # in the order of the page
            attributes = field[0].attributes
            if attributes.get("type") == "checkbox" and attributes.keys() >= {"name", "value"}:
                group = values[attributes["name"]] = groups.setdefault(attributes["name"], [])
                group += [str(attributes["value"])] if self._content(field) else []
        if path[0].tag == "button" and "name" in path[0].attributes:
            values[path[0].attributes["name"]] = str(path[0].attributes.get("value", ""))
        refused = len(self.refusals)
        try:
            self._fire(path[place : place + 1], "submit", values)
        except InvalidField as error:
            self.refusals.append(error.args[1])
        if len(self.refusals) == refused:
            for field in fields:
                self._typed.pop(_identity(field), None)


def _run(handler: Callable[[], object]) -> None:
    """Call a handler as a page does: in an event loop."""

    async def call() -> None:
        try:
            result = handler()
            if inspect.isawaitable(result):
                await result
        except Refused, _Pending:
            pass  # A refusal is in `Window.refusals`.

    asyncio.run(call())


def _check_keys(children: list[Node], *, is_list: bool = False) -> None:
    """Check the keys of an element's children.

    :raises ValueError: in a browser, typed text could move to another row
    """
    keys = set()
    for child in children:
        if isinstance(child, list):
            _check_keys(child, is_list=True)
        elif isinstance(child, Element):
            if child.key in keys:
                raise ValueError(
                    f"Two <{child.tag}> have the key {child.key!r}: keys must be unique"
                )
            if child.key is not None:
                keys.add(child.key)
            elif is_list and child.tag in {"li", "tr"} and _has_field(child):
                raise ValueError(
                    f"The <{child.tag}> {_text(child)!r} has a field, but no key=. What somebody "
                    "types would be lost or move to another row when the list changes"
                )
            _check_keys(child.children)


def _has_field(element: Element) -> bool:
    return any(path[0].tag in _FIELDS for path in _paths(element, ()))


def _paths(node: Node, outer: _Path) -> Iterator[_Path]:
    if isinstance(node, list):
        for child in node:
            yield from _paths(child, outer)
    elif isinstance(node, Element) and not node.attributes.get("hidden"):
        yield (node, *outer)
        yield from _paths(node.children, (node, *outer))


def _text(node: Node, *, without: Iterable[str] = ()) -> str:
    def raw(node: Node) -> str:
        if not isinstance(node, Element):
            return "".join(map(raw, node)) if isinstance(node, list) else node or ""
        if node.attributes.get("hidden") or node.tag in without:
            return ""
        return raw(node.children) if node.tag in _INLINE else f" {raw(node.children)} "

    return " ".join(raw(node).split())


def _label(path: _Path) -> str:
    element = path[0]
    attributes = path[0].attributes
    if "aria-label" in attributes:
        return str(attributes["aria-label"])
    if element.tag not in _FIELDS:
        return _text(element)
    labels = [element for element in path if element.tag == "label"]
    if "id" in attributes:
        elements = (inner[0] for inner in _paths(path[-1], ()))
        labels += [
            element for element in elements if element.attributes.get("for") == attributes["id"]
        ]
    return _text(labels[0], without=_FIELDS) if labels else str(attributes.get("placeholder", ""))


def _identity(path: _Path) -> str:
    """Return a string that identifies a field across redraws."""
    return repr([_label(path), *(element.key for element in path)])


def _is_control(element: Element) -> bool:
    return bool(element.handlers) or element.tag in {"a", "button", *_FIELDS}


def _options(select: Element) -> dict[str, Element]:
    """Return the options of a `select` by their values."""
    options = (path[0] for path in _paths(select.children, ()) if path[0].tag == "option")
    return {str(option.attributes.get("value", _text(option))): option for option in options}


def _is_selected(option: Element) -> bool:
    return "selected" in option.attributes


def _chosen(select: Element, choice: object) -> object:
    """Return the value of the option that has this value, or else this text."""
    if isinstance(choice, list):
        return [_chosen(select, item) for item in choice]
    options = _options(select)
    values = {_text(option): value for value, option in options.items()}
    value = str(choice) if str(choice) in options else values.get(str(choice))
    if value is None or "disabled" in options[value].attributes:
        raise LookupError(f"{choice!r} is not an enabled option: there are {list(values)}")
    return value


def _value(field: Element, content: object) -> object:
    """Return what handlers receive from a field. Mirrors `fieldValue` in `view.mjs`."""
    if field.tag == "select" and field.attributes.get("multiple"):
        return content if isinstance(content, list) else [str(content)]
    attributes = field.attributes
    match attributes.get("data-type", attributes.get("type")):
        case "checkbox":
            return bool(content)
        case "radio":
            return str(field.attributes.get("value", "on"))
        case "file":
            chosen: Any = [content] if isinstance(content, bytes) else content
            if isinstance(chosen, str):
                return {"files": [], "text": chosen}
            files = [{"size": len(data), "data": b64encode(data).decode()} for data in chosen]
            return {"files": files, "text": "file"}
        case "number" if isinstance(content, str):
            limits = attributes if "data-type" in attributes else None
            return {"number": content, "given": attributes.get("data-number"), "limits": limits}
        case "number" | "range":
            number = None if content == "" else float(str(content))
            return int(number) if number is not None and number.is_integer() else number
        case _:
            return str(content)


class _Pending(BaseException):
    """Stops a handler that awaits a command while its window is offline."""


@dataclass(eq=False)
class _Change:
    command: Any
    error: RaftError | None = None


@dataclass(eq=False)
class _Answer:
    """The outcome of a command. Awaiting it is optional."""

    result: object = None
    error: BaseException | None = None

    def __await__(self) -> Any:
        yield from ()
        if self.error is not None:
            raise self.error
        return self.result


class _Room:
    """A `wraft.web.Room`, which documents the methods."""

    can_write = True
    saving = CONNECTING  # The builder draws the view that is shown until Python runs with this.
    offline_copy: Contents | None = None
    changes: tuple[_Change, ...] = ()

    def __init__(
        self, visit: Visit[Any], window: Window[Any], name: str, *, has_name: bool, is_owner: bool
    ) -> None:
        self._visit = visit
        self._window = window
        self._locals: dict[object, Any] = {}
        self._optimistic = OptimisticState()
        self._observers: list[Callable[[str, bytes], None]] = []
        self.me = Person(name, name if has_name else "Quiet Otter", "#2a74c8", "", has_name)
        self.do = Commands(type(visit.state), self.propose)
        self.route = "/"
        self.is_owner = is_owner

    def _others(self) -> list[_Room]:
        rooms = (window._room for window in self._visit.windows)  # noqa: SLF001  (of this module)
        return [room for room in rooms if room is not self]

    @property
    def contents(self) -> Contents:
        replica = self._visit.replica
        return self.offline_copy or Contents(replica.state, replica.machine.timeline)

    @property
    def state(self) -> Any:
        return self.contents.state

    @property
    def optimistic_state(self) -> Any:
        now = self._visit.replica.now
        guess = partial(Guess, self.me.id, now, is_owner=self.is_owner)
        copy = partial(copy_contents, self.contents)
        return (self._optimistic.of(copy, self.changes, guess) or self).state

    @property
    def status(self) -> NoReturn:
        raise NotImplementedError("A Visit has no cluster, so it has no status")

    @property
    def people(self) -> list[Person]:
        others = {room.me.id: room.me for room in self._others() if room.me.id != self.me.id}
        return sorted(others.values(), key=lambda person: person.name.casefold())

    def propose(self, command: Any) -> Awaitable[Any]:
        self._visit.replica.machine.codec.encode_command(command)  # Validate it even while offline.
        change = _Change(command)
        self.changes += (change,)
        return _Answer(error=_Pending()) if self.offline_copy else self.apply(change)

    def apply(self, change: _Change) -> _Answer:
        try:
            propose = self._visit.replica.propose
            return _Answer(propose(change.command, sender=self.me.id, is_owner=self.is_owner))
        except Refused as refusal:
            self._window.refusals.append(str(refusal))
            change.error = refusal
            return _Answer(error=refusal)
        finally:
            if change.error is None or not self._visit.app.keeps_refused:
                self.discard(change)

    def discard(self, change: object) -> None:
        self.changes = tuple(other for other in self.changes if other is not change)

    def link(self, route: str) -> str:
        return format_fragment("key", route)

    def navigate(self, route: str, *, replace: bool = False) -> None:  # noqa: ARG002  (of `Room`)
        self.route = quote(self.link(route).removeprefix(_LINK), _UNESCAPED)

    def set_title(self, title: str, contents: Iterable[str] = ()) -> None:
        self._window.title = title or ", ".join(islice(contents, 3))

    def set_activity(self, activity: str) -> None:
        self.me = self.me._replace(activity=activity)

    def name_of(self, person: str, default: str = "") -> str:
        return self._visit.names.get(person, default or "Somebody")

    async def ask_name(self) -> bool:
        if self._window.agrees:
            self.me = self.me._replace(name=self.me.id, has_name=True)
            self._visit.names[self.me.id] = self.me.name
        return self.me.has_name

    async def confirm(self, question: str, yes: str = "OK") -> bool:  # noqa: ARG002  (of `Room`)
        self._window.questions.append(question)
        return self._window.agrees

    def invite(self) -> None:
        """Do nothing, because a `Visit` has no invite link."""

    def open_menu(self) -> None:
        """Do nothing, because a `Visit` has no menu."""

    def send_message(self, data: bytes, to: str | None = None) -> None:
        for room in self._others():
            if to in {None, room.me.id}:
                for callback in room._observers:  # noqa: SLF001  (of this class)
                    callback(self.me.id, data)

    def observe_messages(self, callback: Callable[[str, bytes], None]) -> Callable[[], None]:
        self._observers.append(callback)
        return lambda: self._observers.remove(callback)

    def local(self, kind: Callable[[], L]) -> L:
        if kind not in self._locals:
            self._locals[kind] = kind()
        return cast("L", self._locals[kind])

    def seconds_until(self, when: float) -> int:
        return ceil(max(0, when - self._visit.replica.now))

    def refresh(self) -> None:
        """Do nothing, because the view is redrawn whenever the test inspects it."""
