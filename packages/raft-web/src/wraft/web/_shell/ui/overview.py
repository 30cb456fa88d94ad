"""The `#overview` screen, on which the user opens, adds and deletes this browser's stored data."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from wraft.core import StorageError
from wraft.core.errors import StorageInUse
from wraft.storage.indexeddb import Browser
from wraft.storage.localstorage import Area, lock_member
from wraft.transport.common import Durability, InvalidInvitationError, Kind
from wraft.transport.common.cluster_key import durability_of, kind_of, parse_invitation
from wraft.web import html as h
from wraft.web._shell.model.consent import claim_person
from wraft.web._shell.model.earlier_versions import open_copy
from wraft.web._shell.model.link_rotation import choose_kind, has_newer_link
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.page.urls import (
    find_owner_secret,
    find_personal_secret,
    find_view_key,
    format_fragment,
)
from wraft.web._shell.storage.catalogue import StoredCluster, delete_cluster, stored_clusters
from wraft.web._shell.storage.cluster_store import ClusterStore
from wraft.web._shell.storage.data_file import MAX_FILE_BYTES, BadFile, kind_of_file
from wraft.web._shell.storage.pending_changes import delete_pending_changes
from wraft.web._shell.ui.messages import (
    KIND_NAMES,
    Question,
    button,
    choice,
    error_text,
)

if TYPE_CHECKING:
    from wraft.web._shell.ui.document import Document

_STORED: Final = {Durability.DISK: "", Durability.BROWSER: ", saved in the browser"}
_KINDS: Final = {
    Kind.DEVICES: "You must be there together.",
    Kind.KEPT: "This site stores an encrypted copy.",
}
_DURABILITIES: Final = {
    Durability.DISK: ("When it is on the disk", "A browser crash loses nothing."),
    Durability.BROWSER: (
        "When the browser has it",
        "Faster. If most devices crash together, the last seconds can be lost.",
    ),
}


class Overview:
    """The screen, until the user enters a cluster.

    :param enter: enters the cluster with this key; true if the user starts it
    :param make_state: the app's
    """

    def __init__(
        self,
        document: Document,
        area: Area,
        browser: Browser,
        *,
        enter: Callable[[str, bool], object],
        make_state: Callable[[], Any],
    ) -> None:
        self._document = document
        self._area = area
        self._browser = browser
        self._enter_cluster = enter
        self._make_state = make_state
        self._entered = False
        self._stored: list[StoredCluster] = []
        self._old_links: list[StoredCluster] = []
        self._durability = document.settings.durability
        self._invalid_links: list[str] = []
        """What the user has tried to open. The last one stays in the field."""

    async def show(self) -> None:
        """Show the overview, unless the user enters a cluster while the stored ones are read."""
        self._stored = await self._clusters()
        self._old_links = [cluster for cluster in self._stored if self._is_old_link(cluster)]
        if not self._entered:
            self._document.show("overview", self._view)
            self._document.show_screen("overview")

    def _is_old_link(self, cluster: StoredCluster) -> bool:
        if (bookmark := cluster.bookmark) is None:
            return False
        return bool(bookmark.moved_to) or has_newer_link(self._store(bookmark.key))

    def _view(self) -> h.Child:
        noun = self._document.settings.noun
        rows = [self._row(cluster) for cluster in self._stored if cluster not in self._old_links]
        old_links = bool(self._old_links) and h.details(
            h.summary("Old links", data_testid="old-links"),
            h.ul(map(self._row, self._old_links), class_="rows"),
        )
        clear = button(f"Delete all {noun}s from this browser", "clear-storage", self._ask_to_clear)
        return (
            h.div(
                h.ul(rows, class_="rows", data_field="stored"),
                old_links,
                class_="card",
                hidden=not self._stored,
            ),
            self._new_card(noun),
            self._join_card(),
            h.p(clear, class_="buttons", hidden=not self._stored),
        )

    def _row(self, cluster: StoredCluster) -> h.Element:
        title = self._title(cluster)
        bookmark = cluster.bookmark
        ask = partial(self._ask_to_clear, cluster.name)
        delete = button("✕", "delete", ask, "", aria_label=f"Delete {title}")
        if cluster.view_link is not None:
            view = partial(self._join, cluster.view_link.key)
            open_ = button("Open", "continue", view, "", aria_label=f"Open {title}, view only")
            actions = h.span(open_, delete, class_="actions")
            return h.li(h.span(h.b(title), h.small("View only")), actions, key=cluster.name)
        if bookmark is None:
            text = h.span("Never opened here", h.small("Its link opens it"))
            return h.li(text, delete, key=cluster.name)
        when = f"last used {self._document.time_text(bookmark.used)}" if bookmark.used else "new"
        when = when if bookmark.is_chosen else f"from a link that you opened, {when}"
        when = "old link" if cluster in self._old_links else when
        note = f"{when[0].upper()}{when[1:]}{_STORED[durability_of(bookmark.key)]}"
        if self._document.settings.keepers:
            note = f"{KIND_NAMES[kind_of(bookmark.key)]}. {note}"
        enter = partial(self._enter, bookmark.key, bootstrap=False)
        open_ = button("Open", "continue", enter, "", aria_label=f"Open {title}, {when}")
        actions = h.span(open_, delete, class_="actions")
        return h.li(h.span(h.b(title), h.small(note)), actions, key=cluster.name)

    def _new_card(self, noun: str) -> h.Element:
        choose_file = h.with_event(lambda event: event.target.nextElementSibling.click())
        choices = [
            choice(
                *texts,
                name="durability",
                value=durability,
                checked=durability is self._durability,
                on_change=self._select,
                data_testid=f"durability-{durability}",
            )
            for durability, texts in _DURABILITIES.items()
        ]
        has_choice = bool(self._document.settings.keepers)
        return h.div(
            has_choice and h.ul(map(self._kind_row, Kind), class_="rows"),
            h.p(
                not has_choice and button(f"New {noun}", "start", self._start, "primary"),
                h.button("Open a saved file", on_click=choose_file, data_testid="open-file"),
                h.input(type="file", hidden=True, on_change=h.with_event(self._on_file)),
                class_="buttons",
            ),
            h.details(
                h.summary("Options", data_testid="options"),
                h.fieldset(h.legend("When is a change saved?"), choices, class_="choice"),
            ),
            class_="card",
        )

    def _kind_row(self, kind: Kind) -> h.Element:
        settings = self._document.settings
        name = KIND_NAMES[kind]
        label = f"New {settings.noun}"
        start = partial(self._start, kind)
        testid, style = ("start", "primary") if kind is settings.kind else ("start-other-kind", "")
        return h.li(
            h.span(h.b(name), h.small(_KINDS[kind])),
            button(label, testid, start, style, aria_label=f"{label}: {name}"),
        )

    def _join_card(self) -> h.Element:
        field = h.input(
            id="raft-join",
            name="link",
            value=self._invalid_links[-1] if self._invalid_links else "",
            aria_invalid=bool(self._invalid_links),
            autofocus=len(self._invalid_links),
            placeholder="Paste it here",
            autocomplete="off",
            autocapitalize="off",
            spellcheck=False,
            data_testid="join-input",
        )
        return h.form(
            h.p(h.label("Somebody sent you a link?", for_="raft-join")),
            h.div(field, h.button("Open", type="submit", data_testid="join"), class_="copied"),
            class_="card",
            on_submit=self._join,
        )

    def _select(self, durability: str) -> None:
        self._durability = Durability(durability)

    def _start(self, kind: Kind | None = None) -> None:
        key = self._document.settings.new_key(kind, self._durability)
        if kind is not None:
            choose_kind(self._store(key))
        self._enter(key, bootstrap=True)

    def _enter(self, key: str, *, bootstrap: bool) -> None:
        if not self._entered:  # It may be a double click.
            self._entered = True
            self._enter_cluster(key, bootstrap)

    def _on_file(self, event: Any) -> None:
        file = event.target.files.item(0)
        event.target.value = ""  # or choosing the same file again would be no change
        if file:
            self._document.spawn(self._open_file(file))

    async def _open_file(self, file: Any) -> None:
        """Start a cluster with the data in the chosen file."""
        messages = self._document.messages
        messages.clear()  # messages about earlier attempts
        try:
            text = await _read(file)
            key = self._document.settings.new_key(kind_of_file(text), self._durability)
            await open_copy(text, self._store(key), self._make_state())
        except BadFile as error:
            messages.show(f"{error} Nothing was changed.")
        except StorageError as error:
            messages.show(
                "This browser cannot store this file. Delete what you do not need, then try again "
                f"({error_text(error)}). Nothing was changed."
            )
        else:
            self._enter(key, bootstrap=True)

    def _store(self, key: str) -> ClusterStore:
        return ClusterStore(self._area, self._browser, self._document.settings.name, key)

    def _join(self, link: str) -> None:
        if view_key := find_view_key(link):
            self._document.window.location.hash = format_fragment(str(view_key), "/")
            return
        try:
            key = parse_invitation(link)
        except InvalidInvitationError:
            self._invalid_links.append(link)
            messages = self._document.messages
            noun = self._document.settings.noun
            messages.clear()  # messages about earlier attempts
            messages.show(f"This is not the link of a {noun}. Copy the whole link and try again.")
        else:
            self._invalid_links.clear()
            if (secret := find_owner_secret(link)) is not None:
                Ownership(self._store(key)).claim(secret)
            if (secret := find_personal_secret(link)) is not None:
                claim_person(self._store(key), secret)
            self._enter(key, bootstrap=False)

    async def _ask_to_clear(self, name: str | None = None) -> None:
        """Clear all stored clusters, or this one, if the user confirms it."""
        stored = await self._clusters(name)
        noun = self._document.settings.noun
        number = f"1 {noun}" if len(stored) == 1 else f"{len(stored)} {noun}s"
        if name is not None and stored:
            number = f"“{self._title(stored[0])}”"
        question = Question(
            f"Delete {number} from this browser?",
            (
                "Other devices keep their copies, and their links still work.",
                "Anything that no other device has is lost permanently.",
            ),
            confirm="Delete",
            cancel="Keep everything",
            is_destructive=True,
        )
        self._document.dialog.ask(question, lambda: self._document.spawn(self._clear(name)))

    async def _clear(self, name: str | None) -> None:
        app = self._document.settings.name
        messages = self._document.messages
        for stored in await self._clusters(name):
            try:
                lock = await lock_member(app, stored.name, stored.name)
            except StorageInUse:
                messages.show(
                    f"One {self._document.settings.noun} was not deleted, because it is open in "
                    "another tab. Close that tab, then delete again."
                )
                continue
            try:
                await delete_cluster(self._area, self._browser, app, stored.name)
                delete_pending_changes(self._document.window.sessionStorage, app, stored.name)
            except StorageError as error:
                messages.show(f"{error_text(error)}.")
            lock.release()
        await self.show()

    async def _clusters(self, name: str | None = None) -> list[StoredCluster]:
        """Return all stored clusters, or only this one."""
        found = await stored_clusters(self._area, self._browser, self._document.settings.name)
        return [cluster for cluster in found if name in (None, cluster.name)]

    def _title(self, cluster: StoredCluster) -> str:
        link = cluster.bookmark or cluster.view_link
        title = link.title if link else ""
        return title or self._document.settings.title


async def _read(file: Any) -> str:
    """Return the text of a file that the user has chosen.

    :raises BadFile: it is too large, or the browser cannot read it
    """
    if file.size > MAX_FILE_BYTES:
        raise BadFile("This file is too large.")
    try:
        return str(await file.text())
    except Exception as error:  # JsException exists only inside Pyodide
        raise BadFile(f"This browser cannot read this file ({error_text(error)}).") from error
