"""Shows a running member: the app as soon as this device has its data, and the bar below it."""

from __future__ import annotations

import asyncio
import time
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any

from wraft.core import Diverged, Removed, StorageFull
from wraft.core.errors import MissingRelease
from wraft.web import html as h
from wraft.web.administration.panel import status_rows
from wraft.web.notices.connection import VersionNotices, no_webrtc_notice
from wraft.web.notices.errors import outdated_notice
from wraft.web.notices.saving import (
    CHANGING_KIND,
    CatchUpNotices,
    Saving,
    describe_saving,
    has_data,
    mismatch_notice,
    stopped_notice,
)
from wraft.web.page.messages import Question, banner, button, error_text, line
from wraft.web.shell.opening_screen import (
    STUCK_AFTER,
    BorrowedState,
    Opening,
    Stopwatch,
    describe_opening,
)
from wraft.web.storage.cluster_store import MAX_TITLE
from wraft.web.storage.data_file import encode_file

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.core.state_machine.timeline import Contents
    from wraft.transport.keeper import KeeperTransport
    from wraft.transport.webrtc.browser.transport import BrowserTransport
    from wraft.web.administration.new_link import NewLink
    from wraft.web.administration.panel import AdministrationPanel
    from wraft.web.app import Page
    from wraft.web.document import Document
    from wraft.web.notices.connection import ConnectionFailures
    from wraft.web.shell.invitation import Invitation
    from wraft.web.shell.keeping import Keeping
    from wraft.web.shell.old_versions import OldVersions
    from wraft.web.shell.window_member import WindowMember
    from wraft.web.storage.cluster_store import ClusterStore


