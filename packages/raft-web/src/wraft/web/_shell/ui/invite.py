"""The dialog "Invite": the link to copy, to scan or to share, and more windows in this browser.

It also offers the two ways to keep the data available when all windows are closed: a new link
of the kept kind, or a process. The owner link has a dialog of its own, so that nobody sends it to
guests by mistake.
"""

from __future__ import annotations

import asyncio
import re
import shlex
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Final
from urllib.parse import urlsplit

from wraft.core import STABLE, is_keeper
from wraft.transport.common import Kind, cluster_name
from wraft.transport.common.cluster_key import kind_of
from wraft.transport.keeper import Platform, Unsupported, view_key_of
from wraft.web import html as h
from wraft.web._i18n import N_, _, ngettext
from wraft.web._shell.page.urls import introducer_urls, other_links, own_link, owner_link
from wraft.web._shell.ui.clipboard import Clipboard
from wraft.web._shell.ui.connection import keeper_error_text
from wraft.web._shell.ui.messages import (
    KIND_NAMES,
    button,
    dialog,
    error_text,
    line,
    more_view,
    translation_or,
)
from wraft.web._shell.ui.qr_code import qr_code
from wraft.web._shell.ui.saving import CHANGING_KIND

if TYPE_CHECKING:
    from wraft.core import Status
    from wraft.web._shell.model.handover import KeeperHandover
    from wraft.web._shell.model.link_rotation import LinkRotation
    from wraft.web._shell.page.settings import Settings
    from wraft.web._shell.ui.document import Document
    from wraft.web._shell.ui.facts import Facts
    from wraft.web._shell.ui.new_link import NewLinkDialog

_IS_NEW: Final = N_("The link has changed. If you sent the old one, send everybody the new one.")

_SLOT: Final = "\N{OBJECT REPLACEMENT CHARACTER}"
"""Marks the place of an element in a translated sentence."""

_CODE_DELAY: Final = 0.05
"""Seconds to let the browser draw the dialog before the slower work of making the QR code."""

_MAX_TITLE: Final = 50
"""Characters of a title in the dialog's heading."""

_LOCAL: Final = re.compile(r"(.+\.)?localhost(:|$)|127\.|\[::1\]")
"""Host names that resolve to the local machine."""

_LOCAL_NAME: Final = re.compile(r"//[^/:]+\.localhost\b")
"""Names that browsers resolve to this machine, but other programs do not."""


