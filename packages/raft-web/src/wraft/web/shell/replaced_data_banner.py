"""Offers the data that this window had before another part of a split session was chosen."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from wraft.web.storage.replaced_data import (
    delete_replaced_data,
    replaced_data_url,
    save_replaced_data,
    state_url,
)

if TYPE_CHECKING:
    from wraft.web.page.document import ShellDocument
    from wraft.web.storage.storage_choice import SessionStore


class ReplacedDataBanner:
    """The banner with a link to the data, as a file, and a button that deletes it."""

    def __init__(self, document: ShellDocument, store: SessionStore) -> None:
        self._document = document
        self._store = store

    def show_saved(self) -> None:
        """Offer what `save` has stored; hide the banner if there is nothing."""
        self._show(replaced_data_url(self._store))

    def save(self, state: Any, empty: Any) -> bool:
        """Store the state for the next start, if it differs from an empty one.

        Returns False if it cannot be stored. Then the user can save it now.
        """
        if save_replaced_data(self._store, state, empty):
            return True
        self._show(state_url(state))
        return False

    def delete(self) -> None:
        """Delete the data: the user has decided so."""
        delete_replaced_data(self._store.area, self._store.app, self._store.session)
        self._show("")

    def _show(self, url: str) -> None:
        self._document.show_part("replaced-data", shown=bool(url))
        link = self._document.find("field", "replaced-link")
        link.setAttribute("href", url)
        link.setAttribute("download", f"{self._store.app}-{self._store.session}.json")
