"""Draws a running member: the app as soon as this device has its data, and the bar below it."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from wraft.transport.common.cluster_key import Durability
from wraft.web.notices.connection import OFFLINE, VersionNotices
from wraft.web.notices.saving import (
    Saving,
    describe_saving,
    mismatch_notice,
    outdated_notice,
    stopped_notice,
)
from wraft.web.notices.status_panel import members_text, status_rows
from wraft.web.page.messages import error_text
from wraft.web.shell.opening_screen import Opening, OpeningScreen, has_data

if TYPE_CHECKING:
    from collections.abc import Sequence

    from wraft.core import Status
    from wraft.transport.webrtc.browser.transport import BrowserTransport
    from wraft.web.administration.new_link import NewLink
    from wraft.web.administration.panel import AdministrationPanel
    from wraft.web.app import Change, Page
    from wraft.web.elements import JsElement
    from wraft.web.notices.connection import ConnectionProblems
    from wraft.web.notices.status_panel import Row
    from wraft.web.services import Services
    from wraft.web.shell.invitation import Invitation
    from wraft.web.shell.keeping import Keeping
    from wraft.web.shell.window_member import WindowMember

_log = logging.getLogger("wraft.web")

_STORAGE: Final = frozenset({"durability", "storage-used", "site-storage", "promise"})
"""The rows that do not need to know Raft."""

MIN_INTERVAL: Final = 0.05
"""Seconds between two drawings. Under load every write changes something, and drawing 60 times a
second would take a fifth of the processor."""

SLOW_AFTER: Final = 0.5
"""Seconds after which the bar says that a change waits. It can take twice as long to notice."""


class MemberDisplay:
    """Draws what has changed, at most 20 times a second. `close` ends it.

    :param keeping: None if the site has no keepers
    :param is_new: this device has just made the data, so nobody else has it
    :param on_shown: called when the app is shown
    """

    def __init__(
        self,
        services: Services,
        page: Page,
        member: WindowMember,
        *,
        transport: BrowserTransport,
        panel: AdministrationPanel,
        connection: ConnectionProblems,
        invitation: Invitation,
        keeping: Keeping | None,
        new_link: NewLink,
        is_new: bool,
        on_shown: Callable[[], None],
    ) -> None:
        self._document = services.document
        self._noun = services.settings.noun
        self._messages = services.messages
        self._page = page
        self._member = member
        self._transport = transport
        self._panel = panel
        self._connection = connection
        self._opening_screen = OpeningScreen(services.document, self._noun)
        self.invitation = invitation
        self.keeping = keeping
        self._new_link = new_link
        self._on_shown = on_shown
        self._versions = VersionNotices()
        self._scheduler = DrawScheduler(
            self._draw, services.document.is_hidden, asyncio.get_running_loop()
        )
        self._saving: Saving | None = None
        self._waiting = WaitingChanges(
            lambda: () if self._closed else member.changes,
            self.redraw_frame,
            asyncio.get_running_loop(),
        )
        self._closed = False
        self._frame_changed = True
        """The status bar or the opening screen must be drawn."""
        self._app_changed = False
        self._has_proposed = False
        """`_draw_waiting` will be called."""
        # Its own copy is shown at once, whoever else is here.
        self.has_own_data = is_new or member.status.last_log_index > 0
        self.app_shown = False

    def close(self) -> None:
        """Draw nothing any more: the member stops."""
        self._closed = True

    def choose_screen(self) -> None:
        """Show the opening screen until there is data to show; then show the app for good."""
        if self._closed:
            return
        if self.has_own_data or has_data(self._member.status):
            self.has_own_data = True
            self._member.borrowed = None
        if not self.app_shown:
            if self.has_own_data or self._member.borrowed is not None:
                self._mount()
            elif self._document.screen != "opening":
                self._document.show_screen("opening")
        self.on_change()

    def _mount(self) -> None:
        self.app_shown = True
        self._document.show_screen("running")
        self._on_shown()
        try:
            self._page.mount(self._member, self._document.app_root)
        except Exception as error:  # noqa: BLE001  (the app's code)
            self.on_app_error(error)

    def on_app_error(self, error: Exception) -> None:
        """Report the error. The member continues: the others need its vote."""
        _log.error("The app's page has an error", exc_info=error)
        self._messages.show(
            f"A part of this page has an error, and may show too little: {error_text(error)}. "
            "Nothing is lost."
        )

    # --- changes --------------------------------------------------------------------------------

    def redraw_frame(self) -> None:
        """Draw the status bar or the opening screen soon."""
        self._frame_changed = True
        self._scheduler.request()

    def on_state(self) -> None:
        """Draw the app soon: commands were applied."""
        if self.app_shown and self.has_own_data:
            self._app_changed = True
            self._scheduler.request()
        else:
            # Not now: this may mount the app, and the node is in the middle of its work.
            asyncio.get_running_loop().call_soon(self.choose_screen)

    def on_proposal(self) -> None:
        """Draw the app if the command still waits after a moment. Most are applied before."""
        if not self._has_proposed:
            self._has_proposed = True
            asyncio.get_running_loop().call_later(MIN_INTERVAL, self._draw_waiting)

    def _draw_waiting(self) -> None:
        self._has_proposed = False
        if not self._closed and any(change.error is None for change in self._member.changes):
            self._waiting.watch()
            self.on_state()

    def on_change(self) -> None:
        """Draw everything soon: the route changed, for example."""
        self._app_changed = True
        self.redraw_frame()

    def on_status(self) -> None:
        """Draw everything soon, or choose the screen again."""
        if self.app_shown and self.has_own_data:
            self.on_change()
        else:
            self.on_state()

    def open_invitation(self) -> None:
        """Open the dialog "Invite"."""
        if self.keeping is not None:
            self.keeping.on_invite()
        self.invitation.open()

    def on_panel_opened(self) -> None:
        """Draw at once: the panel still shows what it showed when it was closed."""
        self._frame_changed = True
        self._draw()

    def poll(self) -> None:
        """Update what no event reports. Call it now and then, also while the window is hidden."""
        if not (self.app_shown and self.has_own_data):
            self.choose_screen()
        if not self._document.is_hidden():
            self._waiting.watch()  # for changes from before a reload
            status = self._member.status
            self._panel.poll(status)
            if self.keeping is not None:
                self.keeping.poll(status)
            if self._document.is_shown("panel") or self._describe_saving(status) != self._saving:
                self.redraw_frame()
        self._scheduler.flush()

    def sentences(self) -> tuple[str, str]:
        """Return where the data is saved, and the worst problem or "", for a page to show."""
        if not self.app_shown:
            return "", self._opening_screen.sentence
        status = self._member.status
        saving = self._describe_saving(status)
        whole = f"{saving.sentence} {saving.advice}".strip()
        problem = (
            self._new_link.notice(status)
            or (whole if status.removed else "")
            or stopped_notice(status)
            or outdated_notice(status)
            or ("" if self.keeping is None else self.keeping.notice(status))
            or (f"There are two versions of this {self._noun}." if status.other_clusters else "")
            or ("" if status.keepers else self._connection_problem())
        )
        return whole, problem

    def _connection_problem(self) -> str:
        transport, offline = self._transport, self._document.is_offline()
        introducer = str(transport.introducer_state)
        return self._connection.describe(introducer, transport.problem, offline=offline)

    # --- drawing --------------------------------------------------------------------------------

    def _draw(self) -> None:
        if self._closed:
            return
        if self._frame_changed:
            self._frame_changed = False
            self._draw_frame(self._member.status)
        if self.app_shown and self._app_changed:
            self._app_changed = False
            try:
                self._page.refresh()
            except Exception as error:  # noqa: BLE001  (the app's code)
                self.on_app_error(error)

    def _draw_frame(self, status: Status) -> None:
        for notice in self._versions.update(status.incompatible):
            self._messages.show(notice)
        introducer = str(self._transport.introducer_state)
        problem = self._connection_problem()
        # Without the app there is nothing to say about its data, unless this device has stopped.
        self._document.show_part("bar", shown=self.app_shown or status.problem is not None)
        self._draw_status_bar(status, introducer, problem)
        self.invitation.draw(status, problem)
        if self.keeping is not None:
            self.keeping.draw(status)
        self._new_link.draw(status, has_app=self.app_shown)
        if not self.app_shown and (notice := self._new_link.notice(status)):
            self._opening_screen.show(Opening(notice, may_last=True))
        elif not self.app_shown:
            peers = [str(peer.state) for peer in self._transport.stats().values()]
            if self.keeping is not None:
                problem = problem or self.keeping.opening_problem()
            self._opening_screen.draw(status, introducer=introducer, peers=peers, problem=problem)

    def _draw_status_bar(self, status: Status, introducer: str, connection_problem: str) -> None:
        """Draw the bar at the lower edge: one sentence, its banners, and the panel "Details".

        :param introducer: an `IntroducerState`, the best of all introducers
        :param connection_problem: it matters while changes wait
        """
        saving = self._describe_saving(status)
        if self._saving != saving:
            self._saving = saving
            self._document.set_text("saving-sentence", saving.sentence)
            self._document.set_text("saving-advice", saving.advice)
            self._document.find("field", "lamp").className = f"lamp {saving.level}"
        waits = status.leader is None and status.problem is None and not status.removed
        notice = stopped_notice(status) or outdated_notice(status) or mismatch_notice(status)
        self._document.show_text("problem", notice)
        self._document.show_text("connection-problem", connection_problem if waits else "")
        self._document.show_part("why", shown=connection_problem != OFFLINE)
        self._panel.draw(status)
        internals = self._member.internals
        rows = status_rows(
            status,
            durability=Durability(internals.durability),
            storage=(internals.storage_used, internals.storage_quota),
            introducer=introducer,
            introducers=self._transport.introducers,
        )
        rows += self._panel.rows()
        self._draw_facts("storage", [row for row in rows if row.name in _STORAGE])
        self._draw_facts("facts", [row for row in rows if row.name not in _STORAGE])
        self._document.set_text("members", members_text(status))

    def _describe_saving(self, status: Status) -> Saving:
        return describe_saving(
            status,
            is_borrowed=self._member.borrowed is not None,
            is_refused=self.keeping is not None and bool(self.keeping.notice(status)),
            is_slow=self._waiting.is_slow,
            is_closed=bool(self._new_link.notice(status)),
        )

    def _draw_facts(self, field: str, rows: Sequence[Row]) -> None:
        make = self._document.make

        def elements() -> list[JsElement]:
            pairs = [
                (make("dt", "", row.label), make("dd", "", data_testid=row.name)) for row in rows
            ]
            return [element for pair in pairs for element in pair]

        self._document.fill(field, [row.name for row in rows], elements)
        for row in rows:
            self._document.set_text(row.name, row.value)


class WaitingChanges:
    """Notices that a change waits for `SLOW_AFTER`. It costs nothing for each change.

    :param changes: returns the changes of this window, the newest last
    :param on_change: called when `is_slow` has changed
    """

    def __init__(
        self,
        changes: Callable[[], Sequence[Change]],
        on_change: Callable[[], None],
        loop: asyncio.AbstractEventLoop,
    ) -> None:
        self._changes = changes
        self._on_change = on_change
        self._loop = loop
        self._watched: Change | None = None
        self.is_slow = False

    def watch(self) -> None:
        """Look at the newest change again later, and so on until none waits."""
        if self._watched is None:
            self._check()

    def _check(self) -> None:
        waiting = [change for change in self._changes() if change.error is None]
        is_slow = any(change is self._watched for change in waiting)
        self._watched = waiting[-1] if waiting else None
        if waiting:
            self._loop.call_later(SLOW_AFTER, self._check)
        if is_slow != self.is_slow:
            self.is_slow = is_slow
            self._on_change()


class DrawScheduler:
    """Calls `draw` in a turn of the event loop of its own.

    It requests no animation frame: the browser would render a frame even if nothing changed.

    :param draw: draws whatever changed
    :param is_hidden: whether the window is hidden now
    """

    def __init__(
        self,
        draw: Callable[[], None],
        is_hidden: Callable[[], bool],
        loop: asyncio.AbstractEventLoop,
    ) -> None:
        self._draw = draw
        self._is_hidden = is_hidden
        self._loop = loop
        self._requested = False
        self._drawn_at = loop.time() - MIN_INTERVAL

    def request(self) -> None:
        """Draw soon. In a hidden window nothing is drawn before `flush`."""
        if not self._requested:
            self._requested = True
            rest = self._drawn_at + MIN_INTERVAL - self._loop.time()
            self._loop.call_later(max(0.0, rest), self._on_time)

    def flush(self) -> None:
        """Draw now if drawing was requested. Call it now and then, also in a hidden window."""
        if self._requested:
            self._draw_now()

    def _on_time(self) -> None:
        if self._requested and not self._is_hidden():
            self._draw_now()

    def _draw_now(self) -> None:
        self._requested = False
        self._drawn_at = self._loop.time()
        self._draw()
