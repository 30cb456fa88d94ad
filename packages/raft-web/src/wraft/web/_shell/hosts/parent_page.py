"""The connection to the page that shows this window beside two others (`_static/windows.mjs`).

That page is the demo's front page, or that of `wraft web dev`. It sends an `Instruction`, and the
window answers with a `Report` whenever that changes, and at least once a second. The demo can also
send a `Proposal`.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Final

import msgspec

from wraft.core import MsgpackDecoder, Refused
from wraft.core.unstable import DecodedEntry, SessionCommands, latest_entries
from wraft.transport.common import JsonDecoder
from wraft.web._shell.page.urls import is_own_origin

if TYPE_CHECKING:
    from wraft.web._shell.hosts.tab import Tab
    from wraft.web._shell.session.presenter import Presenter
    from wraft.web._shell.ui.document import Document

_REPORT_INTERVAL: Final = 0.15  # seconds
_REPEAT_INTERVAL: Final = 1.0
"""Seconds. The parent page discards the report of a window that falls silent."""
_ISOLATION: Final = 3600.0
"""Seconds. Each report renews the isolation, so that it includes windows that have opened since."""
_ENTRIES: Final = 4
_SEARCHED_ENTRIES: Final = 32
"""How far back to look for the original of a retried command."""
_MAX_DESCRIPTION: Final = 60  # characters
_BLOCKED: Final = "WebRTC is blocked here, and the site has no keeper that could relay instead."
_FREE_SEAT: Final = "Last seat: free"
"""The title from which two of the demo's windows try to change an item (`_static/demo.mjs`)."""
_SEAT_TAKEN: Final = "Refused: the last seat is no longer free."

_decode_command: Final = MsgpackDecoder(object).decode


class Instruction(msgspec.Struct, frozen=True, rename="camel"):
    """What the parent page wants this window to do."""

    key: str = ""  # of the cluster to open; "" lets this window choose
    is_new: bool = False  # Without a key, create a cluster instead of opening the last one.
    route: str = "/"
    is_cut_off: bool = False


class Proposal(msgspec.Struct, frozen=True):
    """A command to propose here. The demo uses it to act in two windows at the same time."""

    command: str
    arguments: dict[str, str]


class LogRow(msgspec.Struct, frozen=True, rename="camel"):
    """A log entry as the parent page shows it."""

    index: int
    term: int
    text: str
    command: str  # the name of its last command; "" if it has none, or only repeats an entry
    is_committed: bool
    is_refused: bool  # the State has refused one of its commands


class Report(msgspec.Struct, frozen=True, rename="camel", kw_only=True):
    """This member's own view of the cluster."""

    key: str
    role: str
    term: int
    has_leader: bool
    voters: int  # 0 during a membership change
    peers: int  # how many are connected
    is_relayed: bool  # a keeper relays to some of them, because WebRTC has not connected
    commit_index: int
    log: list[LogRow]
    pending_commands: set[str]  # the names of this window's changes that are not committed yet
    failed_commands: set[str]  # likewise, of those that were not saved and that the app still shows
    has_lost_seat: bool  # the State has refused this window the demo's last seat
    headline: str  # the text of the app's element with `data-headline`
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
        self._has_lost_seat = False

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
        kind = getattr(event.data, "kind", None)
        presenter = self._tab.presenter
        if kind == "instruction":
            self._origin = str(event.origin)
            self._instruction = JsonDecoder(Instruction).decode(event.data.json)
            self._has_instruction.set()
            if presenter is not None:
                presenter.room.internals.isolate(_ISOLATION if self._instruction.is_cut_off else 0)
        elif kind == "proposal" and document.settings.is_demo and presenter is not None:
            proposal = JsonDecoder(Proposal).decode(event.data.json)
            outcome = getattr(presenter.room.do, proposal.command)(**proposal.arguments)
            outcome.add_done_callback(lambda _: self._concede_seat(presenter))

    def _concede_seat(self, presenter: Presenter) -> None:
        """Make a refused booking final.

        The app would treat it as a typed text, and offer to overwrite the winner's with it.
        """
        room = presenter.room
        for change in tuple(room.changes):
            is_booking = getattr(change.command, "old", None) == _FREE_SEAT
            if is_booking and isinstance(change.error, Refused):
                self._has_lost_seat = True
                room.discard(change)
                room.show_refusal(_SEAT_TAKEN)
                room.refresh()

    async def _report_changes(self) -> None:
        """Poll, because an observer of the log would slow down every write."""
        document = self._document
        clock = asyncio.get_running_loop().time
        sent, sent_at = None, clock()
        while True:
            if (presenter := self._tab.presenter) is not None:
                if self._instruction.is_cut_off:
                    presenter.room.internals.isolate(_ISOLATION)
                if document.settings.is_demo:  # The window may have closed before the refusal.
                    self._concede_seat(presenter)
                report = _report_of(presenter, has_lost_seat=self._has_lost_seat)
                if report != sent or clock() - sent_at >= _REPEAT_INTERVAL:
                    text = msgspec.json.encode(report).decode()
                    message = document.js_object(kind="report", json=text)
                    document.window.parent.postMessage(message, self._origin)
                    sent, sent_at = report, clock()
            await asyncio.sleep(_REPORT_INTERVAL)


