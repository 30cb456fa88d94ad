"""Runs in the page: the todo app on a fake member that the test controls.

By default each proposal is committed at once. JavaScript finds the methods of `Harness` in
`window.harness`.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence
from types import SimpleNamespace
from typing import Any

import msgspec
from js import document, history, location, window
from pyodide.ffi import create_proxy, to_js

from todo.page import TodoPage
from todo.state import Command, Result, TodoState
from todo.writes import refusal
from wraft.core.errors import CommandFailed, OutcomeUnknown, RaftError
from wraft.web.app import Person
from wraft.web.page.urls import parse_fragment

KEY = "0123456789abcdef" * 2


class LocalChange:
    """Satisfies `wraft.web.app.Change`."""

    def __init__(self, command: Command) -> None:
        self.command = command
        self.error: RaftError | None = None


class LocalMember:
    """Satisfies `wraft.web.app.Room`."""

    status: Any = SimpleNamespace(state_version=1)
    can_write = True
    me = Person("a", "Ada", "#2a74c8", "")
    people: Sequence[Person] = ()

    def __init__(self, changed: Callable[[], object]) -> None:
        self.state = self.optimistic_state = TodoState()
        self.proposed: list[Command] = []
        self.changes: list[LocalChange] = []
        self.holding = False
        self._changed = changed

    @property
    def route(self) -> str:
        return parse_fragment(str(location.hash)).route

    def set_activity(self, activity: str) -> None:
        self.activity = activity

    def set_title(self, title: str, contents: Iterable[str] = ()) -> None:
        document.title = title or ", ".join(contents) or "todos on a fake member"

    def link(self, route: str) -> str:
        return f"#{KEY}{route}"

    def propose(self, command: Command) -> Any:
        self.proposed.append(command)
        self.changes.append(LocalChange(command))
        if not self.holding:
            self.end_waiting()

    def discard(self, change: Any) -> None:
        self.changes.remove(change)

    def commit(self, command: Command) -> Result:
        result = self.state.apply(command)
        self._changed()
        return result

    def end_waiting(self, error: RaftError | None = None) -> None:
        """Apply the changes that wait, or refuse them with `error`."""
        for change in [change for change in self.changes if change.error is None]:
            if error is None:
                reason = refusal(change.command, self.state.apply(change.command))
                change.error = CommandFailed(reason) if reason else None
            else:
                change.error = error
            if change.error is None:
                self.changes.remove(change)
        self._changed()


class Harness:
    """Controls the mounted page."""

    page: TodoPage
    member: LocalMember

    def reset(self) -> None:
        """Mount a new page on a new, empty member."""
        root = document.getElementById("root")
        root.replaceChildren()
        self.page = TodoPage()
        # Later, as the shell does: an app need not expect it during `propose`.
        self.member = LocalMember(lambda: asyncio.get_running_loop().call_soon(self.page.refresh))
        self.page.mount(self.member, root)

    def refresh(self, _event: Any = None) -> None:
        self.page.refresh()

    def remote(self, encoded: str) -> None:
        """Commit commands of other windows, given as JSON."""
        for command in msgspec.json.decode(encoded, type=list[Command]):
            self.member.commit(command)

    def let_two_edit(self, item: str) -> None:
        """Let two other people edit an item."""
        self.member.people = [Person(name, name, "#2a74c8", item) for name in ("Ben", "Cleo")]
        self.page.refresh()

    def hold(self) -> None:
        """Let changes wait from now on."""
        self.member.holding = True

    def release(self) -> None:
        """Apply the changes that wait, and later ones at once."""
        self.member.holding = False
        self.member.end_waiting()

    def lose(self) -> None:
        """Refuse the changes that wait with an unknown outcome, and apply later ones at once."""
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
    names = ["reset", "remote", "let_two_edit", "hold", "release", "lose"]
    window.harness = to_js(
        {name: getattr(harness, name) for name in [*names, "proposed", "state"]},
        dict_converter=window.Object.fromEntries,
    )
    document.documentElement.dataset.ready = "yes"
