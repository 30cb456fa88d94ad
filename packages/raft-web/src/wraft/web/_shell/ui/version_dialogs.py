"""The banner and the dialogs for versions set aside, daily versions and files."""

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import partial
from itertools import starmap
from typing import Any, Final

from wraft.core import RaftError, StorageError
from wraft.core.errors import StorageFull
from wraft.core.host import Contents
from wraft.web import html as h
from wraft.web._i18n import _, format_number, ngettext
from wraft.web._shell.model.daily_versions import saved_at
from wraft.web._shell.model.earlier_versions import EarlierVersions, Version
from wraft.web._shell.model.identity import Identity
from wraft.web._shell.model.missing_items import Item, without_refused
from wraft.web._shell.page.urls import format_fragment
from wraft.web._shell.storage.cluster_store import has_data
from wraft.web._shell.storage.data_file import BadFile, encode_file
from wraft.web._shell.ui.bar import Actions, banners_view
from wraft.web._shell.ui.document import Document
from wraft.web._shell.ui.messages import Question, button, dialog, error_text
from wraft.web._shell.ui.reminders import set_aside_banner
from wraft.web.app import FullRoom, MissingItems

MAX_LISTED: Final = 5
"""How many items a question names."""

_MAX_SUMMARISED: Final = 3
_MAX_NAME: Final = 30
"""How many items the summary of a version names, and how many characters of each."""


def doubtful_file_question(noun: str) -> Question:
    """Return the warning before a state that may be wrong is saved as a file."""
    lines = (
        _("This page may not read the whole {noun} correctly.", noun=noun),
        _("Items in the file may be missing or wrong. Keep your earlier files."),
    )
    return Question(_("Save a file that may be wrong?"), lines, _("Save it anyway"), _("Cancel"))


def _quoted(text: str) -> str:
    return _("“{text}”", text=text)


def _some_of(names: Sequence[str], limit: int) -> str:
    items = ", ".join(map(_quoted, names[:limit]))
    if (more := len(names) - limit) <= 0:
        return items
    return ngettext("{items} and {n} more", "{items} and {n} more", more, items=items)


def _summary(items: Iterable[Item]) -> str:
    names = [f"{text[:_MAX_NAME]}…" if text[_MAX_NAME:] else text for text, _command in items]
    return _some_of(names, _MAX_SUMMARISED)


def _differences(missing: MissingItems, now: Any, old: Any) -> list[str]:
    """Say how an earlier version differs from the current state. Raises what the app raises."""
    lines = []
    if gone := _summary(missing(now, old)):
        lines.append(_("Missing now: {items}", items=gone))
    if added := _summary(missing(old, now)):
        lines.append(_("Added since: {items}", items=added))
    return lines or [_("The same entries as now")]


