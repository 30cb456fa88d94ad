"""The dialog "Invite": the link to copy, to scan or to share, and more windows in this browser."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from wraft.web.dom import JsElement
    from wraft.web.page.document import ShellDocument
    from wraft.web.page.page_urls import MemberLink


_CODE_DELAY: Final = 0.05
"""Seconds in which the browser draws the dialog. To load the library and make the code takes
longer."""

_MAX_TITLE: Final = 50
"""Characters of a title in the dialog's heading."""

_LOCAL: Final = re.compile(r"(.+\.)?localhost(:|$)|127\.|\[::1\]")
"""Hosts that lead each machine to itself."""


class Invitation:
    """The elements of the dialog.

    :param link: leads to the data of this page
    :param other_links: the same on the site's other hosts, where this browser can open it again
    :param command: see `notices.always_there`; "" if no process can run the app's state
    :param can_share: whether the device has a dialog that sends a link
    :param call_later: the event loop's
    """

    def __init__(
        self,
        document: ShellDocument,
        link: MemberLink,
        other_links: Sequence[MemberLink],
        *,
        command: str,
        can_share: bool,
        call_later: Callable[[float, Callable[[], None]], object],
    ) -> None:
        self._document = document
        self._link = link
        self._other_links = other_links
        self._call_later = call_later
        self._has_code = False
        document.show_part("share", shown=can_share)
        document.show_part("always-there", shown=bool(command))
        document.show_part("only-here", shown=_LOCAL.match(link.host) is not None)
        document.show_part("keep-token", shown="--introducer-token-file" in command)
        document.set_text("keep-command", command)
        document.find("testid", "copy-command").dataset.text = command
        document.show_part("other-links", shown=bool(other_links))
        document.find("testid", "invite-link").value = link.url
        document.find("testid", "copy-link").dataset.text = link.url
        document.fill(
            "other-links", other_links, lambda: [_item(document, one) for one in other_links]
        )

    def open(self) -> None:
        """Open the dialog."""
        if title := self._document.data_title:
            short = title if len(title) <= _MAX_TITLE else f"{title[: _MAX_TITLE - 1].rstrip()}…"
            self._document.set_text("invite-title", f"Invite to “{short}”", kind="field")
        self._document.find("part", "invite").showModal()
        if not self._has_code:
            self._has_code = True
            self._call_later(_CODE_DELAY, self._draw_code)

    def _draw_code(self) -> None:
        self._document.find("field", "code").setAttribute("src", _code(self._link.url))

    def close(self) -> None:
        """Close the dialog."""
        self._document.find("part", "invite").close()

    def draw(self, connection_problem: str, keeper: str) -> None:
        """Say why nobody can join now, and who keeps the data; "" if it does not apply."""
        self._document.show_text("invite-problem", connection_problem)
        self._document.show_text("keeper", keeper)


def _code(url: str) -> str:
    """The link as a QR code: the URL of an SVG image."""
    import segno  # noqa: PLC0415  (a page needs it only when the dialog is opened)

    image: str = segno.make_qr(url, error="m").svg_data_uri(border=2, omitsize=True)
    return image


def _item(document: ShellDocument, link: MemberLink) -> JsElement:
    make = document.make
    anchor = make("a", "", link.host, href=link.url, target="_blank", data_testid="member-link")
    item: JsElement = make("li", "", anchor)
    return item