class Invitation:
    """The dialog, for the cluster with this key.

    :param handover: None for a devices-only cluster
    :param platform: derives the view-only link; without it the dialog offers none
    """

    def __init__(
        self,
        document: Document,
        key: str,
        handover: KeeperHandover | None,
        rotation: LinkRotation,
        new_link: NewLinkDialog,
        *,
        platform: Platform | None,
    ) -> None:
        self._document = document
        self._noun = document.settings.noun
        self._key = key
        self._handover = handover
        self._rotation = rotation
        self._new_link = new_link
        self.is_open = self._asks = False
        self._access = "edit"
        self._urls = {"edit": own_link(document.address, key, document.settings.link)}
        self._codes: dict[str, str] = {}
        """The QR code of each kind of link that the dialog has shown."""
        self._clipboard = Clipboard(document)
        self._shows_owner_link = False
        self._unopened: dict[int, str] = {}
        """The links that `windows_view` still offers, by the number of their window."""
        if platform is not None:
            document.spawn(self._offer_view_link(platform))

    async def _offer_view_link(self, platform: Platform) -> None:
        with suppress(Unsupported):  # An old browser still has the edit link.
            view_key = await view_key_of(self._key, platform)
            self._urls["view"] = own_link(self._document.address, str(view_key))
            self._document.redraw()

    def open(self) -> None:
        # The question stays if a window joins meanwhile, so that its other links do not move.
        self.is_open = True
        self._asks = self._rotation.is_kind_undecided
        if self._handover is not None:
            self._handover.on_invite()
        asyncio.get_running_loop().call_later(_CODE_DELAY, self._make_code)

    def close(self) -> None:
        if self.is_open:
            self._rotation.note(is_new=False)
        self.is_open = False

    def view(self, facts: Facts) -> h.Element:
        asks = self._asks and facts.is_owner
        asks &= not (facts.is_changing_kind or self._rotation.notes.is_kind_chosen)
        content = self.is_open and (self._question() if asks else self._content(facts))
        return dialog("invite", content, self.close)

    def _question(self) -> h.Child:
        """Ask for the kind before any link is sent, because changing it replaces the link."""
        yes = partial(self._new_link.change_kind, Kind.KEPT)
        no = partial(self._rotation.note, is_kind_chosen=True)
        return (
            h.h2(_("Should the link work while this page is closed?"), id="raft-invite"),
            h.p(button(_("Yes, always"), "choose-kept", yes, "primary answer", autofocus=True)),
            h.p(_("This site stores an encrypted copy, which it cannot read."), class_="quiet"),
            h.p(button(_("No, only on our devices"), "choose-devices", no, "answer")),
            h.p(
                _("You must have the {noun} open at the same time.", noun=self._noun),
                class_="quiet",
            ),
            self._other_windows(),
            h.p(button(_("Not now"), "close-invite", self.close, ""), class_="buttons"),
        )

    def _content(self, facts: Facts) -> h.Child:
        status = facts.status
        error = facts.connection_error
        handover = self._handover
        title = self._document.data_title
        if len(title) > _MAX_TITLE:
            title = f"{title[: _MAX_TITLE - 1].rstrip()}…"
        heading = (
            _("Invite to “{title}”", title=title)
            if title
            else _("Invite to this {noun}", noun=self._noun)
        )
        has_keepers = bool(self._document.settings.keepers)
        is_cut_off = not (has_keepers or self._document.has_webrtc())  # No link would work.
        is_busy = facts.is_changing_kind or (handover is not None and handover.is_storing(status))
        is_ready = not (is_cut_off or is_busy or status.closed)
        has_link = self._access == "edit" or bool(status.keepers)  # Viewers read from the keepers.
        progress = "" if handover is None else _progress(handover, status, self._noun)
        if facts.is_changing_kind:
            progress = CHANGING_KIND.message
        state = line("keeping-state", progress, "quiet", "status")
        may_move = facts.is_owner and not (status.error or facts.replacement)
        is_stored = is_ready and bool(status.keepers)
        code = self._codes.get(self._access)
        # It always asks first, because a double tap on the question's "No" can land on it.
        ask = partial(self._new_link.open, Kind.KEPT)
        offer_kept = button(_("Get a link that always works…"), "change-kind", ask)
        ways = (
            has_link and self._link("" if status.keepers else error, is_shown=is_ready),
            "view" in self._urls and self._access_choice(),
            self._explain(status),
            may_move and has_keepers and handover is None and h.p(offer_kept),
            has_link
            and h.img(src=code, class_="code", alt=_("The link's QR code"), data_testid="code"),
            self._access == "edit" and self._other_windows(),
        )
        kind = h.span(_(KIND_NAMES[kind_of(self._key)]), data_testid="kind")
        options = h.details(
            h.summary(_("Options"), has_keepers and (" · ", kind), data_testid="invite-options"),
            is_stored and state,
            may_move and self._moves(),
            is_ready and self._access == "edit" and self._process(status),
            key="options",
        )
        return (
            h.h2(heading, id="raft-invite"),
            self._rotation.notes.is_new and line("link-is-new", _(_IS_NEW), "together", "status"),
            is_cut_off and line("cut-off", error, "problem", "status"),
            not is_stored and state,
            handover is not None
            and not status.keepers
            and more_view(_storing_error(handover, facts.noun)),
            h.div(ways, hidden=not is_ready),
            not facts.is_changing_kind and options,
            h.p(button(_("Done"), "close-invite", self.close, ""), class_="buttons"),
        )

    def _moves(self) -> h.Element:
        # It always asks first: this dialog shows the links, and no device knows who views them.
        leave = partial(self._new_link.open, Kind.DEVICES)
        return h.p(
            bool(self._handover)
            and button(_("Keep it only on our devices…"), "change-kind", leave),
            button(_("Make a new link…"), "new-link", self._ask_for_new_link),
            class_="actions",
        )

    def _ask_for_new_link(self) -> None:
        self.close()
        self._new_link.open()

    def _access_choice(self) -> h.Element:
        radio = partial(h.input, type="radio", name="link", on_change=self._choose)
        labels = [
            h.label(
                radio(
                    value=access, checked=access == self._access, data_testid=f"link-to-{access}"
                ),
                " ",
                # Translators: "Edit link" is a link that allows editing, not a command.
                _("Edit link") if access == "edit" else _("View-only link"),
            )
            for access in self._urls
        ]
        return h.div(
            labels, class_="kinds", role="radiogroup", aria_label=_("What the link allows")
        )

    def _explain(self, status: Status) -> h.Child:
        """Say what the link allows, and when it works."""
        noun = self._noun
        if self._access == "view" and status.keepers:
            return h.p(_("Anyone with this link can read the {noun} and its changes.", noun=noun))
        if self._access == "view":
            has_keepers = self._document.settings.keepers
            # Translators: These follow "A view-only link needs a server that stores the {noun}."
            how = (
                _("This {noun} is not stored there.", noun=noun)
                if has_keepers
                else _("This site has none.")
            )
            needs = _("A view-only link needs a server that stores the {noun}.", noun=noun)
            return h.p(f"{needs} {how}", class_="together", data_testid="view-needs-keeper")
        allows = h.p(_("Anyone with this link can read and change the {noun}.", noun=noun))
        text = _("Keep this page open: you must be there together.")
        together = h.p(text, class_="together", data_testid="together")
        return allows, not (status.keepers or process_text(status, noun)) and together

    def _link(self, error: str, *, is_shown: bool) -> h.Child:
        url = self._urls[self._access]
        can_share = hasattr(self._document.window.navigator, "share")
        is_local = _LOCAL.match(urlsplit(url).netloc) is not None
        return (
            h.div(
                h.input(readonly=True, value=url, aria_label=_("Link"), data_testid="invite-link"),
                self._clipboard.button("copy-link", url, "copy primary", autofocus=is_shown),
                can_share and button(_("Share…"), "share", self._share, "primary"),
                class_="copied link",
            ),
            is_local and h.p(_("It works only on this computer."), class_="quiet"),
            line("invite-error", error, "problem", "status"),
        )

    def _process(self, status: Status) -> h.Child:
        """Say how a process keeps the data, unless keepers do."""
        noun = self._noun
        settings = self._document.settings
        quiet = partial(h.p, class_="quiet")
        introducers = introducer_urls(settings.introducer, self._document.address)
        relays = introducer_urls(settings.keepers, self._document.address)
        command = keep_command(settings, self._key, introducers, relays)
        if self._handover is not None or not command:
            return None
        ask = _("Ask the owner of this site for a token, and save it in the file `token` there.")
        needs = _("It needs `wraft` and this app. Ask the owner of this site for both.")
        summary = _("Keep this {noun} reachable when everybody leaves", noun=noun)
        return h.details(
            h.summary(summary, data_testid="always-there"),
            line("process-here", process_text(status, noun), "", "status"),
            quiet(
                _(
                    "Others get this {noun} only while a device with a copy is here. Run this on "
                    "a computer that stays on, such as a home server:",
                    noun=noun,
                )
            ),
            settings.token_url and quiet(_with_code(ask)),
            h.div(
                h.code(command, tabindex=0, data_testid="keep-command"),
                self._clipboard.button("copy-command", command, "copy"),
                class_="copied",
            ),
            quiet(_with_code(needs)),
            quiet(_("Changes then need that computer, and no other device.")),
        )

    def open_owner_link(self) -> None:
        self._shows_owner_link = True
        self._rotation.is_address_private = False  # This link has the same key.

    def _close_owner_link(self) -> None:
        self._shows_owner_link = False

    def owner_link_view(self, secret: str) -> h.Element:
        """Return the dialog with the owner link. A guest has no `secret`."""
        close = self._close_owner_link
        content = self._shows_owner_link and (
            h.h2(_("Owner link"), id="raft-owner"),
            self._owner_link(secret),
            h.p(button(_("Done"), "close-owner-link", close, ""), class_="buttons"),
        )
        return dialog("owner", content, close)

    def _owner_link(self, secret: str) -> h.Child:
        noun = self._noun
        if not secret:
            return (
                h.p(
                    _(
                        "To manage this {noun} here, open the owner link that its creator has.",
                        noun=noun,
                    )
                ),
                h.p(
                    _(
                        "If it is lost, the {noun} keeps working. To own a copy, choose “Save as "
                        "a file”, and open that under “Your {nouns}”.",
                        noun=noun,
                    ),
                    class_="quiet",
                ),
            )
        url = owner_link(self._document.address, self._key, secret)
        return (
            h.p(
                _("Save it in your notes. You need it on a new device, or if this one is cleared.")
            ),
            h.div(
                h.input(
                    readonly=True, value=url, aria_label=_("Owner link"), data_testid="owner-link"
                ),
                self._clipboard.button("copy-owner-link", url, "copy primary", autofocus=True),
                class_="copied link",
            ),
            h.p(
                h.b(_("Do not send it to guests.")),
                " ",
                _("It lets them manage the {noun} and lock you out.", noun=noun),
            ),
        )

    def _other_windows(self) -> h.Child:
        urls = other_links(self._document.address, self._document.settings.hosts, self._key)
        links = [
            h.li(h.a(host, href=url, target="_blank", data_testid="member-link"))
            for host, url in urls.items()
        ]
        return bool(links) and h.details(
            h.summary(_("More windows in this browser"), data_testid="other-windows"),
            h.p(
                _(
                    "To try it out alone, open these links in new windows. Each one acts as "
                    "another device."
                ),
                class_="quiet",
            ),
            h.ul(links, class_="rows"),
        )

    def offer_windows(self) -> None:
        """Open `windows_view`, if the site has other hosts."""
        urls = other_links(self._document.address, self._document.settings.hosts, self._key)
        self._unopened = dict(zip((2, 3), urls.values(), strict=False))
        self._document.redraw()

    def windows_view(self) -> h.Element:
        """Return the dialog that opens two more windows. Browsers allow only one per click."""
        content: h.Child = None
        if self._unopened:
            number = min(self._unopened)
            url = self._unopened[number]
            open_next = partial(self._open_window, number)
            host = urlsplit(url).hostname
            before, _host, after = _(
                "It opens on {host}, which acts as another device. It gets this {noun}'s link, "
                "because the plain address would start a separate {noun}.",
                host=_SLOT,
                noun=self._noun,
            ).partition(_SLOT)
            content = (
                h.h2(_("Window {number} of 3", number=number), id="raft-windows"),
                h.p(before, h.b(host), after),
                h.p(
                    button(
                        _("Open window {number}", number=number),
                        "open-window",
                        open_next,
                        "primary",
                    ),
                    button(_("Not now"), "close-windows", self._unopened.clear, ""),
                    class_="buttons",
                ),
            )
        return dialog("windows", content, self._unopened.clear)

    def _open_window(self, number: int) -> None:
        """Open a window of the same size, to the right of the earlier ones."""
        self._rotation.is_address_private = False
        window = self._document.window
        left = window.screenX + (number - 1) * window.outerWidth
        size = f"width={window.innerWidth},height={window.innerHeight}"
        features = f"noopener,popup,left={left},top={window.screenY},{size}"
        window.open(self._unopened.pop(number), "_blank", features)

    def _choose(self, access: str) -> None:
        self._access = access
        self._make_code()

    def _make_code(self) -> None:
        if self._access not in self._codes:
            self._codes[self._access] = qr_code(self._urls[self._access])
            self._document.redraw()

    async def _share(self) -> None:
        """Open the device's share sheet. Cancelling it is not an error."""
        document = self._document
        link = document.js_object(title=document.title, url=self._urls[self._access])
        with suppress(Exception):  # JsException exists only inside Pyodide.
            await document.window.navigator.share(link)


