"""The Python side of a view that is a JavaScript module. `_static/room.mjs` is the other side."""

from __future__ import annotations

import asyncio
import importlib
import logging
import re
from collections.abc import Awaitable, Callable, Iterator
from contextlib import suppress
from itertools import count
from math import isfinite
from typing import TYPE_CHECKING, Any, Final

import msgspec

from wraft.core import InvalidConfig, QueryFailed, RaftError, Refused
from wraft.core.unstable import CommandDecoder, Method, commands_of, copy_of, isolated, queries_of
from wraft.web._i18n import localize
from wraft.web._view.introspection import attributes_of

if TYPE_CHECKING:
    from wraft.web.app import Change, FullRoom, JsElement, Person

_LONG_INTEGER: Final = re.compile(rb"[:,\[]-?\d{16}")
_NOT_FINITE: Final = re.compile(rb"\xcb[\x7f\xff][\xf0-\xff]")  # in MessagePack; JSON has `null`

_log = logging.getLogger("wraft.web")


class JavaScriptError(Exception):
    """An exception in the view."""


def encode(value: object) -> str:
    """Return the JSON of `[value, exact]`, where `exact` has the numbers that JSON would change.

    Searching the encoded bytes for such numbers is much faster than visiting every value.
    """
    text = msgspec.json.encode([value])
    exact: list[object] = []
    may_have_nan = b"null" in text and _NOT_FINITE.search(msgspec.msgpack.encode(value))
    if may_have_nan or _LONG_INTEGER.search(text):
        exact += _inexact(msgspec.to_builtins(value, str_keys=True), (0,))
    return (b"%b,%b]" % (text[:-1], msgspec.json.encode(exact))).decode()


def _inexact(value: object, path: tuple[object, ...]) -> Iterator[tuple[object, str]]:
    if isinstance(value, dict | list | tuple):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _inexact(item, (*path, key))
    elif isinstance(value, int) and abs(value) >= 2**53:
        yield path, str(value)
    elif isinstance(value, float) and not isfinite(value):
        yield path, str(value).replace("inf", "Infinity")


def make_command(state: type, name: str, arguments: object) -> object:
    """Convert each argument to its parameter's annotation, and return the command.

    :raises TypeError: the command does not exist, or an argument does not fit
    """
    if (method := commands_of(state).get(name)) is None:
        raise TypeError(f"{state.__name__} has no @command {name}")
    return _make_call(method, f"room.do.{name}", arguments)


def answer_query(state: object, name: str, arguments: object) -> str:
    """Run a query, and `encode` its `value` or its `error`."""
    kind = type(state)
    try:
        call = _make_call(queries_of(kind)[name], f"query.{name}", arguments)
    except TypeError as error:
        return encode({"error": describe_error(error)})
    try:
        return encode({"value": isolated(kind, call)(state)})
    except Refused as error:
        return encode({"error": describe_error(error)})
    except Exception as error:  # noqa: BLE001  (the view gets it)
        _log.exception("The query %s has failed", name)
        return encode({"error": describe_error(QueryFailed(f"query.{name} raised {error!r}"))})


def describe_error(error: Exception) -> dict[str, object]:
    """Return the properties of its JavaScript counterpart. See `Refusal` in `room.d.ts`."""
    kind = "TypeError" if isinstance(error, InvalidConfig) else type(error).__name__
    if not isinstance(error, Refused):
        return {"name": kind, "message": str(error)}
    details = {}
    for name in attributes_of(type(error)):
        with suppress(AttributeError, TypeError):  # It was too large to send, or is not JSON.
            details[name] = msgspec.to_builtins(getattr(error, name), str_keys=True)
    return {"name": "Refused", "message": localize(str(error)), "type": kind, "details": details}


def _make_call(method: Method, title: str, arguments: object) -> Any:
    if not isinstance(arguments, dict):
        raise TypeError(f"{title} takes one object, with a property for each argument")
    converted = dict(arguments)
    kinds = method.parameter_types
    for key in arguments.keys() & kinds:
        try:
            converted[key] = msgspec.convert(arguments[key], kinds[key], str_keys=True)
            if isinstance(arguments[key], dict | list):  # `convert` drops unknown fields.
                CommandDecoder(kinds[key]).check(arguments[key])
        except msgspec.ValidationError as error:
            raise TypeError(f"{title}, {key}: {str(error).partition('. ')[0]}") from None
    return method(**converted)


