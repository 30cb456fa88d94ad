"""The Python side of a view that is a JavaScript module. `_static/room.mjs` is the other side."""

from __future__ import annotations

import asyncio
import importlib
import re
from collections.abc import Awaitable, Callable, Iterator
from itertools import count
from math import isfinite
from typing import TYPE_CHECKING, Any, Final

import msgspec

from wraft.core import RaftError
from wraft.core.unstable import CommandDecoder, commands_of

if TYPE_CHECKING:
    from wraft.web.app import Change, FullRoom, JsElement, Person

_LONG_INTEGER: Final = re.compile(rb"[:,\[]-?\d{16}")
_NOT_FINITE: Final = re.compile(rb"\xcb[\x7f\xff][\xf0-\xff]")  # in MessagePack; JSON has `null`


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
    if not isinstance(arguments, dict):
        raise TypeError(f"room.do.{name} takes one object, with a property for each argument")
    converted = dict(arguments)
    for key in arguments.keys() & (kinds := method.parameter_types):
        try:
            converted[key] = msgspec.convert(arguments[key], kinds[key], str_keys=True)
            if isinstance(arguments[key], dict | list):  # `convert` drops unknown fields.
                CommandDecoder(kinds[key]).check(arguments[key])
        except msgspec.ValidationError as error:
            raise TypeError(f"room.do.{name}, {key}: {str(error).partition('. ')[0]}") from None
    return method(**converted)


class ModuleRoot:
    """Mounts the view's module. It calls the public methods, whose results are `encode`d."""

    def __init__(self, element: JsElement, room: FullRoom[Any]) -> None:
        self._room = room
        self._numbers = count(1)
        self._changes: dict[Change, int] = {}
        ffi = importlib.import_module("pyodide.ffi")  # Only a browser has these modules.
        self._null = ffi.jsnull
        mount = importlib.import_module("wraft_view").mountModule
        self.draw: Callable[[], None] = mount(element, ffi.create_proxy(self))

    def snapshot(self) -> str:
        room = self._room
        room.cancel_refresh()
        self._changes = {one: self._changes.get(one) or next(self._numbers) for one in room.changes}
        changes = [
            {
                "id": number,
                "command": type(change.command).__name__,
                "args": msgspec.structs.asdict(change.command),
                "error": change.error and str(change.error),
            }
            for change, number in self._changes.items()
        ]
        facts = {"route": room.route, "canWrite": room.can_write}
        return encode({"changes": changes, "people": [*map(_person, room.people)], **facts})

    def state(self) -> str:
        return encode(self._room.optimistic_state)

    def is_owner(self) -> bool:
        return self._room.is_owner

    def me(self) -> str:
        return encode(_person(self._room.me))

    def propose(self, name: str, given: Any, settle: Callable[..., None]) -> bool:
        """Propose a command, and return whether it was queued. The user is shown any failure."""
        try:
            try:
                command = make_command(type(self._room.state), name, *self._plain(given.to_py()))
            except TypeError as error:
                self.report(str(error))
                raise
            self._await(self._room.propose(command), settle)
        except (RaftError, TypeError) as error:
            settle(None, type(error).__name__, str(error))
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
        for change in [change for change, one in self._changes.items() if one == number]:
            self._room.discard(change)
        self._room.refresh()

    def report(self, message: str) -> None:
        self._room.report(JavaScriptError(message))

    def _await(self, work: Awaitable[object], settle: Callable[..., None]) -> None:
        def on_done(future: asyncio.Future[object]) -> None:
            self._room.refresh()
            try:
                result = encode(future.result())
            except (RaftError, TypeError) as error:
                settle(None, type(error).__name__, str(error))
            else:
                settle(result)

        asyncio.ensure_future(work).add_done_callback(on_done)

    def _plain(self, value: Any) -> Any:
        """Turn `null` into None, and omit the properties that are `undefined`."""
        if isinstance(value, dict):
            return {key: self._plain(item) for key, item in value.items() if item is not None}
        if isinstance(value, list):
            return [*map(self._plain, value)]
        if isinstance(value, int) and not isinstance(value, bool):
            return int(value)  # A `bigint` arrives as a subclass.
        return None if value is self._null else value


def _person(person: Person) -> dict[str, object]:
    return {name.replace("_n", "N"): value for name, value in person._asdict().items()}
