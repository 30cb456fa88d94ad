"""The page of a view-only link: the app, live from the keepers. It runs no member."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final, cast

from wraft.core import RaftError, Refused, Role, Status, Viewer
from wraft.core.errors import MissingRelease, WrongApp
from wraft.core.host import Contents, Timeline
from wraft.core.status import LogStatus
from wraft.core.unstable import Level
from wraft.storage.localstorage import Area
from wraft.transport.keeper import SourceStatus, follow
from wraft.web import html as h
from wraft.web._i18n import N_, _
from wraft.web._shell.model.borrowed_state import Stopwatch
from wraft.web._shell.model.daily_versions import DailyVersions
from wraft.web._shell.model.identity import Directory
from wraft.web._shell.session.room import BaseRoom
from wraft.web._shell.storage.cluster_store import MAX_TITLE, ViewLink
from wraft.web._shell.storage.data_file import decode_file, encode_file
from wraft.web._shell.ui.bar import banners_view, opening_view
from wraft.web._shell.ui.errors import ErrorScreen, outdated_notice, refusal_text
from wraft.web._shell.ui.facts import Opening
from wraft.web._shell.ui.language_choice import language_choice
from wraft.web._shell.ui.messages import translation_or
from wraft.web._shell.ui.obstacles import viewer_misread_banner
from wraft.web._shell.ui.opening import STUCK_AFTER
from wraft.web._shell.ui.version_dialogs import doubtful_file_question
from wraft.web.app import Commands, Person, Saving

if TYPE_CHECKING:
    from wraft.transport.common import ViewKey
    from wraft.transport.keeper import Platform, Token
    from wraft.web._shell.ui.document import Document
    from wraft.web.app import FullRoom, Page

_log = logging.getLogger("wraft.web")

_SAVE_INTERVAL: Final = 5.0  # seconds

_NO_SERVER: Final = N_("The server does not answer, or cannot be used now.")


class ViewerSession:
    """Follows the keepers, and draws the app and its bar.

    :param area: returns the local storage, which keeps the last state for visits without a network
    """

    def __init__(
        self, document: Document, page: Page, key: ViewKey, route: str, area: Callable[[], Area]
    ) -> None:
        self.key = key
        self._document = document
        self._noun = document.settings.noun
        self._page = page
        self._viewer = Viewer(page.make_state())
        self._viewer.observe(self._on_change)
        self._status = SourceStatus()
        self._room = ViewerRoom(document, key, route, self._viewer)
        self._began = self._next_save = time.monotonic()
        self._saved_entry = (0, 0)  # its index and term
        self._doubt = Stopwatch()
        self._area = area
        self._link = ViewLink(str(key))
        with suppress(Exception):  # There may be no storage, no copy, or an unreadable one.
            versions = self._versions()
            versions.trim()
            text = versions.read(versions.items()[0])
            self._room.copy = decode_file(text, document.settings.name, page.make_state())

    def _versions(self) -> DailyVersions:
        return DailyVersions(self._area(), self._document.settings.name, lambda: [self._link.name])

    async def run(self, keepers: Sequence[str], platform: Platform, token: Token | None) -> None:
        """Show the data that the keepers at these URLs have, until the page is closed."""
        document = self._document
        if not keepers:
            why = _(
                "A view-only link needs a server to store the {noun}. This site has none.",
                noun=self._noun,
            )
            document.show_error(ErrorScreen(why, _("Ask its sender for an edit link.")))
            return
        document.show("opening", lambda: opening_view(Opening(self._describe()), self._noun))
        document.show_screen("opening")
        await follow(self._viewer, self.key, keepers, platform, report=self._on_status, token=token)

    def set_route(self, route: str) -> None:
        """The route in the URL has changed."""
        self._room.route = route
        self._document.refresh_app()

    def poll(self) -> None:
        """Poll for changes that raise no event. Call this periodically."""
        if (error := self._viewer.error) or self._may_be_wrong():
            self._document.request_update(lacks_release=isinstance(error, MissingRelease))
        if self._status.error:
            self._document.check_login()
        self._choose_screen()
        self._document.redraw()
        with suppress(Exception):  # The app's code may raise, and the browser may refuse.
            self._update_link()
            self._update_copy()

    def _update_link(self) -> None:
        document = self._document
        app = self._document.settings.name
        link = ViewLink(str(self.key), document.title[:MAX_TITLE])
        if self._status.is_replaced:
            link.forget(self._area(), app)
        elif document.app is not None and link != self._link:
            self._link = link
            link.save(self._area(), app)

    def _update_copy(self) -> None:
        viewer = self._viewer
        versions = self._versions()
        now = time.monotonic()
        is_due = (viewer.index, viewer.term) != self._saved_entry and now >= self._next_save
        if self._status.is_replaced:
            versions.remove(versions.items())
        elif is_due and self._status.has_data and not (viewer.error or viewer.replay_differs):
            self._saved_entry = (viewer.index, viewer.term)
            self._next_save = now + _SAVE_INTERVAL
            older = versions.items()
            versions.add(self._file())
            versions.remove(older)
            versions.trim()

    def _file(self) -> str:
        viewer = self._viewer
        contents = Contents(viewer.copy_state(), Timeline(), viewer.configuration.metadata_by_name)
        return encode_file(self._document.settings.name, contents)

    def _save_file(self) -> None:
        document = self._document
        question = doubtful_file_question(self._noun)
        document.dialog.ask(question, lambda: document.download(self._file()))

    def _may_be_wrong(self) -> bool:
        """Whether to warn of the replay. A leader usually ends a doubt within a round trip."""
        viewer = self._viewer
        is_lasting = self._doubt.seconds(holds=viewer.replay_differs) >= STUCK_AFTER
        return viewer.replay_differs and (is_lasting or viewer.error is not None)

    def _has_something_to_show(self) -> bool:
        status = self._status
        is_cut_off = bool(status.error) or time.monotonic() - self._began >= STUCK_AFTER
        return status.has_data or (is_cut_off and bool(self._room.copy) and not status.is_replaced)

    def _on_status(self, status: SourceStatus) -> None:
        if status.has_data:
            self._room.copy = None
        if status != self._status:
            self._status = status
            self._document.redraw()
        self._on_change()

    def _on_change(self) -> None:
        self._document.refresh_app()
        if self._document.screen == "opening" or self._viewer.error:
            asyncio.get_running_loop().call_soon(self._choose_screen)  # after the viewer's work

    def _choose_screen(self) -> None:
        document = self._document
        error = self._viewer.error
        if isinstance(error, MissingRelease):  # The state is intact, so the screen stays.
            document.redraw()
        elif error and self._viewer.is_stopped and document.screen != "error":
            document.freeze()
            document.show_error(self._explain(error))
        elif self._has_something_to_show() and document.screen == "opening":
            document.show_app(self._page, cast("FullRoom[Any]", self._room))
            document.show("bar", self._bar)

    def _bar(self) -> h.Child:
        status = self._status
        banners = [viewer_misread_banner()] if self._may_be_wrong() else []
        is_live = status.is_live and not (status.is_replaced or self._viewer.error or banners)
        state = h.span(self._describe(), class_="advice", data_testid="view-state")
        line = h.p(
            h.span(class_=("lamp", is_live and "safe"), aria_hidden=True),
            h.span(_("You can only look."), " ", state, role="status", data_testid="view-bar"),
            h.a(_("Your {nouns}", noun=self._noun), href="#overview", data_testid="overview"),
            class_="line viewing",
        )
        return (
            banners_view(_("Notices"), banners, {"save-misread": self._save_file}),
            h.section(line, language_choice(self._document), class_="bar", aria_label=_("Status")),
        )

    def _describe(self) -> str:
        status = self._status
        noun = self._noun
        is_shown = self._document.screen == "running"
        if status.is_replaced:
            return _(
                "This {noun} has a new link, and this one shows no more changes. Ask for it.",
                noun=noun,
            )
        if isinstance(self._viewer.error, MissingRelease):
            return outdated_notice(self._document.update, lacks_release=True)
        if is_shown and self._may_be_wrong():
            return _("What you see may be wrong.")
        if status.is_live:
            return _("Changes appear as they are made.")
        if status.has_no_copy:
            error = _(
                "A view-only link works only while the server stores the {noun}, and it does "
                "not. Ask the sender to open it again.",
                noun=noun,
            )
        elif self._document.is_offline():
            error = _("This device is offline.")
        else:
            error = status.error and translation_or(status.error, _NO_SERVER)
        if is_shown:
            warning = _("It may be out of date.")
            return f"{warning} {error}".strip()
        if status.has_no_copy:
            return error
        if error and time.monotonic() - self._began >= STUCK_AFTER:
            return error + " " + _("This page keeps trying.")
        return (
            _("Getting the {noun}…", noun=noun)
            if self._viewer.index
            else _("Looking for the {noun}…", noun=noun)
        )

    def _explain(self, error: RaftError) -> ErrorScreen:
        if isinstance(error, WrongApp):
            return ErrorScreen(
                _("This link belongs to another app."), _("Ask its sender for the whole link.")
            )
        _log.warning("The data cannot be shown: %s", error)
        return ErrorScreen(
            _("This version of the page cannot show the {noun} as it is now.", noun=self._noun),
            _(
                "Try again to get the newest version. If that does not help, tell the link's "
                "sender."
            ),
        )


class ViewerRoom(BaseRoom):
    """A `wraft.web.Room`, which documents the methods. It refuses all commands."""

    can_write = is_owner = False
    changes = people = ()
    copy: Contents | None = None
    """The state of the last visit, until a keeper has sent the current one."""

    def __init__(self, document: Document, key: ViewKey, route: str, viewer: Viewer[Any]) -> None:
        super().__init__(document, str(key), route, time.time)
        # Translators: The name of a person who has opened a view-only link.
        self.me = Person("viewer", _("Viewer"), "#6a7080", "")
        self.saving = Saving(Level.FRAGILE, _("You can only look."))
        self._viewer = viewer
        self._directory = Directory()
        noun = document.settings.noun
        self._refusal = _(
            "You can only look at this {noun}. To change it, ask for an edit link.", noun=noun
        )
        self.do: Any = Commands(type(viewer.state), self.propose)

    @property
    def state(self) -> Any:
        return (self.copy or self._viewer).state

    optimistic_state = state

    @property
    def status(self) -> Status:
        index, term = self._viewer.index, self._viewer.term
        return Status(
            node_id=self.me.id,
            role=Role.LEARNER,
            term=term,
            leader=None,
            voted_for=None,
            commit_index=index,
            applied_index=index,
            voters=(),
            learners=(),
            connected=(),
            fault_tolerance=0,
            error=None,
            log=LogStatus(last_index=index, last_term=term),
        )

    def propose(self, command: Any) -> asyncio.Future[Any]:
        self._show_note(self._refusal)
        return self.propose_quietly(command)

    def propose_quietly(self, _command: Any) -> asyncio.Future[Any]:
        future: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
        future.set_exception(Refused(self._refusal))
        future.exception()  # without this asyncio warns if the app never awaits it
        return future

    async def ask_name(self) -> bool:
        self._show_note(self._refusal)
        return False

    def invite(self) -> None:
        self._show_note(self._refusal)

    def open_menu(self) -> None:
        self._show_note(self._refusal)

    def show_refusal(self, message: str) -> None:
        self._show_note(refusal_text(message))

    def _show_note(self, message: str) -> None:
        self._document.messages.dismiss(message)
        self._document.messages.show(message, "note")

    def name_of(self, person: str, default: str = "") -> str:
        live = self._viewer.configuration.metadata_by_name
        self._directory.update(self.copy.metadata if self.copy else live)
        return self._directory.name_of(person, default)

    def observe_messages(self, _callback: object) -> Callable[[], None]:
        return lambda: None

    def send_message(self, data: bytes, to: str | None = None) -> None:
        """Do nothing, because viewers cannot send messages."""

    def set_activity(self, activity: str) -> None:
        """Do nothing, because viewers have no presence."""

    def discard(self, change: object) -> None:
        """There are no changes."""
