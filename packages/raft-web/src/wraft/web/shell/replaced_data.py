"""A state that a window had before it took another one, until the user deletes it.

Either its part of a split cluster was given up, or its state was corrupt. Each has a banner.
Local storage has the text of its file (`storage.data_file`).
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any

from wraft.web.page.messages import Question
from wraft.web.storage.cluster_store import ClusterStore
from wraft.web.storage.data_file import encode_file

if TYPE_CHECKING:
    from wraft.web.services import Services


class ReplacedDataBanner:
    """The banner with buttons that save the data as a file, and delete it.

    :param item: the item of local storage
    :param part: the banner's name in the page
    """

    def __init__(self, services: Services, store: ClusterStore, item: str, part: str) -> None:
        self._services = services
        self._store = store
        self._key = store.item_key(item)
        self._part = part
        self._text = ""

    def show_saved(self) -> None:
        """Offer what `save` has stored; hide the banner if there is nothing."""
        self._show(str(self._store.area.getItem(self._key) or ""))  # JavaScript's null is not None

    def save(self, state: Any, empty: Any) -> bool:
        """Store the state for the next start, in place of an earlier one, unless it is `empty`.

        Returns False if it cannot be encoded, or is too large. The user can save a large one now.
        """
        text = ""
        try:
            text = encode_file(self._store.app, state)
            if text != encode_file(self._store.app, empty):
                self._store.area.setItem(self._key, text)
        except Exception:  # noqa: BLE001  any State, and JsException exists only inside Pyodide
            self._show(text)
            return False
        return True

    def keep(self, state: Any) -> None:
        """Store the state in place of an earlier one, and offer it now.

        One that is too large is offered until the page is closed. Raises what `encode_file` raises.
        """
        self._show(encode_file(self._store.app, state))
        with suppress(Exception):  # JsException exists only inside Pyodide.
            self._store.area.setItem(self._key, self._text)

    def act(self, action: str) -> bool:
        """Handle a click. Returns whether it was on a button of this banner."""
        if action == f"save-{self._part}":
            self._services.document.download(self._text)
        elif action == f"delete-{self._part}":
            self._ask_to_delete()
        return action.endswith(self._part)

    def _ask_to_delete(self) -> None:
        """Delete the data if the user confirms it."""
        question = Question(
            f"Delete the old version of this {self._services.settings.noun}?",
            ("What only that version has is lost for good, unless you have saved it as a file.",),
            confirm="Delete",
            cancel="Keep it",
        )
        self._services.dialog.ask(question, self._delete)

    def _delete(self) -> None:
        self._store.area.removeItem(self._key)
        self._show("")

    def _show(self, text: str) -> None:
        self._text = text
        self._services.document.show_part(self._part, shown=bool(text))
