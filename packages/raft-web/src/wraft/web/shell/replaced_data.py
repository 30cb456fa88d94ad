"""The last state of a window whose part of a split cluster was given up, until the user deletes it.

Local storage has the text of its file (`storage.data_file`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from wraft.web.page.messages import Question
from wraft.web.storage.cluster_store import REPLACED_DATA, ClusterStore
from wraft.web.storage.data_file import encode_file

if TYPE_CHECKING:
    from wraft.web.services import Services


class ReplacedDataBanner:
    """The banner with buttons that save the data as a file, and delete it."""

    def __init__(self, services: Services, store: ClusterStore) -> None:
        self._services = services
        self._store = store
        self._key = store.item_key(REPLACED_DATA)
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

    def download(self) -> None:
        """Let the browser save the file."""
        self._services.document.download(self._text)

    def ask_to_delete(self) -> None:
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
        self._services.document.show_part("replaced-data", shown=bool(text))