def _with_code(text: str) -> h.Child:
    """Show the parts of a message that are between backticks as code."""
    return [h.code(part) if index % 2 else part for index, part in enumerate(text.split("`"))]


def _progress(handover: KeeperHandover, status: Status, noun: str) -> str:
    """Say whether the keepers have their copies, and for how long."""
    keepers = handover.transport.keepers
    if handover.is_storing(status):
        step = (
            _("Waiting for the server…")
            if handover.is_unreachable
            else _("Storing the encrypted copy…")
        )
        return " ".join((step, _("Keep this page open.")))
    if not status.keepers:
        return _("The server has no copy yet.")
    days = min((keeper.days for keeper in keepers if keeper.keeper_id and keeper.days), default=0)
    if not days:
        return ""
    return ngettext(
        "The server deletes its copy of the {noun} if nobody opens the edit link for {n} day.",
        "The server deletes its copy of the {noun} if nobody opens the edit link for {n} days.",
        days,
        noun=noun,
    )


def _storing_error(handover: KeeperHandover, noun: str) -> str:
    failure = ""
    if handover.error:
        english = f"The last attempt failed: {error_text(handover.error)}."
        failure = translation_or(english, N_("The last attempt failed. This page tries again."))
    errors = (keeper_error_text(keeper, noun) for keeper in handover.transport.keepers)
    return next(filter(None, errors), failure)


