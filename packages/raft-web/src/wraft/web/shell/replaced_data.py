"""The last state of a window whose part of a split cluster was given up, until the user deletes it.

It is JSON in local storage, so that the user can save a file.
"""

from __future__ import annotations

from base64 import b64encode
from typing import TYPE_CHECKING, Any

import msgspec

from wraft.web.storage.cluster_store import REPLACED_DATA, ClusterStore

if TYPE_CHECKING:
    from wraft.web.page.document import ShellDocument


class ReplacedDataBanner:
    """The banner with a link to the data, as a file, and a button that deletes it."""

    def __init__(self, document: ShellDocument, store: ClusterStore) -> None:
        self._document = document
        self._area = store.area
        self._key = store.item_key(REPLACED_DATA)
        self._file_name = f"{store.app}-{store.name}.json"

    def show_saved(self) -> None:
        """Offer what `save` has stored; hide the banner if there is nothing."""
        text = self._area.getItem(self._key)
        self._show(str(text).encode() if text else b"")  # JavaScript's null is not None

    def save(self, state: Any, empty: Any) -> bool:
        """Store the state for the next start, in place of an earlier one, unless it is `empty`.

        Returns False if it is no JSON, or too large. The user can then save a large one now.
        """
        text = b""
        try:
            text = msgspec.json.encode(state)
            if text != msgspec.json.encode(empty):
                self._area.setItem(self._key, text.decode())
        except Exception:  # noqa: BLE001  any State, and JsException exists only inside Pyodide
            self._show(text)
            return False
        return True

    def delete(self) -> None:
        """Delete the data: the user has decided so."""
        self._area.removeItem(self._key)
        self._show(b"")

    def _show(self, text: bytes) -> None:
        self._document.show_part("replaced-data", shown=bool(text))
        link = self._document.find("field", "replaced-link")
        link.setAttribute("href", f"data:application/json;base64,{b64encode(text).decode()}")
        link.setAttribute("download", self._file_name)
