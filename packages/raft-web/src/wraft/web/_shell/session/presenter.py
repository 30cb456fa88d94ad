"""A running member: collects the facts for `screen`, and carries out what the user chooses."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from wraft.core import RaftError, is_keeper
from wraft.core.errors import MissingRelease, StorageFull, StorageInUse
from wraft.core.recovery import force_new_cluster
from wraft.storage.localstorage import free_units
from wraft.transport.common import Durability, Kind
from wraft.web import html as h
from wraft.web._i18n import _
from wraft.web._shell.model.borrowed_state import BorrowedState, Stopwatch
from wraft.web._shell.model.deletions import Deletions
from wraft.web._shell.model.handover import KeeperHandover
from wraft.web._shell.model.link_rotation import LinkRotation, has_newer_link
from wraft.web._shell.session.refusals import Refusals
from wraft.web._shell.storage.catalogue import announce_origin
from wraft.web._shell.storage.cluster_store import MAX_TITLE, Evict, has_data
from wraft.web._shell.ui import connection
from wraft.web._shell.ui.bar import Actions, banners_view, bar_view, opening_view
from wraft.web._shell.ui.expiry_notice import ExpiryNotice
from wraft.web._shell.ui.facts import Facts
from wraft.web._shell.ui.invite import Invitation
from wraft.web._shell.ui.menu import AfterStop, Menu, status_rows
from wraft.web._shell.ui.messages import Question, button
from wraft.web._shell.ui.new_link import NewLinkDialog
from wraft.web._shell.ui.overview import origin_text
from wraft.web._shell.ui.screen import Screen, decide, recovery_notes

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.core.host import Contents
    from wraft.transport.keeper import Platform
    from wraft.web._shell.model.earlier_versions import EarlierVersions
    from wraft.web._shell.session.network import Network
    from wraft.web._shell.session.room import MemberRoom
    from wraft.web._shell.ui.document import Document
    from wraft.web._shell.ui.version_dialogs import VersionDialogs
    from wraft.web.app import Page


class Presenter:
    """All that exists between `open` and `close`, while the node runs.

    :param restart: stops the member, awaits its argument, and starts the member again
    """

    def __init__(
        self,
        document: Document,
        page: Page,
        node: Node[Any],
        room: MemberRoom,
        network: Network,
        *,
        earlier_versions: EarlierVersions,
        version_dialogs: VersionDialogs,
        evict: Evict,
        restart: Callable[[Callable[[], Awaitable[None]]], None],
        platform: Platform | None,
    ) -> None:
        self.document = document
        self.page = page
        self.node = node
        self.room = room
        self.network = network
        self.earlier_versions = earlier_versions
        self.store = store = earlier_versions.store
        self._version_dialogs = version_dialogs
        self._evict = evict
        self._restart = lambda *decision: restart(partial(self._finish, *decision))
        self.handover: KeeperHandover | None = None
        if network.keepers is not None and store.kind is Kind.KEPT:
            question = connection.other_copy_question(document.settings.noun)
            ask = partial(document.dialog.ask, question)
            self.handover = KeeperHandover(document, node, network.keepers, page.make_state(), ask)
        self.rotation = LinkRotation(
            document,
            node,
            room.presence.identity,
            earlier_versions,
            keepers=network.keepers,
            keepers_of=network.keepers_of,
            tab_area=document.window.sessionStorage,
            restart=restart,
        )
        recover = partial(self._restart, AfterStop.FORCE_NEW_CLUSTER)
        self.new_link = NewLinkDialog(node, self.rotation, store.kind, recover)
        self.invitation = Invitation(
            document, store.key, self.handover, self.rotation, self.new_link, platform=platform
        )
        self.menu = Menu(
            document,
            node,
            restart=self._restart,
            local_space=self._local_space,
            with_names=room.presence.names.put_into,
            keep_copy=lambda: earlier_versions.keep(room.salvage, "replaced"),
            can_reload=self._can_reload,
            on_removed=partial(self.rotation.note, offers=True),
        )
        room.invite = self._invite
        room.open_menu = self.menu.open
        self._opens_links = bool(document.settings.entry) and not document.settings.is_demo
        """False with `join` and in the demo, whose pages open no restored version or owner link."""
        self._expiry = ExpiryNotice(document, store, room.ownership, opens_links=self._opens_links)
        self._deletions = Deletions(lambda: node.host.contents, earlier_versions.daily.keep)
        self._refusals = Refusals(document, room)
        self._last_status: Status | None = None
        self._searching = Stopwatch()
        self._borrowed: BorrowedState | None = None
        """Exists until this device has data of its own."""
        self._drawn: Screen | None = None
        self._saved_title = ""
        self._has_met_others = False
        self._has_dismissed_mismatch = False

    def open(self, *, is_new: bool) -> None:
        """Show the member.

        :param is_new: this device has just made the data, so nobody else has it
        """
        document = self.document
        node = self.node
        # With `join`, the app may show the link itself.
        self.rotation.is_address_private = is_new and bool(document.settings.entry)
        self.room.continue_changes()
        self.earlier_versions.watch(node, partial(self._restart, AfterStop.REJOIN))
        self._version_dialogs.attach(
            self.room, self.room.presence.identity, on_add=self.rotation.succeed
        )
        # Its own copy is shown immediately, whoever else is here.
        if not (is_new or node.status().log.last_index):
            self._borrowed = BorrowedState(document, node.admin, self.page.make_state, self._borrow)
            self._stop_checking = node.observe_state(self._check_newcomer_soon)
        self._poll_versions(node.status())  # before the changes of others arrive
        node.observe_status(self._on_status)
        node.observe_state(document.refresh_app)
        self.rotation.on_status(node.status())
        self.room.people_bar.update()
        self._choose_screen()
        self.rotation.poll()
        if self.rotation.notes.is_new and not self.rotation.replacement(node.status()):
            self.invitation.open()
            if self.rotation.notes.is_first:  # There is nothing to warn of, now or next time.
                self.rotation.note(is_new=False)
        if origin := announce_origin(self.store):
            # Translators: {origin} is a line such as "Opened from the file “list.json”".
            text = _("{origin}. This copy has its own link.", origin=origin_text(document, origin))
            document.messages.show_briefly(text)
        document.show("bar", self._view)
        if document.app is None:
            noun = document.settings.noun
            follow = self.rotation.open
            document.show("opening", lambda: opening_view(self.screen().opening, noun, follow))
            document.show_screen("opening")

    def close(self) -> None:
        """Stop drawing, because the member is stopping."""
        self.on_leave()
        self._keep_title()
        self._borrowed = None
        self.rotation.close()
        self.room.pending.close()
        self.document.freeze()

    def on_leave(self) -> None:
        """The user has left the page, perhaps to send its address. It may never be polled again."""
        self.rotation.is_address_private = False
        self._keep_title()
        if self._opens_links and self.node.host.is_confirmed:
            status = self.node.status()
            self._deletions.check(status)
            # These may be applied at the next start, before the first sample.
            if self.room.changes or status.applied_index < status.log.last_index:
                self._deletions.foresee(self.room.salvage)

    # --- changes --------------------------------------------------------------------------------

    def _check_newcomer_soon(self) -> None:
        if self._borrowed is not None:
            # Deferred, because this may mount the app while the node is in the middle of a step.
            asyncio.get_running_loop().call_soon(self._check_newcomer)

    def _on_status(self, status: Status) -> None:
        before, self._last_status = self._last_status, status
        for text in recovery_notes(before, status):
            self.document.messages.show_briefly(text)
        for text in connection.incompatible_notices(before, status):
            self.document.messages.show(text)
        self._has_met_others |= bool(status.connected)
        self.rotation.on_status(status)
        if status.closed and not self.rotation.is_changing_kind:
            self.invitation.close()
        self.room.people_bar.update()
        self.document.redraw()
        self.document.refresh_app()
        self._check_newcomer_soon()

    def _borrow(self, contents: Contents) -> None:
        if self._borrowed is not None:
            self.room.borrow(contents)
            self.rotation.note_predecessors(contents.metadata)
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
        document = self.document
        status = self.node.status()
        self._check_newcomer()
        self.rotation.poll()
        self.room.people_bar.update()
        self._keep_title()
        if self.handover is not None:  # The user may be in another app, sending the link.
            self.handover.poll(status)
        self._poll_versions(status)
        if self._borrowed is not None:
            self._borrowed.poll(status)
        if not document.is_hidden():
            self.room.pending.watch()  # for changes from before a reload
            is_cut_off = self.handover is not None and self.handover.is_out_of_reach(status)
            would_fork = is_cut_off or bool(self.rotation.replacement(status))
            # The others are one click away in the demo, and return when an isolation ends.
            is_temporary = document.settings.is_demo or self.room.internals.isolated_for > 0
            self.menu.poll(status, would_fork=would_fork or is_temporary)
        facts = self._facts()
        if self.handover is not None and facts.has_pending and not document.is_hidden():
            self.handover.placement.poll(status)
        if facts.introducer == "lost":
            document.check_login()
        if facts.old_link_lacks_release or status.state.newer_commands:
            document.request_update(lacks_release=True)
        elif facts.is_outdated:
            document.request_update(lacks_release=facts.lacks_release)
        if self._decide(facts) != self._drawn or self.invitation.is_open:
            document.redraw()

    def _poll_versions(self, status: Status) -> None:
        if self._opens_links and self.node.host.is_confirmed:
            self.earlier_versions.poll(lambda: self.node.host.contents, status)
            self._deletions.poll(status)

    def _keep_title(self) -> None:
        """Save the title of the page, if the app has changed it."""
        title = self.document.title[:MAX_TITLE]
        if self.document.app is not None and title != self._saved_title:
            self._save_bookmark(title)

    def _save_bookmark(self, title: str) -> None:
        self._saved_title = title
        try:
            self.store.save_bookmark(title=title)
        except StorageFull:
            if self.store.find_bookmark() is None:  # Otherwise only its title is old.
                self.document.messages.show(
                    _(
                        "This browser cannot remember this {noun}. Keep the link: only it "
                        "leads back here.",
                        noun=self.document.settings.noun,
                    ),
                    "note",
                )

    # --- from facts to the view -----------------------------------------------------------------

    def screen(self) -> Screen:
        """Return what the page says now."""
        return self._decide(self._facts())

    def _decide(self, facts: Facts) -> Screen:
        """A claim may stay during a quick change, but none appears while a change is pending."""
        screen = decide(facts)
        if facts.has_pending and screen.saving != self.room.saving:
            self.room.pending.report_now()
            screen = decide(facts._replace(is_slow=True))
        screen = screen._replace(banners=self._expiry.add_to(screen.banners, facts))
        if screen.saving != self.room.saving:
            self.room.saving = screen.saving
            self.room.refresh()
        return screen

    def _facts(self) -> Facts:
        document = self.document
        room = self.room
        link = self.rotation
        handover = self.handover
        status = self.node.status()
        has_app = document.app is not None
        introducer = self.network.introducer_state()
        error = self.network.error(status)
        noun = document.settings.noun
        if handover is not None and not has_app and handover.is_unreachable:
            error = error or connection.unreachable_keeper_notice(handover, noun)
        unreadable = self._borrowed and self._borrowed.error
        has_waited = self.menu.majority.offers
        is_gone = handover is not None and handover.is_gone(status, has_waited=has_waited)
        notice = handover and connection.keeper_notice(handover, status, noun, is_gone=is_gone)
        peers = {} if has_app else self.network.direct.stats()
        versions = self.earlier_versions.set_aside() if link.left_behind else []
        replacement = link.replacement(status)
        # With `join` there is no overview in which to find a newer link.
        seeks_link = bool(document.settings.entry) and (replacement == "closed" or has_waited)
        # A broken view may have lost its button for the menu, which can still save the data.
        needs_bar = bool(document.settings.entry) and document.has_app_failed
        return Facts(
            status,
            noun,
            has_app=has_app,
            has_bar=self.page.options.bar or needs_bar,
            is_borrowed=room.borrowed is not None,
            has_pending=any(change.error is None for change in room.changes),
            is_slow=room.pending.is_slow,
            refusals=self._refusals.errors,
            is_outdated=bool(status.state.error or unreadable),
            lacks_release=bool(status.state.missing_release)
            or isinstance(unreadable, MissingRelease),
            update=document.update,
            has_dismissed_mismatch=self._has_dismissed_mismatch,
            introducer=introducer,
            peers=[str(peer.state) for peer in peers.values()],
            searched=self._searching.seconds(holds=introducer == "joined" and not error),
            connection_error=error,
            has_silent_peer=self.network.has_silent_peer(),
            is_offline=document.is_offline(),
            has_met_others=self._has_met_others,
            may_recover=self.menu.majority.offers,
            should_recover=self.menu.majority.asks,
            has_keepers=self.network.keepers is not None and not document.settings.is_demo,
            is_owner=room.ownership.is_owner,
            should_keep_owner_link=self._opens_links
            and room.app_uses_owners
            and room.ownership.should_keep_link,
            has_wrong_owner_link=room.ownership.has_wrong_link,
            is_demoted=self._opens_links
            and link.was_owner
            and not (room.ownership.is_owner or link.notes.knows_demotion),
            is_kept=handover is not None,
            keeper_error=notice or "",
            is_gone=is_gone,
            has_newer_copy=handover is not None and handover.has_newer_copy,
            replacement=replacement,
            has_newer_link=seeks_link and has_newer_link(self.store),
            old_link_lacks_release=link.lacks_release,
            replaced_by=room.presence.names.get(link.initiator or ""),
            is_changing_kind=link.is_changing_kind,
            has_left_behind=bool(link.left_behind),
            has_old_version=any(version.source == "journal" for version in versions),
            offers_new_link=link.notes.offers,
            link_error=link.error,
            awaits_keepers=link.awaits_keepers,
            estimate=document.storage_manager.estimate,
            local_space=self.menu.local_space,
        )

    def _can_reload(self) -> bool:
        is_stored = all(version.item for version in self.earlier_versions.set_aside())
        return is_stored and not self.document.has_fragile_changes

    def _local_space(self) -> int | None:
        store = self.store
        if store.durability is Durability.DISK:
            return None
        return free_units(store.area, store.app, store.name, self.room.internals.storage_used)

    def _view(self) -> h.Child:
        """Return the banners, the bar, and the dialogs that they open."""
        facts = self._facts()
        people = self.room.people_bar
        screen = self._drawn = self._decide(facts)
        # Without the app there is nothing to say about its data, unless this device has stopped.
        if screen.opening and facts.status.error is None:
            return None
        banners = banners_view(_("Notices"), screen.banners, self._actions())
        if self.document.settings.is_demo:
            return banners, bar_view(screen.saving, None)
        versions = button(
            _("Earlier versions…"), "earlier-versions", self._version_dialogs.open_dialog
        )
        entries = (
            h.a(_("Your {nouns}", noun=facts.noun), href="#overview", data_testid="overview"),
            button(_("Your name and colour…"), "edit-person", people.edit),
            self._opens_links and button(_("Owner link…"), "for-owners", self._show_owner_link),
            button(_("Save as a file"), "save-file", self._save_file),
            self._opens_links and versions,
        )
        rows = status_rows(facts.status, self.room.internals, self.network.direct)
        panel = self.menu.view(facts.status, entries, rows)
        if facts.has_bar:
            menu = self.menu.toggle(), panel
            invite = button(_("Invite"), "invite", self.invitation.open, "plain primary")
            controls = bar_view(
                screen.saving, menu, people.view(), not facts.replacement and invite
            )
        else:
            controls = self.menu.dialog(panel)
        return (
            people.requests.view(),
            banners,
            controls,
            self.invitation.view(facts),
            self.invitation.windows_view(),
            self.new_link.view(),
            self.invitation.owner_link_view(self.room.ownership.secret),
            people.dialog(),
        )

    # --- actions --------------------------------------------------------------------------------

    def _actions(self) -> Actions:
        return {
            **self.menu.actions,
            "accept-replay": self._ask_to_accept_replay,
            "set-time-back": self._ask_to_set_time_back,
            "save-misread": self._save_file,
            "dismiss-mismatch": self._dismiss_mismatch,
            "keep-owner-link": self._show_owner_link,
            "dismiss-owner-notice": self.room.ownership.dismiss_notice,
            "dismiss-demotion": partial(self.rotation.note, knows_demotion=True),
            "show-refused": self._refusals.show_next,
            "dismiss-expiry": self._expiry.dismiss,
            "save-expiring": self._save_file,
            "save-borrowed": self._save_file,
            "open-new-link": self.rotation.open,
            "add-left-behind": self._add_left_behind,
            "offered-new-link": self.new_link.open,
            "kept-link": partial(self.new_link.open, Kind.KEPT),
            "decline-link": partial(self.rotation.note, offers=False),
        }

    def _invite(self) -> None:
        if self.rotation.replacement(self.node.status()):
            self.document.messages.show_briefly(_("To invite somebody, open the new link first."))
        else:
            self.invitation.open()
            self.document.redraw()

    async def _add_left_behind(self) -> None:
        try:
            await self.rotation.adopt_left_behind(self._evict)
        except StorageInUse:
            self.document.messages.show(_("Close the tab that shows the old link, then try again."))
            return
        self.poll()  # It retires the versions that have nothing to add, and updates the banner.
        if not self._facts().has_old_version:
            self.rotation.add_left_behind()

    def _show_owner_link(self) -> None:
        self.room.ownership.dismiss_notice()
        self.invitation.open_owner_link()

    def _dismiss_mismatch(self) -> None:
        self._has_dismissed_mismatch = True

    def _ask_to_accept_replay(self) -> None:
        lines = (
            _("Saved items may be missing or different, and deleted ones may be back."),
            _(
                "Everybody else gets this version too, even if theirs is right. You cannot "
                "undo this."
            ),
        )
        title = _("Keep the {noun} as you see it now?", noun=self.document.settings.noun)
        question = Question(
            title, lines, _("Keep it for everybody"), _("Wait"), is_destructive=True
        )
        accept = partial(self.node.admin.take_snapshot, accept_replay=True)
        self.document.dialog.ask(question, accept)

    def _ask_to_set_time_back(self) -> None:
        document = self.document
        now = document.time_text(self.node.host.wall_clock(), is_exact=True)
        lines = (
            _("It is now {time} on this device. Continue only if that is right.", time=now),
            _("Times that are already saved do not change. Deadlines that have passed may reopen."),
        )
        question = Question(_("Set the time back?"), lines, _("Set it back"), _("Cancel"))
        document.dialog.ask(question, lambda: document.spawn(self._set_time_back()))

    async def _set_time_back(self) -> None:
        try:
            await self.node.admin.set_time_back()
        except RaftError:
            if self.node.status().clock.log_ahead_by:
                self.document.messages.show(
                    _(
                        "The time was not set back. Open or reload this page on all devices, "
                        "check their clocks, and try again."
                    )
                )
        self.document.redraw()

    def _save_file(self) -> None:
        """Save all that this device has, including pending changes, as the storage may be full."""
        facts = self._facts()
        may_be_wrong = facts.is_outdated or not (facts.has_app and self.node.host.is_confirmed)
        self._version_dialogs.save_file(self.room.salvage, may_be_wrong=may_be_wrong)

    async def _finish(self, after_stop: AfterStop, new_link: Kind | None = None) -> None:
        """Carry out what the user decided, now that the member has stopped."""
        if after_stop is AfterStop.REJOIN:
            await self.store.clear_member()
            return
        member = self.node.node_id
        status = self.node.status()
        skip = (status.state.stuck_entry,) if status.state.stuck_entry else ()
        storage = self.store.open(member)
        forced = await force_new_cluster(storage, member, others_are_lost=True, skip=skip)
        if new_link is not None:
            self.rotation.note(next_kind=new_link)
        elif not (status.keepers or all(map(is_keeper, forced.gone))):  # a device was lost
            self.rotation.note(offers=True)
