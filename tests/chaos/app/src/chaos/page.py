"""The key/value store of wraft.core as a page that programs control.

    chaos.put(key, value, seconds)             each returns a Promise of an `Answer` as JSON, which
    chaos.cas(key, expected, value, seconds)   is never rejected; `expected` is null for a key
    chaos.get(key, seconds)                    without a value
    chaos.everything(seconds)                  value: all items as JSON, by one linearizable read
    chaos.enqueue(key, value, seconds)         a put that waits in the window's durable queue
    chaos.replace(old, new, seconds)           replaces a member of the cluster
    chaos.items()                              this member's items as JSON, possibly out of date
    chaos.waiting()                            the number of changes that wait in the queue
    chaos.status()                             `wraft.core.Status` as JSON
    chaosLinks.block(blockedJSON)              `Blocked`: the peers that receive nothing

`chaos` exists when the app is mounted, `chaosLinks` before the member starts.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any

import msgspec
from js import Object, Promise, document, globalThis
from pyodide.ffi import create_once_callable, create_proxy, to_js

from chaos.answers import QUEUED, Answer, answer_of
from chaos.link_faults import LinkFaults
from tests.keyvalue import KeyValue
from wraft.core import Call
from wraft.core.errors import RaftError
from wraft.transport.webrtc._browser.connection import BrowserConnection
from wraft.web.app import FullRoom, JsElement, PageOptions

link_faults = LinkFaults(BrowserConnection)


class ChaosPage:
    """Shows the number of keys."""

    options = PageOptions()

    def __init__(self) -> None:
        export("chaosLinks", {"block": link_faults.block_json})

    def make_state(self) -> KeyValue:
        return KeyValue()

    def mount(self, member: FullRoom[Any], root: JsElement) -> None:
        self._member = member
        self._count = document.createElement("output")
        root.append(self._count)
        functions = Functions(member)
        names = [name for name in vars(Functions) if not name.startswith("_")]
        export("chaos", {name: getattr(functions, name) for name in names})

    def refresh(self) -> None:
        self._count.textContent = f"{len(self._member.state.items)} keys"


class Functions:
    """The functions of `globalThis.chaos`."""

    def __init__(self, member: Any) -> None:
        self._member = member
        self._tasks: set[asyncio.Task[None]] = set()

    def put(self, key: str, value: str, seconds: float) -> Any:
        return self._propose(KeyValue.put(key, value), seconds)

    def cas(self, key: str, expected: str | None, value: str, seconds: float) -> Any:
        found = expected if isinstance(expected, str) else None  # null is not None in Pyodide
        return self._propose(KeyValue.compare_and_set(key, found, value), seconds)

    def get(self, key: str, seconds: float) -> Any:
        return self._read(lambda state: state.items.get(key), seconds)

    def everything(self, seconds: float) -> Any:
        return self._read(lambda state: msgspec.json.encode(state.items).decode(), seconds)

    def enqueue(self, key: str, value: str, seconds: float) -> Any:
        def start(done: Callable[[Any], None]) -> None:
            future = self._member.propose(KeyValue.put(key, value))
            future.add_done_callback(lambda ended: done(ended.exception() or ended.result()))

        return promise(start, seconds)

    def replace(self, old: str, new: str, seconds: float) -> Any:
        def start(done: Callable[[Any], None]) -> None:
            async def change() -> None:
                node = self._member._node
                try:
                    await node.admin.change_members(replace={old: new}, timeout=seconds)
                    done(None)
                except RaftError as error:
                    done(error)

            task = asyncio.get_running_loop().create_task(change())
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)

        return promise(start)

    def items(self) -> str:
        return msgspec.json.encode(self._member.state.items).decode()

    def waiting(self) -> int:
        return sum(change.error is None for change in self._member.changes)

    def status(self) -> str:
        return msgspec.json.encode(self._member.status).decode()

    def _read(self, query: Callable[[KeyValue], str | None], seconds: float) -> Any:
        def start(done: Callable[[Any], None]) -> None:
            def read(result: Any) -> None:
                done(result if isinstance(result, RaftError) else query(result))

            self._member.submit_read(read, timeout=seconds)

        return promise(start)

    def _propose(self, command: Call[KeyValue, str | None], seconds: float) -> Any:
        return promise(lambda done: self._member.submit(command, done, timeout=seconds))


def promise(start: Callable[[Callable[[Any], None]], None], seconds: float = 0.0) -> Any:
    """Return a Promise of the answer that `start` passes to its callback.

    After `seconds`, unless 0, the answer is that the change is queued.

    If `start` raises an error, the operation was not started.
    """

    def execute(resolve: Any, _reject: Any) -> None:
        def done(result: Any) -> None:
            answer(answer_of(result))

        def answer(given: Answer) -> None:
            resolve(msgspec.json.encode(given).decode())  # only the first call has an effect

        try:
            start(done)
            if seconds:
                loop = asyncio.get_running_loop()
                loop.call_later(seconds, answer, Answer("unknown", why=QUEUED))
        except RaftError as error:
            refusal = Answer("refused", why=f"{type(error).__name__}: {error}")
            resolve(msgspec.json.encode(refusal).decode())

    return Promise.new(create_once_callable(execute))


def export(name: str, functions: dict[str, Callable[..., Any]]) -> None:
    """Add an object with these functions to `globalThis`."""
    proxies = {name: create_proxy(function) for name, function in functions.items()}
    setattr(globalThis, name, to_js(proxies, dict_converter=Object.fromEntries))