class VersionDialogs:
    """What the user can do with the copies of one cluster, even if its member cannot start."""

    def __init__(self, document: Document, earlier_versions: EarlierVersions) -> None:
        self._document = document
        self._earlier_versions = earlier_versions
        self._listed: dict[str, list[str]] | None = None
        """The daily versions in the dialog with their summaries, while it is open."""
        self._room: FullRoom[Any] | None = None
        self._add: Callable[[str], None] | None = None
        """Exists once a member runs whose app can compare two versions."""
        self._identity: Identity
        self._on_add: Callable[[], None]

    def attach(self, room: FullRoom[Any], identity: Identity, on_add: Callable[[], None]) -> None:
        """Offer to add what is missing to this room, and call `on_add` if the user agrees."""
        self._identity = identity
        self._room = room
        self._on_add = on_add
        missing = self._earlier_versions.missing
        self._add = partial(self._ask_to_add, room=room, missing=missing) if missing else None
        self.draw()

    def save_file(self, read: Callable[[], Contents], *, may_be_wrong: bool) -> None:
        """Download a state. Warn first if it may be wrong, as people rely on it as their backup."""
        document = self._document
        store = self._earlier_versions.store

        def save() -> None:
            try:
                text = encode_file(store.app, read(), store.kind)
            except Exception as error:  # noqa: BLE001  (the app's code)
                document.messages.show(
                    _("The file could not be made: {error}.", error=error_text(error))
                )
            else:
                document.download(text)

        if may_be_wrong:
            document.dialog.ask(doubtful_file_question(document.settings.noun), save)
        else:
            save()

    def draw(self) -> None:
        """Show the banner if there is an old version, and the dialog if it is open."""
        self._document.show("old-version", lambda: (self._banner(), self._dialog()))

    def _banner(self) -> h.Child:
        if not (versions := self._earlier_versions.set_aside()):
            return None
        first = versions[0]
        noun = self._document.settings.noun
        actions: Actions = {
            "save-old-version": lambda: self._document.download(first.text),
            "delete-old-version": partial(self._ask_to_delete, first),
        }
        if self._add:
            actions["add-old-version"] = partial(self._add, first.text)
        banner = set_aside_banner(first, noun, more=len(versions) - 1, can_add=bool(self._add))
        return banners_view(_("Old version"), [banner], actions)

    def open_dialog(self) -> None:
        """List the daily versions."""
        items = self._earlier_versions.daily.items()
        self._listed = {item: self._summarise(item) for item in items}
        self.draw()

    def _summarise(self, item: str) -> list[str]:
        """Return the lines that tell a version from the others: its contents, or else its size."""
        versions = self._earlier_versions
        file = versions.daily.read(item)
        if versions.missing and self._room is not None:
            with suppress(Exception):  # The app's code may raise, and the version may be damaged.
                now = self._room.optimistic_state
                return _differences(versions.missing, now, versions.state_in(file))
        size = len(file.encode())
        return [ngettext("{size} byte", "{size} bytes", size, size=format_number(size))]

    def _close_dialog(self) -> None:
        self._listed = None

    def _dialog(self) -> h.Element:
        if self._listed is None:
            return dialog("versions", None, self._close_dialog)
        noun = self._document.settings.noun
        content = (
            h.h2(_("Earlier versions"), id="raft-versions"),
            h.p(
                _(
                    "This device keeps a version from each day you open this {noun}, and from "
                    "before a lot is deleted. They stay a month, if there is space.",
                    noun=noun,
                ),
                # Translators: "It" is this device, and "none" are earlier versions.
                not self._listed and " " + _("It has none at the moment."),
            ),
            h.ul(starmap(self._row, self._listed.items()), class_="rows"),
            h.p(
                button(_("Close"), "close-versions", self._close_dialog, "", autofocus=True),
                class_="buttons",
            ),
        )
        return dialog("versions", content, self._close_dialog)

    def _row(self, item: str, summary: list[str]) -> h.Element:
        def choose(action: Callable[[str], None]) -> None:
            self._close_dialog()
            self.draw()  # first, because closing moves the focus
            action(self._earlier_versions.daily.read(item))

        add = self._add
        restore = partial(self._ask_to_restore, saved_at(item))
        actions = h.span(
            add and button(_("Add what is missing…"), "add-version", partial(choose, add)),
            button(_("Restore…"), "restore-version", partial(choose, restore)),
            class_="actions",
        )
        when = self._document.time_text(saved_at(item), is_exact=True)
        return h.li(h.span(h.b(when), map(h.small, summary)), actions, key=item)

    def _ask_to_restore(self, seconds: int, file: str) -> None:
        document = self._document
        noun = self._document.settings.noun
        lines = (
            _(
                "The version of {time} gets its own link.",
                time=document.time_text(seconds, is_exact=True),
            ),
            _("The current {noun} stays as it is, under “Your {nouns}”.", noun=noun),
            _("Others see the restored one only if you invite them to it."),
        )
        question = Question(
            _("Restore it as a new {noun}?", noun=noun), lines, _("Restore"), _("Cancel")
        )
        document.dialog.ask(question, lambda: document.spawn(self._restore(file, seconds)))

    async def _restore(self, file: str, seconds: int) -> None:
        try:
            key = await self._earlier_versions.restore(file, seconds)
        except StorageFull:
            self._document.messages.show(
                _("This version was not restored: this browser has no space.")
            )
        except (BadFile, StorageError) as error:
            self._document.messages.show(
                _("This version was not restored: {error}.", error=error_text(error))
            )
        else:
            self._document.window.location.hash = format_fragment(key, "/")

    def _ask_to_add(self, file: str, room: FullRoom[Any], missing: MissingItems) -> None:
        """Name the items that only the old version has, and propose them if the user agrees."""
        if not has_data(room.status):  # All items would seem to be missing.
            self._document.messages.show(_("Wait until this device has joined again."), "note")
            return
        try:
            old = self._earlier_versions.state_in(file)
        except BadFile as error:
            self._document.messages.show(str(error))
            return

        def compare() -> list[Item]:
            state = room.optimistic_state
            return without_refused(missing(state, old), state, self._identity)

        def add() -> None:
            self._on_add()
            # Compare again, because somebody may have added them meanwhile.
            for _text, command in compare():
                if command is not None:
                    with suppress(RaftError):  # The room has shown it.
                        room.propose(command)

        items = compare()
        dialog = self._document.dialog
        if names := [text for text, command in items if command is not None]:
            lines = [
                _("Only the old version has {items}.", items=_some_of(names, MAX_LISTED)),
                _("This includes what somebody has deleted since."),
                _("Everybody who has this link will see what you add."),
            ]
            dialog.ask(
                Question(_("Add what is missing?"), lines, _("Add it"), _("Change nothing")), add
            )
        elif items:
            lines = [_("Only the old version has this. Tell the people concerned:")]
            lines += [_quoted(text) for text, _command in items]
            question = Question(
                _("This cannot be added automatically"), lines, _("Done"), _("Later")
            )
            dialog.ask(question, partial(self._earlier_versions.retire, file))
        else:
            self._document.messages.show(_("The old version has nothing more to add."), "note")

    def _ask_to_delete(self, version: Version) -> None:
        question = Question(
            _("Delete the old version of this {noun}?", noun=self._document.settings.noun),
            (
                _(
                    "Anything only in that version is lost permanently, unless you saved it "
                    "as a file."
                ),
            ),
            confirm=_("Delete"),
            cancel=_("Keep it"),
            is_destructive=True,
        )
        self._document.dialog.ask(question, partial(self._earlier_versions.delete, version))
