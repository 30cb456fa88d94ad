"""The `#overview` screen, on which the user opens, adds and deletes this browser's stored data."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import ExitStack
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from wraft.core import StorageError
from wraft.core.errors import StorageFull, StorageInUse
from wraft.storage.indexeddb import Browser
from wraft.storage.localstorage import Area, lock_member
from wraft.transport.common import Durability, InvalidInvitationError, Kind
from wraft.transport.common.cluster_key import durability_of, kind_of, parse_invitation
from wraft.web import html as h
from wraft.web._i18n import N_, _
from wraft.web._shell.model.consent import claim_person
from wraft.web._shell.model.earlier_versions import open_copy
from wraft.web._shell.model.link_rotation import (
    choose_kind,
    claimed_predecessors,
    has_newer_link,
    was_shared,
)
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.page.urls import (
    find_owner_secret,
    find_personal_secret,
    find_view_key,
    format_fragment,
    owner_link,
)
from wraft.web._shell.storage.catalogue import (
    Origin,
    StoredCluster,
    delete_cluster,
    note_origin,
    origin_of,
    stored_clusters,
    with_old_links,
)
from wraft.web._shell.storage.cluster_store import MAX_TITLE, Bookmark, ClusterStore, bookmarks_of
from wraft.web._shell.storage.data_file import MAX_FILE_BYTES, BadFile, kind_of_file
from wraft.web._shell.storage.pending_changes import PendingChangeStore, delete_pending_changes
from wraft.web._shell.ui.deletion import Candidate, deletion_question
from wraft.web._shell.ui.language_choice import language_choice
from wraft.web._shell.ui.messages import KIND_NAMES, button, choice, error_text

if TYPE_CHECKING:
    from wraft.web._shell.ui.document import Document

_KINDS: Final = {
    Kind.DEVICES: N_("You must be there together."),
    Kind.KEPT: N_("This site stores an encrypted copy."),
}
_DURABILITIES: Final = {
    Durability.DISK: (N_("When it is on the disk"), N_("A browser crash loses nothing.")),
    Durability.BROWSER: (
        N_("When the browser has it"),
        N_("Faster. If most devices crash together, the last minute can be lost."),
    ),
}


def origin_text(document: Document, origin: Origin) -> str:
    """Say what a cluster is a copy of, without a full stop."""
    if origin.file:
        return _("Opened from the file “{file}”", file=origin.file)
    time = document.time_text(origin.saved_at, is_exact=True)
    return _("Restored from the version of {time}", time=time)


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
        self._pending: set[str] = set()
        """The names of the clusters with changes that only this browser has."""
        self._durability = document.settings.durability
        self._invalid_links: list[str] = []
        """What the user has tried to open. The last one stays in the field."""

    async def show(self) -> None:
        """Show the overview, unless the user enters a cluster while the stored ones are read."""
        await self._load()
        if not self._entered:
            self._document.show("overview", self._view)
            self._document.show_screen("overview")

    async def _load(self) -> None:
        app = self._document.settings.name
        self._stored = await stored_clusters(self._area, self._browser, app)
        self._old_links = [cluster for cluster in self._stored if self._is_old_link(cluster)]
        self._pending = set()
        for bookmark in bookmarks_of(self._area, app).values():
            store = self._store(bookmark.key)
            queue = PendingChangeStore(store, self._document.window.sessionStorage, lambda _: None)
            if queue.items() or store.submitted():
                row = self._store(store.newest_key()) if bookmark.is_hidden else store
                self._pending.add(row.name)

    def _is_old_link(self, cluster: StoredCluster) -> bool:
        if (bookmark := cluster.bookmark) is None:
            return False
        return bool(bookmark.moved_to) or has_newer_link(self._store(bookmark.key))

    def _view(self) -> h.Child:
        noun = self._document.settings.noun
        rows = [self._row(cluster) for cluster in self._stored if cluster not in self._old_links]
        has_pending = any(cluster.name in self._pending for cluster in self._old_links)
        old_links = bool(self._old_links) and h.details(
            h.summary(
                _("Old links"),
                has_pending and " · " + _("Changes wait here"),
                data_testid="old-links",
            ),
            h.ul(map(self._row, self._old_links), class_="rows"),
        )
        clear = button(
            _("Delete all {nouns} from this browser", noun=noun),
            "clear-storage",
            self._ask_to_clear,
        )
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
            language_choice(self._document),
        )

    def _row(self, cluster: StoredCluster) -> h.Element:
        title = self._title(cluster)
        bookmark = cluster.bookmark
        ask = partial(self._ask_to_clear, cluster.name)
        delete = button("✕", "delete", ask, "", aria_label=_("Delete {title}", title=title))
        if cluster.view_link is not None:
            view = partial(self._join, cluster.view_link.key)
            open_ = button(
                _("Open"),
                "continue",
                view,
                "",
                aria_label=_("Open {title}, view only", title=title),
            )
            actions = h.span(open_, delete, class_="actions")
            return h.li(h.span(h.b(title), h.small(_("View only"))), actions, key=cluster.name)
        if bookmark is None:
            text = h.span(_("Never opened here"), h.small(_("Its link opens it")))
            return h.li(text, delete, key=cluster.name)
        note, label = self._last_use(bookmark, title, is_old_link=cluster in self._old_links)
        if durability_of(bookmark.key) is Durability.BROWSER:
            # Translators: {status} is a label such as "New" or "Last used {time}".
            note = _("{status}, saved in the browser", status=note)
        if self._document.settings.keepers:
            note = f"{_(KIND_NAMES[kind_of(bookmark.key)])}. {note}"
        enter = partial(self._enter, bookmark.key, bootstrap=False)
        open_ = button(_("Open"), "continue", enter, "", aria_label=label)
        actions = h.span(open_, delete, class_="actions")
        origin = origin_of(self._store(bookmark.key))
        if cluster in self._old_links:
            advice = _("Open the new link to see them.")
        else:
            advice = _("Open it to see them.")
        pending = h.b(_("Changes wait here.")), f" {advice}"
        text = h.span(
            h.b(title),
            origin is not None
            and h.small(origin_text(self._document, origin), data_testid="origin"),
            h.small(note),
            cluster.name in self._pending and h.small(pending, data_testid="has-pending"),
        )
        return h.li(text, actions, key=cluster.name)

    def _last_use(self, bookmark: Bookmark, title: str, *, is_old_link: bool) -> tuple[str, str]:
        """Return a row's note, and the accessible name of its button "Open"."""
        if is_old_link:
            return _("Old link"), _("Open {title}, old link", title=title)
        if not bookmark.used:
            if bookmark.is_chosen:
                return _("New"), _("Open {title}, new", title=title)
            return (
                _("From a link that you opened, new"),
                _("Open {title}, from a link that you opened, new", title=title),
            )
        time = self._document.time_text(bookmark.used)
        if bookmark.is_chosen:
            return (
                _("Last used {time}", time=time),
                _("Open {title}, last used {time}", title=title, time=time),
            )
        return (
            _("From a link that you opened, last used {time}", time=time),
            _(
                "Open {title}, from a link that you opened, last used {time}",
                title=title,
                time=time,
            ),
        )

    def _new_card(self, noun: str) -> h.Element:
        choose_file = h.with_event(lambda event: event.target.nextElementSibling.click())
        choices = [
            choice(
                *map(_, texts),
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
                not has_choice
                and button(_("New {noun}", noun=noun), "start", self._start, "primary"),
                h.button(_("Open a saved file"), on_click=choose_file, data_testid="open-file"),
                h.input(type="file", hidden=True, on_change=h.with_event(self._on_file)),
                class_="buttons",
            ),
            h.details(
                h.summary(_("Options"), data_testid="options"),
                h.fieldset(h.legend(_("When is a change saved?")), choices, class_="choice"),
            ),
            class_="card",
        )

    def _kind_row(self, kind: Kind) -> h.Element:
        settings = self._document.settings
        name = _(KIND_NAMES[kind])
        label = _("New {noun}", noun=settings.noun)
        start = partial(self._start, kind)
        testid, style = ("start", "primary") if kind is settings.kind else ("start-other-kind", "")
        return h.li(
            h.span(h.b(name), h.small(_(_KINDS[kind]))),
            button(label, testid, start, style, aria_label=f"{label}: {name}"),
        )

    def _join_card(self) -> h.Element:
        field = h.input(
            id="raft-join",
            name="link",
            value=self._invalid_links[-1] if self._invalid_links else "",
            aria_invalid=bool(self._invalid_links),
            autofocus=len(self._invalid_links),
            placeholder=_("Paste it here"),
            autocomplete="off",
            autocapitalize="off",
            spellcheck=False,
            data_testid="join-input",
        )
        return h.form(
            h.p(h.label(_("Somebody sent you a link?"), for_="raft-join")),
            h.div(field, h.button(_("Open"), type="submit", data_testid="join"), class_="copied"),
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
        files = event.target.files
        if files.length:  # The file itself is falsy in Pyodide if it is empty.
            self._document.spawn(self._open_file(files.item(0)))
        event.target.value = ""  # or choosing the same file again would be no change

    async def _open_file(self, file: Any) -> None:
        """Start a cluster with the data in the chosen file."""
        messages = self._document.messages
        messages.clear()  # messages about earlier attempts
        name = str(file.name)[:MAX_TITLE]
        try:
            text = await _read(file)
            key = self._document.settings.new_key(kind_of_file(text), self._durability)
            await open_copy(text, self._store(key), self._make_state())
        except BadFile as error:
            # Translators: {reason} is one or more whole sentences.
            message = _(
                "“{name}” was not opened. {reason} Nothing was changed.",
                name=name,
                reason=str(error),
            )
            messages.show(message)
        except StorageFull:
            messages.show(
                _(
                    "This browser cannot store this file. Delete what you do not need, then try "
                    "again. Nothing was changed."
                )
            )
        except StorageError as error:
            messages.show(
                _(
                    "This browser cannot store this file. Delete what you do not need, then try "
                    "again ({error}). Nothing was changed.",
                    error=error_text(error),
                )
            )
        else:
            note_origin(self._store(key), Origin(file=name))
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
            messages.show(
                _("This is not the link of a {noun}. Copy the whole link and try again.", noun=noun)
            )
        else:
            self._invalid_links.clear()
            if (secret := find_owner_secret(link)) is not None:
                Ownership(self._store(key)).claim(secret)
            if (secret := find_personal_secret(link)) is not None:
                claim_person(self._store(key), secret)
            self._enter(key, bootstrap=False)

    async def _ask_to_clear(self, name: str | None = None) -> None:
        """Clear all stored clusters, or this one with its old links, if the user confirms it."""
        await self._load()
        groups = self._groups(name)
        if not groups:  # Another tab has deleted it.
            await self.show()
            return
        doomed = {name for group in groups.values() for name in group}
        candidates = [self._candidate(cluster, group, doomed) for cluster, group in groups.items()]
        self._document.dialog.ask(
            deletion_question(self._document, candidates),
            lambda: self._document.spawn(self._clear(groups.values())),
        )

    def _groups(self, name: str | None) -> dict[StoredCluster, list[str]]:
        """Return this cluster or all, each with the names of everything that is deleted with it."""
        app = self._document.settings.name
        groups: dict[StoredCluster, list[str]] = {}
        for cluster in self._stored:
            is_included = any(cluster.name in group for group in groups.values())
            if name in (None, cluster.name) and not is_included:
                group = with_old_links(self._area, app, cluster.name)
                groups = {
                    other: names for other, names in groups.items() if other.name not in group
                }
                groups[cluster] = group
        return groups

    def _candidate(self, cluster: StoredCluster, group: list[str], doomed: set[str]) -> Candidate:
        title = self._title(cluster)
        if cluster.bookmark is None:
            return Candidate(title, is_on_server=cluster.view_link is not None)
        store = self._store(cluster.bookmark.key)
        is_old_link = cluster in self._old_links
        # An owner link must not pass for a backup of data that ends here.
        lives_on = not cluster.bookmark.moved_to and (store.kind is Kind.KEPT or was_shared(store))
        secret = Ownership(store).secret if lives_on else ""
        return Candidate(
            title,
            is_on_server=store.kind is Kind.KEPT and not is_old_link,
            is_old_link=is_old_link,
            has_pending=not self._pending.isdisjoint(group),
            owner_link=secret and owner_link(self._document.address, store.key, secret),
            old_links=sum(old.name in group[:-1] for old in self._old_links),
            leaves_copy=any(old.name not in doomed for old in claimed_predecessors(store)),
        )

    async def _clear(self, groups: Iterable[list[str]]) -> None:
        app = self._document.settings.name
        messages = self._document.messages
        for group in groups:
            try:
                with ExitStack() as locks:
                    for name in group:  # All or nothing, or a copy would stay behind.
                        locks.callback((await lock_member(app, name, name)).release)
                    for name in group:
                        await delete_cluster(self._area, self._browser, app, name)
                        delete_pending_changes(self._document.window.sessionStorage, app, name)
            except StorageInUse:
                messages.show(
                    _(
                        "One {noun} was not deleted, because it is open in another tab. Close "
                        "that tab, then delete again.",
                        noun=self._document.settings.noun,
                    )
                )
            except StorageError as error:
                messages.show(_("Not everything was deleted: {error}.", error=error_text(error)))
        await self.show()

    def _title(self, cluster: StoredCluster) -> str:
        link = cluster.bookmark or cluster.view_link
        title = link.title if link else ""
        return self._document.settings.shown_title(title)


async def _read(file: Any) -> str:
    """Return the text of a file that the user has chosen.

    :raises BadFile: it is too large or not UTF-8, or the browser cannot read it
    """
    if file.size > MAX_FILE_BYTES:
        raise BadFile(_("This file is too large."))
    try:
        text = str(await file.text())  # without a BOM
        if "\N{REPLACEMENT CHARACTER}" in text:  # It stands for invalid bytes, or for itself.
            (await file.arrayBuffer()).to_bytes().decode()
    except UnicodeDecodeError:
        raise BadFile(
            _("This file is not UTF-8 text. If you edited it, save it as UTF-8 and try again.")
        ) from None
    except Exception as error:  # JsException exists only inside Pyodide
        raise BadFile(
            _("This browser cannot read this file ({error}).", error=error_text(error))
        ) from error
    return text
