"""The overview, `#overview`: everything that this browser stores, to open, add and delete."""

from __future__ import annotations

import secrets
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Final

from wraft.core import StorageError, StorageInUse, prepare_bootstrap
from wraft.storage.indexeddb import Browser
from wraft.storage.localstorage import Area, lock_member
from wraft.transport.common import new_member_id
from wraft.transport.common.cluster_key import (
    Durability,
    InvalidInvitationError,
    durability_of,
    new_key,
    parse_invitation,
)
from wraft.web.page.messages import Question, error_text, size_text
from wraft.web.page.urls import find_view_key, format_fragment
from wraft.web.storage.cluster_store import (
    ClusterStore,
    StoredCluster,
    delete_cluster,
    delete_waiting_changes,
    stored_clusters,
)
from wraft.web.storage.data_file import MAX_FILE_BYTES, BadFile, decode_file

if TYPE_CHECKING:
    from wraft.web.elements import JsElement
    from wraft.web.services import Services

_STORED: Final = {Durability.DISK: "", Durability.BROWSER: ", saved in the browser"}


class Overview:
    """The elements of the overview.

    :param enter: enters the cluster with this key; true if the user starts it
    :param make_state: the app's
    :param date_text: formats seconds since 1970 as the user is used to
    """

    def __init__(
        self,
        services: Services,
        area: Area,
        browser: Browser,
        *,
        enter: Callable[[str, bool], None],
        make_state: Callable[[], Any],
        date_text: Callable[[float], str],
    ) -> None:
        self._services = services
        self._document = services.document
        self._area = area
        self._browser = browser
        self._enter_cluster = enter
        self._make_state = make_state
        self._entered = False
        self._date_text = date_text
        self._select(services.settings.durability)

    async def show(self) -> None:
        """Show the overview, unless the user enters a cluster while the stored ones are read."""
        stored = await self._clusters()
        if self._entered:
            return
        document = self._document
        for part in ("stored", "clear"):
            document.show_part(part, shown=bool(stored))
        document.fill("stored", stored, lambda: [self._row(cluster) for cluster in stored])
        document.show_screen("overview")

    def act(self, action: str, target: JsElement) -> None:
        """Handle a click or submit."""
        match action:
            case "start":
                self._enter(self._new_key(), bootstrap=True)
            case "choose-file":
                self._document.find("field", "file").click()
            case "open-file":
                self._services.spawn(self._open_file(target))
            case "join":
                self._join()
            case "continue":
                self._enter(str(target.dataset.key), bootstrap=False)
            case "clear":
                self._services.spawn(self._ask_to_clear())
            case "delete":
                self._services.spawn(self._ask_to_clear(str(target.dataset.cluster)))

    def _enter(self, key: str, *, bootstrap: bool) -> None:
        self._entered = True
        self._enter_cluster(key, bootstrap)

    def _new_key(self) -> str:
        selected = (one for one in Durability if self._document.find("testid", _radio(one)).checked)
        return new_key(next(selected))

    async def _open_file(self, field: Any) -> None:
        """Start a cluster with the data in the chosen file."""
        file = field.files.item(0)
        field.value = ""  # or choosing the same file again would be no change
        if not file:
            return
        app, messages = self._services.settings.name, self._services.messages
        messages.clear()  # messages about earlier attempts
        try:
            state = decode_file(await _read(file), app, self._make_state())
        except BadFile as error:
            messages.show(f"{error} Nothing was changed.")
            return
        store = ClusterStore(self._area, self._browser, app, self._new_key())
        member = new_member_id(secrets.token_hex(4))  # with a name: see `identify_member`
        try:
            await prepare_bootstrap(store.open(member), member, state)
        except StorageError as error:
            await delete_cluster(self._area, self._browser, app, store.name)
            messages.show(
                "This browser cannot store this file. Delete what you do not need, then try again "
                f"({error_text(error)}). Nothing was changed."
            )
            return
        self._enter(store.key, bootstrap=True)

    def _join(self) -> None:
        field, messages = self._document.find("testid", "join-input"), self._services.messages
        if view_key := find_view_key(str(field.value)):
            self._document.follow(format_fragment(str(view_key), "/"))
            return
        try:
            key = parse_invitation(str(field.value))
        except InvalidInvitationError:
            field.setAttribute("aria-invalid", "true")
            field.focus()
            messages.clear()  # messages about earlier attempts
            noun = self._services.settings.noun
            messages.show(f"This is not the link of a {noun}. Copy the whole link and try again.")
            return
        field.removeAttribute("aria-invalid")
        self._enter(key, bootstrap=False)

    async def _ask_to_clear(self, name: str | None = None) -> None:
        """Clear all stored clusters, or this one, if the user confirms it."""
        stored = await self._clusters(name)
        noun = self._services.settings.noun
        number = f"1 {noun}" if len(stored) == 1 else f"{len(stored)} {noun}s"
        if name is not None and stored:
            number = f"“{self._title(stored[0])}”"
        size = size_text(sum(cluster.size for cluster in stored))
        question = Question(
            f"Delete {number} from this browser?",
            (
                f"This frees {size}. Other devices keep their copies, and their links still work.",
                "What no other device has is lost for good.",
            ),
            confirm="Delete",
            cancel="Keep everything",
        )
        self._services.dialog.ask(question, lambda: self._services.spawn(self._clear(name)))

    async def _clear(self, name: str | None) -> None:
        app, messages = self._services.settings.name, self._services.messages
        for stored in await self._clusters(name):
            try:
                lock = await lock_member(app, stored.name, stored.name)
            except StorageInUse:
                messages.show(
                    f"One {self._services.settings.noun} was not deleted, because it is open in "
                    "another tab. Close that tab, then delete again."
                )
                continue
            try:
                await delete_cluster(self._area, self._browser, app, stored.name)
                delete_waiting_changes(self._services.tab_area, app, stored.name)
            except StorageError as error:
                messages.show(f"{error_text(error)}.")
            lock.release()
        await self.show()

    async def _clusters(self, name: str | None = None) -> list[StoredCluster]:
        """Return all stored clusters, or only this one."""
        found = await stored_clusters(self._area, self._browser, self._services.settings.name)
        return [one for one in found if name in (None, one.name)]

    def _title(self, cluster: StoredCluster) -> str:
        title = cluster.bookmark.title if cluster.bookmark else ""
        return title or self._services.settings.title

    def _select(self, durability: Durability) -> None:
        self._document.find("testid", _radio(durability)).checked = True

    def _row(self, cluster: StoredCluster) -> JsElement:
        make, size, title = self._document.make, size_text(cluster.size), self._title(cluster)
        row: JsElement
        delete = make(
            "button",
            "",
            "✕",
            type="button",
            data_action="delete",
            data_testid="delete",
            data_cluster=cluster.name,
            aria_label=f"Delete {title}",
        )
        if cluster.bookmark is None:
            note = make("small", "", f"{size}. Its link opens it")
            row = make("li", "", make("span", "", "Never opened here", note), delete)
            return row
        bookmark = cluster.bookmark
        when = "old link" if bookmark.moved_to else f"last opened {self._date_text(bookmark.used)}"
        button = make(
            "button",
            "",
            "Open",
            type="button",
            data_action="continue",
            data_testid="continue",
            data_key=bookmark.key,
            aria_label=f"Open {title}, {when}",
        )
        note = f"{when[0].upper()}{when[1:]}, {size}{_STORED[durability_of(bookmark.key)]}"
        text = make("span", "", make("b", "", title), make("small", "", note))
        row = make("li", "", text, make("span", "actions", button, delete))
        return row


async def _read(file: Any) -> str:
    """:raises BadFile: it is too large, or the browser cannot read it"""
    if file.size > MAX_FILE_BYTES:
        raise BadFile(f"This file is too large: the limit is {size_text(MAX_FILE_BYTES)}.")
    try:
        return str(await file.text())
    except Exception as error:  # JsException exists only inside Pyodide
        raise BadFile(f"This browser cannot read this file ({error_text(error)}).") from error


def _radio(durability: Durability) -> str:
    return f"durability-{durability}"
