"""The states that this device had before another device made it give them up.

A message never deletes or replaces one of them: only the user does. So whoever is about to give up
a state calls `OldVersions.keep`, and goes on only if that succeeds.

Local storage has the text of each one's file (`storage.data_file`).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final, Literal, NamedTuple

from wraft.storage.localstorage import keys_under
from wraft.web.page.messages import Question
from wraft.web.storage.cluster_store import OLD_VERSIONS, ClusterStore
from wraft.web.storage.data_file import BadFile, decode_file, encode_file

if TYPE_CHECKING:
    from wraft.web.services import Services

MAX_VERSIONS: Final = 5
"""With more, another device could fill the storage of the whole site."""

MAX_LISTED: Final = 5
"""How many items a question names."""

Reason = Literal["replaced", "corrupt", "cloned", "unreadable"]

_SENTENCES: Final[dict[str, str]] = {
    "replaced": "This device still has the version of this {noun} from before it joined again.",
    "corrupt": "This device had another version of this {noun} than the others. You can save it.",
    "cloned": (
        "A copy of this device was used in another place, so it has joined again. It still has its "
        "earlier version of this {noun}."
    ),
    "unreadable": "This device still has the last version of this {noun} that it could read.",
}
_NO_SPACE: Final = "This browser has no space to keep this version aside. Save it as a file."


class _Version(NamedTuple):
    reason: str
    text: str
    item: str = ""  # in local storage; "" if it did not fit


class OldVersions:
    """The banner that offers the oldest one: save it as a file, add its items, or delete it."""

    def __init__(self, services: Services, store: ClusterStore) -> None:
        self._services = services
        self._store = store
        self._prefix = store.item_key(OLD_VERSIONS)
        self._unstored: _Version | None = None
        """The latest one that `keep` has refused."""
        self._waived = ""
        """The reason of that one, if the user has deleted it."""

    def _stored(self) -> list[_Version]:
        area = self._store.area
        return [
            _Version(item.rpartition("/")[2], str(area.getItem(item)), item)
            for item in sorted(keys_under(area, self._prefix))
        ]

    def _versions(self) -> list[_Version]:
        return self._stored() + ([self._unstored] if self._unstored else [])

    def keep(self, state: Any, empty: Any, reason: Reason) -> bool:
        """Store a state beside the earlier ones, and return whether it may be given up.

        If it does not fit, the banner offers it until the page is closed. Once the user has deleted
        it there, the next call for this reason returns True.

        :param empty: a new state of the app, which needs no keeping
        """
        try:
            text, nothing = (encode_file(self._store.app, one) for one in (state, empty))
        except Exception:  # noqa: BLE001  (the app's code)
            return False
        stored = self._stored()
        is_safe = text == nothing or any(text == one.text for one in stored)
        if not is_safe and len(stored) < MAX_VERSIONS:
            last = stored[-1].item.removeprefix(self._prefix).partition("/")[0] if stored else 0
            with suppress(Exception):  # JsException exists only inside Pyodide.
                self._store.area.setItem(f"{self._prefix}{int(last) + 1:06}/{reason}", text)
                is_safe = True
        if self._waived == reason:
            is_safe, self._waived = True, ""
        self._unstored = None if is_safe else _Version(reason, text)
        self.draw()
        return is_safe

    def draw(self) -> None:
        """Show the banner, or hide it if there is no old version."""
        versions, document = self._versions(), self._services.document
        document.show_part("old-version", shown=bool(versions))
        if not versions:
            return
        first, more = versions[0], len(versions) - 1
        sentence = _SENTENCES[first.reason] if first.item else _NO_SPACE
        if more:
            sentence += f" It has {more} more: delete this one to see the next."
        document.set_text("old-version-text", sentence.format(noun=self._services.settings.noun))

    def act(self, action: str) -> bool:
        """Handle a click. Returns whether it was on the button that saves or deletes."""
        if action not in {"save-old-version", "delete-old-version"}:
            return False
        for version in self._versions()[:1]:
            if action == "save-old-version":
                self._services.document.download(version.text)
            else:
                self._ask_to_delete(version)
        return True

    def ask_to_add(
        self,
        empty: Any,
        missing_in: Callable[[Any], Iterable[tuple[str, Any]]],
        propose: Callable[[Any], object],
    ) -> None:
        """Name the items that only the old version has, and propose them if the user confirms it.

        :param missing_in: returns the items of this state that the present one lacks
        """
        if not (versions := self._versions()):
            return
        try:
            old = decode_file(versions[0].text, self._store.app, empty)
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

    def _ask_to_delete(self, version: _Version) -> None:
        def delete() -> None:
            if version.item:
                self._store.area.removeItem(version.item)
            else:
                self._unstored, self._waived = None, version.reason
            self.draw()

        question = Question(
            f"Delete the old version of this {self._services.settings.noun}?",
            ("What only that version has is lost for good, unless you have saved it as a file.",),
            confirm="Delete",
            cancel="Keep it",
        )
        self._services.dialog.ask(question, delete)
