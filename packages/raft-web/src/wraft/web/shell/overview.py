"""The overview, `#overview`: everything that this browser stores, to open, add and delete."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from wraft.core import StorageError, StorageInUse
from wraft.storage.indexeddb import Browser
from wraft.storage.localstorage import Area, lock_member
from wraft.transport.common.cluster_key import (
    Durability,
    InvalidInvitationError,
    durability_of,
    new_key,
    parse_invitation,
)
from wraft.web.page.dialog import Question
from wraft.web.page.text import error_text, size_text
from wraft.web.presence.member_names import clear_names
from wraft.web.storage.replaced_data import delete_replaced_data
from wraft.web.storage.stored_sessions import StoredSession, clear_session, stored_sessions
from wraft.web.storage.waiting_changes import clear_waiting_changes

if TYPE_CHECKING:
    from wraft.web.dom import JsElement
    from wraft.web.shell.services import Services

_STORED: Final = {Durability.DISK: "", Durability.BROWSER: ", saved in the browser"}


class Overview:
    """The elements of the overview.

    :param enter: enters the session with this key; true if the user starts it
    :param date_text: formats seconds since 1970 as the user is used to
    """

    def __init__(
        self,
        services: Services,
        area: Area,
        browser: Browser,
        *,
        enter: Callable[[str, bool], None],
        date_text: Callable[[float], str],
    ) -> None:
        self._services = services
        self._document = services.document
        self._area = area
        self._browser = browser
        self._enter_session = enter
        self._entered = False
        self._date_text = date_text
        self._select(services.settings.durability)

    async def show(self) -> None:
        """Show the overview, unless the user enters a session while the stored ones are read."""
        stored = await self._sessions()
        if self._entered:
            return
        document = self._document
        for part in ("stored", "clear"):
            document.show_part(part, shown=bool(stored))
        document.fill("stored", stored, lambda: [self._row(session) for session in stored])
        document.show_screen("overview")

    def act(self, action: str, target: JsElement) -> None:
        """Handle a click or submit."""
        match action:
            case "start":
                self._start()
            case "join":
                self._join()
            case "continue":
                self._enter(str(target.dataset.key), bootstrap=False)
            case "clear":
                self._services.spawn(self._ask_to_clear())
            case "delete":
                self._services.spawn(self._ask_to_clear(str(target.dataset.session)))

    def _enter(self, key: str, *, bootstrap: bool) -> None:
        self._entered = True
        self._enter_session(key, bootstrap)

    def _start(self) -> None:
        selected = (one for one in Durability if self._document.find("testid", _radio(one)).checked)
        self._enter(new_key(next(selected)), bootstrap=True)

    def _join(self) -> None:
        field, messages = self._document.find("testid", "join-input"), self._services.messages
        try:
            key = parse_invitation(str(field.value))
        except InvalidInvitationError:
            field.setAttribute("aria-invalid", "true")
            field.focus()
            messages.clear()  # messages about earlier attempts
            noun = self._services.settings.noun
            messages.show(f"This is not the link of a {noun}. Copy the whole link and try again.")
            return
        field.removeAttribute("aria-invalid")
        self._enter(key, bootstrap=False)

    async def _ask_to_clear(self, session: str | None = None) -> None:
        """Clear all stored sessions, or this one, if the user confirms it."""
        stored = await self._sessions(session)
        noun = self._services.settings.noun
        number = f"1 {noun}" if len(stored) == 1 else f"{len(stored)} {noun}s"
        if session is not None and stored:
            number = f"“{self._title(stored[0])}”"
        size = size_text(sum(session.size for session in stored))
        question = Question(
            f"Delete {number} from this browser?",
            (
                f"This frees {size}. Other devices keep their copies, and their links still work.",
                "What no other device has is lost for good.",
            ),
            confirm="Delete",
            cancel="Keep everything",
        )
        self._services.dialog.ask(question, lambda: self._services.spawn(self._clear(session)))

    async def _clear(self, session: str | None) -> None:
        app, messages = self._services.settings.name, self._services.messages
        for stored in await self._sessions(session):
            try:
                lock = await lock_member(app, stored.session, stored.session)
            except StorageInUse:
                messages.show(
                    f"One {self._services.settings.noun} was not deleted, because it is open in "
                    "another tab. Close that tab, then delete again."
                )
                continue
            try:
                await clear_session(self._area, self._browser, app, stored.session)
                clear_waiting_changes(self._area, app, stored.session)
                clear_names(self._area, app, stored.session)
                delete_replaced_data(self._area, app, stored.session)
            except StorageError as error:
                messages.show(f"{error_text(error)}.")
            lock.release()
        await self.show()

    async def _sessions(self, session: str | None = None) -> list[StoredSession]:
        """Return all stored sessions, or only this one."""
        found = await stored_sessions(self._area, self._browser, self._services.settings.name)
        return [one for one in found if session in (None, one.session)]

    def _title(self, session: StoredSession) -> str:
        title = session.bookmark.title if session.bookmark else ""
        return title or self._services.settings.title

    def _select(self, durability: Durability) -> None:
        self._document.find("testid", _radio(durability)).checked = True

    def _row(self, session: StoredSession) -> JsElement:
        make, size, title = self._document.make, size_text(session.size), self._title(session)
        row: JsElement
        delete = make(
            "button",
            "",
            "✕",
            type="button",
            data_action="delete",
            data_testid="delete",
            data_session=session.session,
            aria_label=f"Delete {title}",
        )
        if session.bookmark is None:
            note = make("small", "", f"{size}. Its link opens it")
            row = make("li", "", make("span", "", "Never opened here", note), delete)
            return row
        bookmark = session.bookmark
        date = self._date_text(bookmark.used)
        button = make(
            "button",
            "",
            "Open",
            type="button",
            data_action="continue",
            data_testid="continue",
            data_key=bookmark.key,
            aria_label=f"Open {title}, last opened {date}",
        )
        note = f"Last opened {date}, {size}{_STORED[durability_of(bookmark.key)]}"
        text = make("span", "", make("b", "", title), make("small", "", note))
        row = make("li", "", text, make("span", "actions", button, delete))
        return row


def _radio(durability: Durability) -> str:
    return f"durability-{durability}"