def keep_command(
    settings: Settings, key: str, introducers: Iterable[str], keepers: Iterable[str] = ()
) -> str:
    """The command that runs a member with this data as a process; "" if none can run the app.

    :param introducers: the URLs that this page uses
    :param keepers: likewise. They relay if the process has no direct path to a device
    """
    if not settings.state:
        return ""
    resolvable = partial(_LOCAL_NAME.sub, "//localhost")
    words = (
        *("wraft", "run", "--state", settings.state),
        *(word for url in introducers for word in ("--introducer", resolvable(url))),
        *(word for url in keepers for word in ("--keeper", resolvable(url))),
        *(("--introducer-token-file", "token") if settings.token_url else ()),
        *("--data", f"{settings.name}-{cluster_name(key)[:6]}"),
    )
    # Other users of a machine can read a process's arguments, but not its environment.
    return f"WRAFT_KEY={key} {shlex.join(words)}"


def process_text(status: Status, noun: str) -> str:
    """Say that processes are here, and whether they keep the data; "" if there is none.

    A process that does not vote yet could not continue when the windows are closed.
    """
    members = {*status.voters, *status.learners} & set(status.connected)
    found = [
        member
        for member in members
        if not is_keeper(member) and status.peers.voter_priorities.get(member, 0) >= STABLE
    ]
    if not found:
        return ""
    if not set(found).intersection(status.voters):
        return _(
            "A computer that stays on is here. Wait a moment until it keeps this {noun}.", noun=noun
        )
    if len(found) == 1:
        return _("A computer that stays on is here and keeps this {noun}.", noun=noun)
    return ngettext(
        "{n} computer that stays on is here and keeps this {noun}.",
        "{n} computers that stay on are here and keep this {noun}.",
        len(found),
        noun=noun,
    )
