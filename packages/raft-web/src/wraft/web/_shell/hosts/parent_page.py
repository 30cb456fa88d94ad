"""The connection to the page that shows this window beside two others (`_static/windows.mjs`).

That page is the demo's front page, or that of `wraft web dev`. It sends an `Instruction`, and the
window answers with a `Report` whenever that changes.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any, Final

import msgspec

from wraft.core import MsgpackDecoder
from wraft.core.unstable import (
    COMMAND,
    CONFIGURATION,
    NOOP,
    Entry,
    decode_configuration,
    decode_session_commands,
    latest_entries,
)
from wraft.transport.common import JsonDecoder
from wraft.web._shell.page.urls import is_own_origin

if TYPE_CHECKING:
    from wraft.web._shell.hosts.tab import Tab
    from wraft.web._shell.session.presenter import Presenter
    from wraft.web._shell.ui.document import Document

_REPORT_INTERVAL: Final = 0.15  # seconds
_ISOLATION: Final = 3600.0
"""Seconds. Each report renews the isolation, so that it includes windows that have opened since."""
_ENTRIES: Final = 4
_MAX_DESCRIPTION: Final = 60  # characters

_decode_command: Final = MsgpackDecoder(object).decode


class Instruction(msgspec.Struct, frozen=True, rename="camel"):
    """What the parent page wants this window to do."""

    key: str = ""  # of the cluster to open; "" lets this window choose
    is_new: bool = False  # Without a key, create a cluster instead of opening the last one.
    route: str = "/"
    is_cut_off: bool = False


class LogRow(msgspec.Struct, frozen=True, rename="camel"):
    """A log entry as the parent page shows it."""

    index: int
    term: int
    text: str
    is_command: bool
    is_committed: bool


class Report(msgspec.Struct, frozen=True, rename="camel", kw_only=True):
    """This member's own view of the cluster."""

    key: str
    role: str
    term: int
    has_leader: bool
    voters: int  # 0 during a membership change
    peers: int  # how many are connected
    commit_index: int
    log: list[LogRow]
    pending: int  # this window's changes that are not committed yet
    introducer: str  # an `IntroducerState`
    error: str


class ParentPage:
    """Follows the parent page's instructions, provided that one of the site's hosts serves it."""

    def __init__(self, document: Document, tab: Tab) -> None:
        self._document = document
        self._tab = tab
        self._origin = ""
        self._instruction = Instruction()
        self._has_instruction = asyncio.Event()

    async def connect(self) -> Instruction:
        """Wait for the first instruction, and send reports from then on."""
        window = self._document.window
        self._tab.listeners.add(window, "message", self._on_message)
        window.parent.postMessage(self._document.js_object(kind="ready"), "*")
        await self._has_instruction.wait()
        self._document.spawn(self._report_changes())
        return self._instruction

    def _on_message(self, event: Any) -> None:
        document = self._document
        if not is_own_origin(document.address, document.settings.hosts, str(event.origin)):
            return
        if getattr(event.data, "kind", None) != "instruction":
            return
        self._origin = str(event.origin)
        self._instruction = JsonDecoder(Instruction).decode(event.data.json)
        self._has_instruction.set()
        if (presenter := self._tab.presenter) is not None:
            presenter.room.internals.isolate(_ISOLATION if self._instruction.is_cut_off else 0)

    async def _report_changes(self) -> None:
        """Poll, because an observer of the log would slow down every write."""
        document = self._document
        sent = None
        while True:
            if (presenter := self._tab.presenter) is not None:
                if self._instruction.is_cut_off:
                    presenter.room.internals.isolate(_ISOLATION)
                if (report := _report_of(presenter)) != sent:
                    text = msgspec.json.encode(report).decode()
                    message = document.js_object(kind="report", json=text)
                    document.window.parent.postMessage(message, self._origin)
                    sent = report
            await asyncio.sleep(_REPORT_INTERVAL)


def _report_of(presenter: Presenter) -> Report:
    status = presenter.node.status()
    log = [
        LogRow(
            entry.index,
            entry.term,
            describe_entry(entry)[:_MAX_DESCRIPTION],
            is_command=entry.kind == COMMAND,
            is_committed=entry.index <= status.commit_index,
        )
        for entry in latest_entries(presenter.node, _ENTRIES)
    ]
    return Report(
        key=presenter.store.key,
        role=status.role.value,
        term=status.term,
        has_leader=status.leader is not None,
        voters=len(status.voters) if status.configuration.settled else 0,
        peers=len(status.connected),
        commit_index=status.commit_index,
        log=log,
        pending=sum(change.error is None for change in presenter.room.changes),
        introducer=presenter.network.introducer_state(),
        error=status.error or ("" if status.connected else presenter.network.error(status)),
    )


def describe_entry(entry: Entry) -> str:
    """Summarize a log entry in a few words, such as `add “milk”`."""
    if entry.kind == NOOP:
        return "new leader"
    if entry.kind == CONFIGURATION:
        configuration = decode_configuration(entry.data)
        voters = len(configuration.voters)
        members = len(configuration.members)
        if configuration.is_joint:
            return f"voters: {len(configuration.outgoing)} → {voters}"
        return f"members: {members}, voters: {voters}"
    if entry.kind != COMMAND:
        return "skipped"
    commands = decode_session_commands(entry.data).commands
    if len(commands) == 1:
        return _describe_command(commands[0])
    return f"{len(commands)} commands" if commands else "timers"


def _describe_command(data: bytes) -> str:
    """Return a command's name, and its first text other than an id."""
    try:
        fields = _decode_command(data)
    except (msgspec.DecodeError, TypeError):  # A dict with Structs as keys needs its type.
        fields = None
    if not isinstance(fields, dict):
        return "command"
    name = str(fields.pop("type", "command"))
    texts = [value for field, value in fields.items() if field != "id" and isinstance(value, str)]
    return f"{name} “{texts[0]}”" if texts else name
