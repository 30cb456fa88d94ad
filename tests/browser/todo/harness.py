"""Runs in the page: the todo app on a fake member that the test controls.

By default each proposal is committed immediately. JavaScript finds the methods of `Harness` in
`window.harness`.
"""

from __future__ import annotations

import asyncio
import operator
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from functools import cache, reduce
from typing import Any

import msgspec
from js import document, history, location, window
from pyodide.ffi import create_proxy, to_js

from todo import actions
from todo.page import app
from todo.state import TodoState
from wraft.core import Context, OutcomeUnknown, RaftError, Refused
from wraft.core._commands.dispatch import apply_function
from wraft.core._commands.methods import commands_of
from wraft.web._shell.page.urls import parse_fragment
from wraft.web.app import Commands, Person

KEY = "0123456789abcdef" * 2
COMMAND = reduce(operator.or_, (command.call_type for command in commands_of(TodoState).values()))


@dataclass(eq=False)
class LocalChange:
    """Satisfies `wraft.web.app.Change`."""

    command: Any
    error: RaftError | None = None


class LocalRoom:
    """What the app uses of `wraft.web.Room`."""

    can_write = True

    people: Sequence[Person] = ()

    def __init__(self, refresh: Callable[[], object]) -> None:
        self.state = TodoState()
        self.proposed: list[Any] = []
        self.changes: tuple[LocalChange, ...] = ()
        self.holding = False
        self.refresh = refresh
        self.do = Commands(TodoState, self.propose)
        self.local = cache(lambda kind: kind())

    @property
    def optimistic_state(self) -> TodoState:
        state = deepcopy(self.state)
        for change in self.changes:
            if change.error is None:
                with suppress(Refused):
                    apply_function(state)(change.command, Context())
        return state

    @property
    def route(self) -> str:
        return parse_fragment(str(location.hash)).route

    def cancel_refresh(self) -> None: ...

    def set_activity(self, activity: str) -> None: ...

    def set_title(self, title: str, contents: Iterable[str] = ()) -> None:
        document.title = title or ", ".join(contents) or "todos on a fake member"

    def link(self, route: str) -> str:
        return f"#{KEY}{route}"

    def report(self, error: Exception) -> None:
        raise error

    def propose(self, command: Any) -> None:
        self.proposed.append(command)
        self.changes += (LocalChange(command),)
        if not self.holding:
            self.end_waiting()

    def discard(self, change: LocalChange) -> None:
        self.changes = tuple(other for other in self.changes if other is not change)

    def commit(self, command: Any) -> None:
        apply_function(self.state)(command, Context())

    def end_waiting(self, error: RaftError | None = None) -> None:
        """Apply the pending changes, or refuse them with `error`."""
        for change in [change for change in self.changes if change.error is None]:
            change.error = error
            try:
                if error is None:
                    self.commit(change.command)
                    self.discard(change)
            except Refused as refusal:
                change.error = refusal
        self.refresh()


class Harness:
    """Controls the mounted page."""

    member: Any = None

    def reset(self) -> None:
        """Mount a new page on a new, empty member."""
        if self.member is not None:  # The timers of the old page would draw, and set the title.
            self.member.refresh = lambda: None
        old = document.getElementById("root")
        root = old.cloneNode()
        old.replaceWith(root)
        page = app()
        # Later, as the shell does: an app need not expect it during `propose`.
        self.member = LocalRoom(lambda: asyncio.get_running_loop().call_soon(page.refresh))
        page.mount(self.member, root)

    def refresh(self, _event: Any = None) -> None:
        self.member.refresh()

    def remote(self, encoded: str) -> None:
        """Commit commands of other windows, given as JSON."""
        for command in msgspec.json.decode(encoded):
            self.member.commit(msgspec.convert(command, COMMAND))
        self.refresh()

    def expire_soon(self) -> None:
        """Shorten the offer to undo, for as long as this page is open."""
        actions.UNDO_FOR = 2

    def hold(self) -> None:
        """Let changes wait from now on."""
        self.member.holding = True

    def release(self) -> None:
        """Apply the pending changes, and later ones immediately."""
        self.member.holding = False
        self.member.end_waiting()

    def lose(self) -> None:
        """Fail the pending changes with an unknown outcome, and apply later ones immediately."""
        self.member.holding = False
        self.member.end_waiting(OutcomeUnknown("nobody knows"))

    def proposed(self) -> str:
        """The proposals of this window, as JSON."""
        return msgspec.json.encode(self.member.proposed).decode()

    def state(self) -> str:
        """The replica, as JSON."""
        return msgspec.json.encode(self.member.state).decode()


def start() -> None:
    """Mount the page like the shell."""
    route = parse_fragment(str(location.hash)).route
    history.replaceState(None, "", f"#{KEY}{route}")
    harness = Harness()
    harness.reset()
    window.addEventListener("hashchange", create_proxy(harness.refresh))
    names = ["reset", "remote", "hold", "release", "lose", "expire_soon"]
    window.harness = to_js(
        {name: getattr(harness, name) for name in [*names, "proposed", "state"]},
        dict_converter=window.Object.fromEntries,
    )
    document.documentElement.dataset.ready = "yes"
