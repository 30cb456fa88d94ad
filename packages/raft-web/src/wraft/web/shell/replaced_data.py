"""A state that a window had before it took another one, until the user deletes it.

One banner is for a window that was removed, or whose part of a split cluster was given up. The
other one is for a state that was corrupt.
Local storage has the text of its file (`storage.data_file`).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from wraft.web.administration.split_cluster import MAX_LISTED
from wraft.web.page.messages import Question
from wraft.web.storage.cluster_store import ClusterStore
from wraft.web.storage.data_file import BadFile, decode_file, encode_file

if TYPE_CHECKING:
    from wraft.web.services import Services


class ReplacedDataBanner:
    """The banner with buttons that save the data as a file, add its items, and delete it.

    :param item: the item of local storage
    :param part: the banner's name in the page
    """

    def __init__(self, services: Services, store: ClusterStore, item: str, part: str) -> None:
        self._services = services
        self._store = store
        self._key = store.item_key(item)
        self._part = part
        self._text = ""

    @property
    def is_shown(self) -> bool:
        """Whether it has data, which `save` would replace."""
        return bool(self._text)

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
        """Handle a click. Returns whether it was on the button that saves or deletes."""
        if action == f"save-{self._part}":
            self._services.document.download(self._text)
        elif action == f"delete-{self._part}":
            self._ask_to_delete()
        else:
            return False
        return True

    def ask_to_add(
        self,
        empty: Any,
        missing_in: Callable[[Any], Iterable[tuple[str, Any]]],
        propose: Callable[[Any], object],
    ) -> None:
        """Name the items that only the data has, and propose them if the user confirms it.

        :param missing_in: returns the items of this state that the present one lacks
        """
        try:
            old = decode_file(self._text, self._store.app, empty)
        except BadFile as error:
            self._services.messages.show(str(error))
            return

        def add() -> None:
            for _, command in [*missing_in(old)]:  # Again: somebody may have added them meanwhile.
                if command is not None:
                    propose(command)

        names = [f"“{text}”" for text, command in missing_in(old) if command is not None]
        if not names:
            self._services.messages.show("The old version has nothing more to add.", "note")
            return
        more = f" and {len(names) - MAX_LISTED} more" if len(names) > MAX_LISTED else ""
        lines = (
            f"Only the old version has {', '.join(names[:MAX_LISTED])}{more}.",
            "This includes what somebody has deleted since.",
        )
        question = Question("Add what is missing?", lines, "Add it", "Change nothing")
        self._services.dialog.ask(question, add)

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
