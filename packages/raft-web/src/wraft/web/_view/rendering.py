"""A page as a function of the state. Preact updates the DOM, see `_static/view.mjs`."""

from __future__ import annotations

import asyncio
import importlib
import inspect
import weakref
from collections.abc import Callable, Iterable
from dataclasses import KW_ONLY, dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, Generic, TypeVar

import msgspec

from wraft.web._i18n.language import current
from wraft.web._view.field_errors import browser_error
from wraft.web._view.forms import InvalidField, UnreadFiles, changed_value, typed_fields
from wraft.web.app import PageOptions
from wraft.web.html import Child, Element, Node, nodes, with_event

if TYPE_CHECKING:
    from wraft.web.app import FullRoom, JsElement, Page, Room

T = TypeVar("T")


@dataclass(frozen=True)
class App(Generic[T]):
    """A state and the function that renders it. `entry` in `pyproject.toml` names this object.

    :param make_state: returns a new, empty state; usually the state's class
    :param view: returns the page's elements for `Room.optimistic_state`, which it must not modify.
        It is called after each handler, and whenever the state, the route or the people change.
        Omit it if `view` in `pyproject.toml` names a JavaScript module.
    :param start: called once in each window, before the first Python view
    :param missing_items: see `wraft.web.app.PageOptions`
    :param keeps_refused: let the view show refused changes instead of the shell. They stay in
        `Room.changes`, even across reloads, until you call `Room.discard`. The status bar counts
        them, and leads to the elements that have the attribute `data-refused`.
    :param bar: False if the view replaces the status bar, using `Room.saving`, `Room.invite` and
        `Room.open_menu`. Warnings still appear, and a view-only link keeps its bar.
    """

    make_state: Callable[[], T]
    view: Callable[[T, Room[T]], Child] | None = None
    _: KW_ONLY
    start: Callable[[Room[T]], object] | None = None
    missing_items: Callable[[T, T], Iterable[tuple[str, Any]]] | None = None
    keeps_refused: bool = False
    bar: bool = True

    def __call__(self) -> Page:
        """Create the page for one window. Called by the shell."""
        return _ViewPage(self)


def call_handler(element: Element, kind: str, value: Any, event: Any) -> object:
    """Call an element's handler with the arguments that `wraft.web.html` documents.

    :param value: the field's value, the form's fields or the key
    :param event: the browser's event, or the DOM node for "mount"
    :raises InvalidField: the person must correct a field
    :raises UnreadFiles: the handler takes the bytes of a file that has not been read yet
    """
    result = _call(element, kind, value, event)
    if hasattr(type(result), "__command__"):
        name = type(result).__name__
        raise TypeError(
            f"on_{kind} creates the command {name} without proposing it: use room.do.{name}"
        )
    return result


def _call(element: Element, kind: str, value: Any, event: Any) -> object:
    handler = element.handlers[kind]
    if isinstance(handler, with_event):
        return handler.handler(event)
    match kind:
        case "input" | "change":
            return handler(changed_value(handler, value, is_final=kind == "change"))
        case "submit":
            return handler(**typed_fields(handler, value, element))
        case "key":
            return handler[value]()
        case "mount":
            return handler(event)
        case _:
            return handler()


def _decode(text: str) -> Any:
    return msgspec.json.decode(text)  # noqa: TID251  (shallow, from our own script)


class _Sent(weakref.ref[Element]):
    """An element that JavaScript knows by its `id`."""

    __slots__ = ("id",)
    id: int


