"""Remembers the session in this browser, by the title that its page had at the last visit."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from wraft.web.page.text import error_text
from wraft.web.storage.stored_sessions import MAX_TITLE, Bookmark, find_bookmark, save_bookmark

if TYPE_CHECKING:
    from wraft.web.shell.services import Services
    from wraft.web.storage.storage_choice import SessionStore


class SessionBookmark:
    """The bookmark of one session."""

    def __init__(self, services: Services, store: SessionStore, key: str) -> None:
        self._services = services
        self._store = store
        self._key = key
        self._title = ""

    def save(self) -> None:
        """Save that the session is used now. It keeps the title that it had before."""
        known = find_bookmark(self._store)
        self._save(self._services.settings.title if known is None else known.title)

    def update_title(self) -> None:
        """Save the title of the page, if the app has changed it."""
        title = self._services.document.title[:MAX_TITLE]
        if title != self._title:
            self._save(title)

    def _save(self, title: str) -> None:
        self._title = title
        try:
            save_bookmark(self._store, Bookmark(self._key, time.time(), title))
        except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
            self._services.messages.show(
                f"This browser cannot remember this {self._services.settings.noun}. Keep the link: "
                f"only it leads back here ({error_text(error)}).",
                "note",
            )
