"""The dialog "Invite": the link to copy, to scan or to share, and more windows in this browser.

It also tells how a process keeps the data when all windows are closed, and that one does.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final

from wraft.core import PROCESS, is_keeper
from wraft.transport.common.cluster_key import cluster_name
from wraft.transport.keeper import view_key_of
from wraft.transport.keeper.platform import Platform, Unsupported
from wraft.web.page.urls import introducer_urls, other_links, own_link

if TYPE_CHECKING:
    from wraft.core import Status
    from wraft.web.elements import JsElement
    from wraft.web.page.document import ShellDocument
    from wraft.web.page.settings import Settings
    from wraft.web.page.urls import MemberLink
    from wraft.web.services import Services

_CODE_DELAY: Final = 0.05
"""Seconds in which the browser draws the dialog. To load the library and make the code takes
longer."""

_MAX_TITLE: Final = 50
"""Characters of a title in the dialog's heading."""

_LOCAL: Final = re.compile(r"(.+\.)?localhost(:|$)|127\.|\[::1\]")
"""Hosts that lead each machine to itself."""

_LOCAL_NAME: Final = re.compile(r"//[^/:]+\.localhost\b")
"""Browsers find these names on this machine, and other programs do not."""


class Invitation:
    """The elements of the dialog, for the cluster with this key.

    :param platform: derives the link to view; without it the dialog offers none
    """

    def __init__(self, services: Services, key: str, platform: Platform | None = None) -> None:
        settings, address = services.settings, services.address
        self._document = document = services.document
        link = own_link(address, key, settings.link)
        self._services = services
        self._key = key
        self._url = self._edit_url = link.url
        self._view_url = ""
        self._code_url = ""
        """The link in the QR code."""
        command = keep_command(settings, key, introducer_urls(settings.introducer, address))
        others = other_links(address, settings.hosts, key)  # where this browser can open it again
        document.show_part("share", shown=services.can_share)
        document.show_part("always-there", shown=bool(command))
        document.show_part("only-here", shown=_LOCAL.match(link.host) is not None)
        document.show_part("keep-token", shown="--introducer-token-file" in command)
        document.set_text("keep-command", command)
        document.find("testid", "copy-command").dataset.text = command
        document.show_part("other-links", shown=bool(others))
        document.show_part("link-kinds", shown=False)
        has_keepers = bool(settings.keepers) and settings.may_keep
        document.set_text(
            "view-needs-keeper",
            f"A link to view needs a server that stores the {settings.noun}. "
            + ("Choose “Always available” to get one." if has_keepers else "This site has none."),
        )
        self._show(link.url)
        if platform is not None:
            services.spawn(self._offer_view_link(platform))
        document.fill("other-links", others, lambda: [_item(document, one) for one in others])

    def open(self) -> None:
        """Open the dialog."""
        if title := self._document.data_title:
            short = title if len(title) <= _MAX_TITLE else f"{title[: _MAX_TITLE - 1].rstrip()}…"
            self._document.set_text("invite-title", f"Invite to “{short}”", kind="field")
        dialog: Any = self._document.find("part", "invite")
        dialog.showModal()
        dialog.scrollTop = 0  # What to know before sending the link is at the top.
        self._services.call_later(_CODE_DELAY, self._draw_code)

    async def _offer_view_link(self, platform: Platform) -> None:
        with suppress(Unsupported):  # An old browser still has the link to edit.
            view_key = await view_key_of(self._key, platform)
            self._view_url = own_link(self._services.address, str(view_key)).url
            self._document.show_part("link-kinds", shown=True)

    def choose(self, *, to_view: bool) -> None:
        """Show the link to view, or the link to edit."""
        self._show(self._view_url if to_view else self._edit_url)
        self._draw_code()

    def _show(self, url: str) -> None:
        """With the link to view, the stylesheet hides all that has the cluster key."""
        document, self._url = self._document, url
        kind = "edit" if url == self._edit_url else "view"
        document.find("part", "invite").dataset.link = kind
        document.find("testid", f"link-to-{kind}").checked = True
        document.find("testid", "invite-link").value = url
        document.find("testid", "copy-link").dataset.text = url

    def _draw_code(self) -> None:
        import segno  # noqa: PLC0415  (a page needs it only when the dialog is opened)

        if self._code_url != self._url:
            self._code_url = self._url
            image = segno.make_qr(self._url, error="m").svg_data_uri(border=2, omitsize=True)
            self._document.find("field", "code").setAttribute("src", image)

    def close(self) -> None:
        """Close the dialog."""
        self._document.find("part", "invite").close()

    def draw(self, status: Status, connection_problem: str) -> None:
        """Say why nobody can join now, and which processes are here.

        Unless keepers store the data, the stylesheet hides the link to view: it would not work.
        """
        document, process = self._document, process_text(status, self._services.settings.noun)
        document.find("part", "invite").dataset.kept = "yes" if status.keepers else "no"
        # Keepers relay between devices that have no direct path.
        document.show_text("invite-problem", "" if status.keepers else connection_problem)
        document.show_text("process-here", process)
        document.show_part("together", shown=not process)


def keep_command(settings: Settings, key: str, introducers: Iterable[str]) -> str:
    """The command that runs a member with this data as a process; "" if none can run the app.

    :param introducers: the URLs that this page uses
    """
    if not settings.state:
        return ""
    urls = [_LOCAL_NAME.sub("//localhost", url) for url in introducers]
    words = (
        *("wraft", "run", "--state", settings.state),
        *(word for url in urls for word in ("--introducer", url)),
        *(("--introducer-token-file", "token") if settings.token_url else ()),
        *("--data", f"{settings.name}-{cluster_name(key)[:6]}"),
    )
    # Other users of a machine can read the arguments of a process, and not its environment.
    return f"WRAFT_KEY={key} {shlex.join(words)}"


def process_text(status: Status, noun: str) -> str:
    """Say that processes are here, and whether they keep the data; "" if there is none.

    A process that does not vote yet could not continue when the windows are closed.
    """
    members = {*status.voters, *status.learners} & {*status.connected}
    found = [
        one
        for one in members
        if not is_keeper(one) and status.voter_priorities.get(one, 0) >= PROCESS
    ]
    if not found:
        return ""
    if not {*found}.intersection(status.voters):
        return f"A computer that stays on is here. Wait a moment until it keeps this {noun}."
    if len(found) == 1:
        return f"A computer that stays on is here and keeps this {noun}."
    return f"{len(found)} computers that stay on are here and keep this {noun}."


def _item(document: ShellDocument, link: MemberLink) -> JsElement:
    make = document.make
    anchor = make("a", "", link.host, href=link.url, target="_blank", data_testid="member-link")
    item: JsElement = make("li", "", anchor)
    return item