class Encoder:
    """Encodes elements as JSON for `view.mjs`.

    An element with a key or a handler is sent only once, and referred to by its `id` afterwards.
    JavaScript keeps it for as long as Python does.
    """

    def __init__(self) -> None:
        self._sent: dict[int, _Sent] = {}
        self._freed: list[_Sent] = []
        self._shown: list[Node] = []  # keeps elements alive while their handlers can be called

    def encode(self, content: Child) -> str:
        """Return the ids to forget, and the nodes to show."""
        shown = nodes([content])
        # Do this first, because a new element can reuse the id of a freed one.
        freed = []
        while self._freed:
            freed.append(self._freed.pop().id)
            self._sent.pop(freed[-1], None)
        known = len(self._sent)
        try:
            text = msgspec.json.encode((freed, self._list(shown))).decode()
        except UnicodeEncodeError:  # a lone surrogate: JavaScript receives no new elements
            while len(self._sent) > known:
                self._sent.popitem()
            raise
        self._shown = shown
        return text

    def element(self, number: int) -> Element | None:
        """Return the element with this id, if it still exists."""
        sent = self._sent.get(number)
        return None if sent is None else sent()

    def _list(self, children: list[Node]) -> list[object]:
        sent = self._sent
        return [
            number if (number := id(child)) in sent else self._node(child) for child in children
        ]

    def _node(self, node: Node) -> object:
        if not isinstance(node, Element):
            return self._list(node) if isinstance(node, list) else node
        fields = {"tag": node.tag, "props": node.attributes, "children": self._list(node.children)}
        if node.key is None and not node.handlers:
            return fields
        sent = self._sent[id(node)] = _Sent(node, self._freed.append)
        sent.id = id(node)
        events: dict[str, str | list[str]] = {}
        for kind, handler in node.handlers.items():
            if isinstance(handler, with_event):
                events[kind] = "raw"
            elif kind == "key":
                events[kind] = list(handler)
            else:
                events[kind] = ""
        return {"id": sent.id, "key": node.key, "events": events, **fields}


class _ViewPage:
    """The `Page` of an `App`."""

    _draw: Callable[[], None]

    def __init__(self, app: App[Any]) -> None:
        self.make_state = app.make_state
        self.options = PageOptions(
            app.missing_items, viewable=True, keeps_refused=app.keeps_refused, bar=app.bar
        )
        self._app = app

    def mount(self, room: FullRoom[Any], root: JsElement) -> None:
        def view() -> Child:
            room.cancel_refresh()  # After a handler, this also shows what it has proposed.
            return self._app.view and self._app.view(room.optimistic_state, room)

        if self._app.view is None:
            from wraft.web._view.javascript import ModuleRoot  # noqa: PLC0415  (it needs the core)

            self._draw = ModuleRoot(root, room).draw
        else:
            self._draw = Root(root, view, refresh=room.refresh, report=room.report).draw
        if self._app.start is not None:
            self._app.start(room)
        self.refresh()

    def refresh(self) -> None:
        self._draw()


class Root:
    """Renders a view into a DOM element and dispatches its events. Requires a browser.

    Use it instead of `App` in a page that decides for itself when to draw.

    :param refresh: schedules a call of `draw`
    :param report: called with any exception that a handler raises
    """

    def __init__(
        self,
        element: JsElement,
        view: Callable[[], Child],
        *,
        refresh: Callable[[], object],
        report: Callable[[Exception], None],
    ) -> None:
        self._view = view
        self._refresh = refresh
        self._report = report
        self._encoder = Encoder()
        self._tasks: set[asyncio.Future[Any]] = set()
        # Only a browser has these modules. `boot.mjs` registers the second one.
        proxy = importlib.import_module("pyodide.ffi").create_proxy(self._on_event)
        self._show = importlib.import_module("wraft_view").mount(element, proxy)

    def draw(self) -> None:
        """Call the view, and update the DOM."""
        self._show(self._encoder.encode(self._view()))

    def _on_event(self, number: int, kind: str, value: str, event: Any, form: Any = None) -> bool:
        """Call a handler and redraw. Return True on failure.

        :param number: the element's id, or 0 if the browser has found a field invalid
        :param form: see `feedback` in `view.mjs`
        """
        if not number:
            if current().tag:
                form.reword(browser_error(_decode(value)))
            return False
        element = self._encoder.element(number)
        if element is None:
            return True
        try:
            result = call_handler(element, kind, _decode(value), event)
            if inspect.isawaitable(result):
                task = asyncio.ensure_future(result)
                self._tasks.add(task)
                task.add_done_callback(partial(self._on_done, form))
            if kind == "mount" or inspect.iscoroutine(result):
                self._refresh()  # after the task has begun
            else:
                self.draw()  # immediately, so that the next keystroke reaches a newly opened field
        except UnreadFiles as error:
            form.readFiles(*error.args)
            return True
        except InvalidField as error:
            if not form.complain(*error.args):
                self._report(error)
            return True
        except Exception as error:  # noqa: BLE001  (the app's code)
            self._report(error)
            return True
        return False

    def _on_done(self, form: Any, task: asyncio.Future[Any]) -> None:
        self._tasks.discard(task)
        error = None if task.cancelled() else task.exception()
        if isinstance(error, Exception):
            self._report(error)
            if form:
                form.undo()
        self._refresh()