class ModuleRoot:
    """Mounts the view's module. It calls the public methods, whose results are `encode`d."""

    def __init__(self, element: JsElement, room: FullRoom[Any]) -> None:
        self._room = room
        self._numbers = count(1)
        self._changes: dict[Change, int] = {}
        self._queries = list(queries_of(type(room.state)))
        self._state_text = ""
        self._queried: object = None
        """A copy of the snapshot's state: the room's may be ahead, and must not be modified."""
        ffi = importlib.import_module("pyodide.ffi")  # Only a browser has these modules.
        self._null = ffi.jsnull
        mount = importlib.import_module("wraft_view").mountModule
        self.draw: Callable[[], None] = mount(element, ffi.create_proxy(self))

    def snapshot(self) -> str:
        room = self._room
        room.cancel_refresh()
        self._changes = {
            change: self._changes.get(change) or next(self._numbers) for change in room.changes
        }
        changes = [
            {
                "id": number,
                "command": type(change.command).__name__,
                "args": msgspec.structs.asdict(change.command),
                "error": change.error and str(change.error),
            }
            for change, number in self._changes.items()
        ]
        facts = {"route": room.route, "canWrite": room.can_write, "saving": room.saving._asdict()}
        people = [_person(person) for person in room.people]
        return encode({"changes": changes, "people": people, **facts})

    def changed_state(self) -> str | None:
        """Return the state, unless it is the same as last time, as is usual after saving."""
        state = self._room.optimistic_state
        if (text := encode(state)) == self._state_text:
            return None
        self._state_text = text
        if self._queries:
            self._queried = copy_of(state)
        return text

    def queries(self) -> str:
        return encode(self._queries)

    def query(self, name: str, given: Any) -> str:
        return answer_query(self._queried, name, *self._plain(given.to_py()))

    def navigate(self, route: str, replace: object) -> None:
        self._room.navigate(route, replace=bool(replace))

    def is_owner(self) -> bool:
        return self._room.is_owner

    def me(self) -> str:
        return encode(_person(self._room.me))

    def propose(self, name: str, given: Any, settle: Callable[..., None]) -> bool:
        """Propose a command, and return whether it was queued."""
        try:
            command = make_command(type(self._room.state), name, *self._plain(given.to_py()))
        except TypeError as error:
            settle(_failure(error, is_shown=False))
            return False
        try:
            self._await(self._room.propose_quietly(command), settle)
        except (RaftError, TypeError) as error:
            settle(_failure(error, is_shown=True))
            return False
        return True

    def call(self, name: str, arguments: Any, settle: Callable[..., None] | None = None) -> str:
        """Call a method of the room. If it is asynchronous, `settle` gets the outcome."""
        result = getattr(self._room, name)(*self._plain(arguments.to_py()))
        if settle is None:
            return encode(result)
        self._await(result, settle)
        return ""

    def discard(self, number: int) -> None:
        for change in [
            change for change, change_number in self._changes.items() if change_number == number
        ]:
            self._room.discard(change)
        self._room.refresh()

    def report(self, message: str) -> None:
        self._room.report(JavaScriptError(message))

    def _await(self, work: Awaitable[object], settle: Callable[..., None]) -> None:
        def on_done(future: asyncio.Future[object]) -> None:
            self._room.refresh()
            try:
                outcome = encode({"value": future.result()})
            except Refused as error:
                is_kept = any(change.error is error for change in self._room.changes)
                outcome = _failure(error, is_shown=is_kept)
            except (RaftError, TypeError) as error:
                outcome = _failure(error, is_shown=True)
            settle(outcome)

        asyncio.ensure_future(work).add_done_callback(on_done)

    def _plain(self, value: Any) -> Any:
        """Turn `null` into None, and omit the properties that are `undefined`."""
        if isinstance(value, dict):
            return {key: self._plain(item) for key, item in value.items() if item is not None}
        if isinstance(value, list):
            return [self._plain(item) for item in value]
        if isinstance(value, int) and not isinstance(value, bool):
            return int(value)  # A `bigint` arrives as a subclass.
        return None if value is self._null else value


def _failure(error: Exception, *, is_shown: bool) -> str:
    return encode({"error": describe_error(error), "isShown": is_shown})


def _person(person: Person) -> dict[str, object]:
    return {name.replace("_n", "N"): value for name, value in person._asdict().items()}