@dataclass(kw_only=True, eq=False)
class MemberDisplay:
    """All that exists between `open` and `close`, while the node runs."""

    document: Document
    page: Page
    store: ClusterStore
    node: Node[Any]
    room: WindowMember
    transport: BrowserTransport
    keepers: KeeperTransport | None  # None if the site has none
    connection: ConnectionFailures
    panel: AdministrationPanel
    invitation: Invitation
    new_link: NewLink
    keeping: Keeping | None  # None for a devices-only cluster
    old_versions: OldVersions | None  # None with `join`, whose page cannot open a restored one

    def __post_init__(self) -> None:
        self._versions = VersionNotices()
        self._catching_up = CatchUpNotices()
        self._searching = Stopwatch()
        self._borrowed: BorrowedState | None = None
        """Exists until this device has data of its own."""
        self._saving: Saving | None = None
        """What the bar says."""
        self._saved_title = ""
        self._has_met_others = False

    def open(self, *, is_new: bool) -> None:
        """Show the member.

        :param is_new: this device has just made the data, so nobody else has it
        """
        document, node = self.document, self.node
        # Its own copy is shown immediately, whoever else is here.
        if not (is_new or node.status().last_log_index):
            self._borrowed = BorrowedState(document, node.admin, self.page.make_state, self._borrow)
            self._stop_checking = node.observe_state(self._check_newcomer_soon)
        self._poll_versions(node.status())  # before the changes of others arrive
        node.observe_status(self._on_status)
        node.observe_state(document.refresh_app)
        self.new_link.on_status(node.status())
        self.room.presence.update()
        self._choose_screen()
        self.new_link.announce(self.invitation.open)
        document.show("bar", self._view)
        if document.app is None:
            document.show("opening", lambda: self._opening().view(document.settings.noun))
            document.show_screen("opening")

    def close(self) -> None:
        """Stop drawing, because the member is stopping."""
        self._keep_title()
        self._borrowed = None
        self.new_link.close()
        self.room.pending.close()
        self.document.freeze()

    # --- changes --------------------------------------------------------------------------------

    def _check_newcomer_soon(self) -> None:
        if self._borrowed is not None:
            # Deferred, because this may mount the app while the node is in the middle of a step.
            asyncio.get_running_loop().call_soon(self._check_newcomer)

    def _on_status(self, status: Status) -> None:
        messages, notices = self.document.messages, self._catching_up.update(status)
        for text in notices.over:
            messages.dismiss(text)
        for text in notices.new:
            messages.show(text, "note")
        for text in notices.brief:
            messages.show_briefly(text)
        for text in self._versions.update(status.incompatible):
            messages.show(text)
        self._has_met_others |= bool(status.connected)
        if status.closed and not self.new_link.is_changing_kind:
            self.invitation.close()
        self.new_link.on_status(status)
        self.room.presence.update()
        self.document.redraw()
        self.document.refresh_app()
        self._check_newcomer_soon()

    def _borrow(self, contents: Contents) -> None:
        if self._borrowed is not None:
            self.room.borrowed = contents
            self.new_link.note_predecessors(contents.metadata)
            self._choose_screen()

    def _check_newcomer(self) -> None:
        if self._borrowed is not None and has_data(self.node.status()):
            self._borrowed = self.room.borrowed = None
            self._stop_checking()
            self._choose_screen()

    def _choose_screen(self) -> None:
        """Show the app once there is data to show."""
        document = self.document
        if document.app is None and (self._borrowed is None or self.room.borrowed is not None):
            known = self.store.find_bookmark()  # It keeps the title that it had before.
            self._save_bookmark(document.settings.title if known is None else known.title)
            document.show_app(self.page, self.room)
        document.redraw()
        document.refresh_app()

    def poll(self) -> None:
        """Poll for changes that raise no event. Call this periodically, even while hidden."""
        document, status = self.document, self.node.status()
        self._check_newcomer()
        self.new_link.poll()
        self.room.presence.update()
        self._keep_title()
        if self.keeping is not None:  # The user may be in another app, sending the link.
            self.keeping.poll(status)
        self._poll_versions(status)
        if self._outdated_notice(status):
            document.request_update(lacks_release=self._lacks_release(status))
        if self._borrowed is not None:
            self._borrowed.poll(status)
            document.redraw()
        if not document.is_hidden():
            self.room.pending.watch()  # for changes from before a reload
            is_cut_off = self.keeping is not None and self.keeping.is_out_of_reach(status)
            self.panel.poll(status, would_fork=is_cut_off or bool(self.new_link.notice(status)))
            if self._describe_saving(status) != self._saving:
                document.redraw()

    def _poll_versions(self, status: Status) -> None:
        if self.old_versions is not None:
            self.old_versions.poll(self.node.contents, status)

    def _keep_title(self) -> None:
        """Save the title of the page, if the app has changed it."""
        title = self.document.title[:MAX_TITLE]
        if self.document.app is not None and title != self._saved_title:
            self._save_bookmark(title)

    def _save_bookmark(self, title: str) -> None:
        self._saved_title = title
        try:
            self.store.save_bookmark(time.time(), title)
        except StorageFull:
            if self.store.find_bookmark() is None:  # Otherwise only its title or time is old.
                self.document.messages.show(
                    f"This browser cannot remember this {self.document.settings.noun}. Keep the "
                    "link: only it leads back here.",
                    "note",
                )

    def _ask_to_accept_replay(self) -> None:
        lines = ("Items may be missing or different, and deleted ones may be back. This is final.",)
        question = Question("Keep the data as you see it now?", lines, "Keep it", "Wait")
        accept = partial(self.node.admin.take_snapshot, accept_replay=True)
        self.document.dialog.ask(question, accept)

    def _ask_to_save_file(self) -> None:
        """Warn first if the state may be wrong, because people rely on a file as their backup."""
        status = self.node.status()
        is_corrupt = status.node_id in status.comparison.corrupt_members
        is_behind = self.document.app is None or self._outdated_notice(status)
        if status.state_error or is_corrupt or is_behind:
            lines = (
                f"This page cannot read the whole {self.document.settings.noun} correctly.",
                "Items in the file may be missing or wrong. Keep your earlier files.",
            )
            question = Question("Save an incomplete file?", lines, "Save it anyway", "Cancel")
            self.document.dialog.ask(question, self._save_file)
        else:
            self._save_file()

    def _save_file(self) -> None:
        """Save all that this device has, including pending changes, as the storage may be full."""
        try:
            text = encode_file(self.store.app, self.room.salvage(), self.store.kind)
        except Exception as error:  # noqa: BLE001  (the app's code)
            self.document.messages.show(f"The file could not be made: {error_text(error)}.")
        else:
            self.document.download(text)

    # --- texts ----------------------------------------------------------------------------------

    def status_messages(self) -> tuple[str, str]:
        """Return the saving status, and the most serious error or "", for a page to show."""
        if self.document.app is None:
            return "", self._opening().message
        status, noun = self.node.status(), self.document.settings.noun
        saving = self._describe_saving(status)
        whole = f"{saving.message} {saving.advice}".strip()
        error = (
            self.new_link.notice(status)
            or (whole if status.stopped_by(Removed) or status.stopped_by(Diverged) else "")
            or stopped_notice(status)
            or self._outdated_notice(status)
            or self._keeper_notice(status)
            or (f"There are two versions of this {noun}." if status.other_clusters else "")
            or ("" if status.keepers else self._connection_error())
        )
        return whole, error

    def _introducer_state(self) -> str:
        """Without WebRTC, devices meet at the keepers instead."""
        if self.document.has_webrtc() or self.keepers is None:
            return str(self.transport.introducer_state)
        if any(one.connected for one in self.keepers.keepers):
            return "joined"
        return "lost" if any(one.error for one in self.keepers.keepers) else "connecting"

    def _connection_error(self) -> str:
        document, status = self.document, self.node.status()
        if not document.has_webrtc() and self.keepers is None:
            is_sender = status.leader == status.node_id
            return no_webrtc_notice(document.settings.noun, is_sender=is_sender)
        self.connection.on_connected(status.connected)
        introducer, offline = self._introducer_state(), document.is_offline()
        return self.connection.describe(introducer, self.transport.error, offline=offline)

    def _outdated_notice(self, status: Status) -> str:
        error = self._borrowed and self._borrowed.error
        if status.removed_by_recovery or (status.state_error is None and error is None):
            return ""
        if status.comparison.replay_differs:
            return mismatch_notice(status)
        return outdated_notice(
            self.document.update,
            lacks_release=self._lacks_release(status),
            is_stuck=bool(status.stuck_entry),
        )

    def _lacks_release(self, status: Status) -> bool:
        error = self._borrowed and self._borrowed.error
        return bool(status.missing_release) or isinstance(error, MissingRelease)

    def _keeper_notice(self, status: Status) -> str:
        return "" if self.keeping is None else self.keeping.notice(status)

    def _describe_saving(self, status: Status) -> Saving:
        if self.new_link.is_changing_kind:
            return CHANGING_KIND
        return describe_saving(
            status,
            is_borrowed=self.room.borrowed is not None,
            is_refused=bool(self._keeper_notice(status)),
            is_slow=self.room.pending.is_slow,
            is_closed=bool(self.new_link.notice(status)),
        )

    def _opening(self) -> Opening:
        status, introducer = self.node.status(), self._introducer_state()
        if notice := self.new_link.notice(status) or self._outdated_notice(status):
            return Opening(notice, may_last=True)
        error = self._connection_error()
        if self.keeping is not None:
            error = error or self.keeping.opening_error()
        # While this device cannot look for others, nobody knows whether one has the data.
        searched = self._searching.seconds(holds=introducer == "joined" and not error)
        return describe_opening(
            status,
            noun=self.document.settings.noun,
            introducer=introducer,
            peers=[str(peer.state) for peer in self.transport.stats().values()],
            error=error,
            is_stuck=searched >= STUCK_AFTER,
            is_kept=self.keeping is not None,
        )

    # --- views ----------------------------------------------------------------------------------

    def _view(self) -> h.Child:
        """Return the bar at the lower edge, and the dialogs that it opens."""
        status, error = self.node.status(), self._connection_error()
        # Without the app there is nothing to say about its data, unless this device has stopped.
        if self.document.app is None and status.error is None:
            return None
        facts = status_rows(status, self.room.internals, self.transport)
        bar = h.section(
            self._banners(status, error),
            self.panel.view(status, self._menu(), facts),
            self._line(status),
            class_="bar",
            aria_label="Status",
            data_part="bar",
        )
        invitation = self.invitation.view(status, error, is_owner=self.room.is_owner)
        return bar, invitation, self.new_link.dialog(), self.room.presence.dialog()

    def _menu(self) -> h.Child:
        """Return the entries of the menu."""
        return (
            h.a(f"Your {self.document.settings.noun}s", href="#overview", data_testid="overview"),
            button("Your name and colour…", "edit-person", self.room.presence.edit),
            button("Save as a file", "save-file", self._ask_to_save_file),
            self.old_versions is not None
            and button("Earlier versions…", "earlier-versions", self.old_versions.open_dialog),
        )

    def _banners(self, status: Status, error: str) -> h.Child:
        notice = stopped_notice(status) or self._outdated_notice(status) or mismatch_notice(status)
        waits = status.leader is None and status.error is None
        why = h.a("Why?", href="../check/", target="_blank", data_testid="why")
        connection = h.div(
            h.span(error if waits else "", role="status", data_testid="connection-error"),
            not self.document.is_offline() and (" ", why),
            class_="banner",
            hidden=not (waits and error),
        )
        is_alone = self.keeping is None and not status.connected and self.panel.majority.offers
        advice = f"This {self.document.settings.noun} is paused until the others open it again."
        if not self._has_met_others:  # Nobody may be left to say that the link was replaced.
            advice += " If they have it open, ask whether they have a newer link."
        paused = h.p(h.span(advice, class_="quiet"), class_="banner calm", data_testid="paused")
        accept = button("Keep it as it is…", "accept-replay", self._ask_to_accept_replay)
        can_accept = status.comparison.replay_differs and status.error is None
        return (
            line("problem", notice, "banner halted", "alert"),
            can_accept and banner("replay", "If the data looks right:", accept),
            connection,
            is_alone and not error and self.new_link.can_make(status) and paused,
            self.panel.banners(status),
            self.new_link.banners(status, has_app=self.document.app is not None),
            self.keeping is not None and self._keeper_banner(status, self.keeping),
        )

    def _keeper_banner(self, status: Status, keeping: Keeping) -> h.Child:
        if not (notice := keeping.notice(status)):
            return None
        text = h.span(notice, role="status", data_testid="keeper-error")
        restore = button("Restore it…", "copy-gone", self.panel.ask_to_force, "plain primary")
        return banner(
            "keeper", text, keeping.is_gone(status) and self.panel.majority.offers and restore
        )

    def _line(self, status: Status) -> h.Element:
        level, message, advice = self._saving = self._describe_saving(status)
        text = h.span(
            h.span(message, data_testid="saving-message"),
            " ",
            h.span(advice, class_="advice", data_testid="saving-advice"),
            role="status",
            data_testid="saving",
        )
        invite = button("Invite", "invite", self.invitation.open, "plain primary")
        return h.div(
            self.panel.toggle(),
            h.p(h.span(class_=f"lamp {level}", aria_hidden=True), text, class_="saving"),
            self.room.presence.view(),
            not self.new_link.notice(status) and invite,
            class_="line",
        )