def _report_of(presenter: Presenter, *, has_lost_seat: bool) -> Report:
    room = presenter.room
    changes = room.changes
    status = presenter.node.status()
    links = room.internals.links.values()
    entries = latest_entries(presenter.node.host, _SEARCHED_ENTRIES)
    headline = presenter.document.window.document.querySelector("[data-headline]")
    network = presenter.network
    error = status.error or ""
    if not (error or status.connected):
        error = network.error(status)
        if network.has_silent_peer() and network.keepers is None:  # No window can be asleep.
            error = _BLOCKED
    return Report(
        key=presenter.store.key,
        role=status.role.value,
        term=status.term,
        has_leader=status.leader is not None,
        voters=len(status.voters) if status.configuration.settled else 0,
        peers=len(status.connected),
        is_relayed=any(link.via_keeper and link.state == "connected" for link in links),
        commit_index=status.commit_index,
        log=log_rows(entries, status.commit_index),
        pending_commands={type(change.command).__name__ for change in changes if not change.error},
        failed_commands={type(change.command).__name__ for change in changes if change.error},
        has_lost_seat=has_lost_seat,
        headline=str(headline.textContent) if headline else "",
        introducer=network.introducer_state(),
        error=error,
    )


def log_rows(entries: Sequence[DecodedEntry], commit_index: int) -> list[LogRow]:
    """Summarize each of the last entries in a few words, such as `add “milk”`."""
    rows = []
    next_sequence: dict[str, int] = {}
    for entry in entries:
        if entry.batch is not None:
            command, text = _describe_commands(entry.batch, next_sequence)
        else:
            command, text = "", _describe_other(entry)
        row = LogRow(
            index=entry.position,
            term=entry.term,
            text=text[:_MAX_DESCRIPTION],
            command=command,
            is_committed=entry.position <= commit_index,
            is_refused=entry.has_refusal and bool(command),
        )
        rows.append(row)
    return rows[-_ENTRIES:]


def _describe_other(entry: DecodedEntry) -> str:
    if (configuration := entry.configuration) is None:
        return "skipped" if entry.is_skipped else "new leader"
    voters, windows = len(configuration.voters), len(configuration.members)
    if configuration.is_joint:
        is_growing = voters > len(configuration.outgoing)
        return "new windows get a vote" if is_growing else "a window loses its vote"
    if windows == 1:
        return "one window, on its own"
    if voters == windows:
        return f"all {windows} windows now vote"
    return f"{windows} windows have joined"


def _describe_commands(batch: SessionCommands, next_sequence: dict[str, int]) -> tuple[str, str]:
    """Return the name of an entry's last new command, and a summary of the new ones.

    :param next_sequence: by client, the first number that no earlier entry has. This updates it
    """
    if not batch.commands:
        return "", "timers"
    new = batch.commands[max(0, next_sequence.get(batch.client, 0) - batch.first) :]
    if not new:
        return "", "duplicate (a retry), not applied"
    next_sequence[batch.client] = batch.sequences.stop
    name, text = _describe_command(new[-1])
    return name, text if len(new) == 1 else f"{len(new)} commands"


def _describe_command(data: bytes) -> tuple[str, str]:
    """Return a command's name, and that name with its first text other than an id."""
    try:
        fields = _decode_command(data)
    except msgspec.DecodeError, TypeError:  # A dict with Structs as keys needs its type.
        fields = None
    if not isinstance(fields, dict):
        return "command", "command"
    name = str(fields.pop("type", "command"))
    texts = [value for field, value in fields.items() if field != "id" and isinstance(value, str)]
    return name, f"{name} “{texts[0]}”" if texts else name
