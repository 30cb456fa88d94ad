"""The dialog "Invite": the link to copy, to scan or to share, and more windows in this browser.

It also offers the two ways to keep the data available when all windows are closed: an encrypted
copy at the site's keepers, which the texts call "the server", or a process.
"""

from __future__ import annotations

import asyncio
import re
import shlex
import time
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from functools import partial
from math import inf
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import urlsplit

from wraft.core import PROCESS, OutcomeUnknown, RaftError, is_keeper
from wraft.core.types import KEEPING_OFF
from wraft.transport.common.cluster_key import cluster_name
from wraft.transport.keeper import OtherCopy, view_key_of
from wraft.transport.keeper.platform import Platform, Unsupported
from wraft.web import html as h
from wraft.web.notices.saving import has_data
from wraft.web.page.messages import Question, button, choice, dialog, error_text, line
from wraft.web.page.urls import introducer_urls, other_links, own_link, owner_link

if TYPE_CHECKING:
    from wraft.core import Admin, Node, Status
    from wraft.transport.keeper import KeeperTransport
    from wraft.web.document import Document
    from wraft.web.page.settings import Settings

_COPIED_TIME: Final = 1.5  # seconds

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

    :param keeping: None if the site has no keepers
    :param platform: derives the view-only link; without it the dialog offers none
    """

    def __init__(
        self, document: Document, key: str, keeping: Keeping | None, platform: Platform | None
    ) -> None:
        self._document = document
        self._noun = document.settings.noun
        self._key = key
        self._keeping = keeping
        self._is_open = False
        self._kind = "edit"
        self._urls = {"edit": own_link(document.address, key, document.settings.link).url}
        self._codes: dict[str, str] = {}
        """The QR code of each kind of link that the dialog has shown."""
        self._copied = ""
        if platform is not None:
            document.spawn(self._offer_view_link(platform))

    async def _offer_view_link(self, platform: Platform) -> None:
        with suppress(Unsupported):  # An old browser still has the edit link.
            view_key = await view_key_of(self._key, platform)
            self._urls["view"] = own_link(self._document.address, str(view_key)).url
            self._document.redraw()

    def open(self) -> None:
        self._is_open = True
        if self._keeping is not None:
            self._keeping.on_invite()
        asyncio.get_running_loop().call_later(_CODE_DELAY, self._make_code)

    def close(self) -> None:
        self._is_open = False

    def view(
        self, status: Status, error: str, new_link: Callable[[], None] | None, *, is_owner: bool
    ) -> h.Element:
        """Return the dialog.

        :param error: why no other device can connect now, or ""
        :param new_link: opens the dialog that makes a new link, if that is possible
        """
        content = self._is_open and self._content(status, error, new_link, is_owner=is_owner)
        return dialog("invite", content, self.close, closedby="any")

    def _content(
        self, status: Status, error: str, new_link: Callable[[], None] | None, *, is_owner: bool
    ) -> h.Child:
        keeping, title = self._keeping, self._document.data_title
        if len(title) > _MAX_TITLE:
            title = f"{title[: _MAX_TITLE - 1].rstrip()}…"
        heading = f"Invite to “{title}”" if title else f"Invite to this {self._noun}"
        is_cut_off = not (status.keepers or self._document.has_webrtc())  # No link would work.
        is_ready = not is_cut_off and (keeping is None or keeping.is_ready)
        has_link = self._kind == "edit" or bool(status.keepers)  # Viewers read from the keepers.
        can_share = is_ready and has_link and hasattr(self._document.window.navigator, "share")
        ways = (
            "view" in self._urls and self._kinds(),
            self._explain(status),
            # Keepers relay between devices that have no direct path.
            h.div(self._link("" if status.keepers else error), hidden=not has_link),
            self._kind == "edit" and (self._process(status), self._other_windows()),
            self._owner_link(is_owner=is_owner),
        )
        return (
            h.h2(heading, id="raft-invite"),
            keeping is not None and keeping.view(status, may_choose=is_owner),
            is_cut_off and line("cut-off", error, "problem", "status"),
            h.div(ways, hidden=not is_ready),
            h.p(
                new_link and button("Make a new link…", "new-link", new_link, "text"),
                can_share and button("Send…", "share", self._share, ""),
                button("Done", "close-invite", self.close, ""),
                class_="buttons",
            ),
        )

    def _kinds(self) -> h.Element:
        radio = partial(h.input, type="radio", name="link", on_change=self._choose)
        labels = [
            h.label(
                radio(value=kind, checked=kind == self._kind, data_testid=f"link-to-{kind}"),
                " Edit link" if kind == "edit" else " View-only link",
            )
            for kind in self._urls
        ]
        return h.div(labels, class_="kinds", role="radiogroup", aria_label="What the link allows")

    def _explain(self, status: Status) -> h.Child:
        """Say what the link allows, and when it works."""
        noun = self._noun
        if self._kind == "view" and status.keepers:
            return h.p(
                f"Everybody who has this link can read the {noun}, with all its changes. They "
                "cannot change anything."
            )
        if self._kind == "view":
            how = (
                "An owner can choose “Always available”."
                if self._keeping
                else "This site has none."
            )
            text = f"A view-only link needs a server that stores the {noun}. {how}"
            return h.p(text, class_="together", data_testid="view-needs-keeper")
        allows = h.p(
            f"Everybody who has this link can read and change the {noun}. Send it only to people "
            "you trust."
        )
        together = h.p(
            h.strong("You must be there together."),
            " Keep this page open until the others have opened the link. Later, too, changes reach "
            f"them only while most of you have the {noun} open.",
            class_="together",
            data_testid="together",
        )
        return allows, not (status.keepers or process_text(status, noun)) and together

    def _link(self, error: str) -> h.Child:
        url, code = self._urls[self._kind], self._codes.get(self._kind)
        is_local = _LOCAL.match(urlsplit(url).netloc) is not None
        return (
            is_local and h.p("Only this computer can open it, because the site runs here."),
            line("invite-error", error, "problem", "status"),
            h.div(
                h.input(readonly=True, value=url, aria_label="Link", data_testid="invite-link"),
                self._copy_button("copy-link", url, "copy primary", autofocus=True),
                class_="copied",
            ),
            h.img(src=code, class_="code", alt="The link as a QR code", data_testid="code"),
        )

    def _process(self, status: Status) -> h.Child:
        """Say how a process keeps the data, unless keepers do."""
        noun, settings, quiet = self._noun, self._document.settings, partial(h.p, class_="quiet")
        introducers = introducer_urls(settings.introducer, self._document.address)
        command = keep_command(settings, self._key, introducers)
        if status.keepers or not command:
            return None
        ask = "Ask the owner of this site for a token, and save it in the file "
        summary = f"Keep this {noun} reachable when everybody leaves"
        return h.details(
            h.summary(summary, data_testid="always-there"),
            line("process-here", process_text(status, noun), "", "status"),
            quiet(
                f"Others get this {noun} only while a device with a copy is here. Run this on a "
                "computer that stays on, such as a home server:"
            ),
            settings.token_url and quiet(ask, h.code("token"), " there."),
            h.div(
                h.code(command, tabindex=0, data_testid="keep-command"),
                self._copy_button("copy-command", command, "copy"),
                class_="copied",
            ),
            quiet(
                "It needs ", h.code("wraft"), " and this app. Ask the owner of this site for both."
            ),
            quiet(
                f"One such computer keeps the {noun} even if every browser deletes its copy. "
                "Changes then need that computer, and no other device. With three, one of them may "
                "fail."
            ),
        )

    def _owner_link(self, *, is_owner: bool) -> h.Child:
        if not self._document.settings.entry:  # `join` cannot remove it from the address.
            return None
        if not is_owner:
            return h.p(
                "If you are an owner, open your owner link for more options.", class_="quiet"
            )
        url = owner_link(self._document.address, self._key)
        return h.details(
            h.summary("Your owner link", data_testid="for-owners"),
            h.p(
                "Keep it for your other devices, and do not send it to guests. Whoever opens it "
                f"can change where the {self._noun} is stored, and make a new link.",
                class_="quiet",
            ),
            h.div(
                h.input(
                    readonly=True, value=url, aria_label="Owner link", data_testid="owner-link"
                ),
                self._copy_button("copy-owner-link", url, "copy"),
                class_="copied",
            ),
        )

    def _other_windows(self) -> h.Child:
        links = [
            h.li(h.a(link.host, href=link.url, target="_blank", data_testid="member-link"))
            for link in other_links(
                self._document.address, self._document.settings.hosts, self._key
            )
        ]
        return bool(links) and h.details(
            h.summary("More windows in this browser", data_testid="other-windows"),
            h.p(
                "To try it out alone, open these links in new windows. Each one acts as another "
                "device.",
                class_="quiet",
            ),
            h.ul(links, class_="rows"),
        )

    def _copy_button(self, name: str, text: str, kind: str, **more: object) -> h.Element:
        label = "Copied" if text == self._copied else "Copy"
        return button(label, name, partial(self._copy, text), kind, **more)

    def _choose(self, kind: str) -> None:
        self._kind = kind
        self._make_code()

    def _make_code(self) -> None:
        import segno  # noqa: PLC0415  (a page needs it only when the dialog is opened)

        if self._kind not in self._codes:
            code = segno.make_qr(self._urls[self._kind], error="m")
            self._codes[self._kind] = code.svg_data_uri(border=2, omitsize=True)
            self._document.redraw()

    async def _copy(self, text: str) -> None:
        try:
            await self._document.window.navigator.clipboard.writeText(text)
        except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
            message = f"The browser refused to copy: {error_text(error)}."
            self._document.messages.show(message, "note")
            return
        self._copied = text
        self._document.redraw()
        await asyncio.sleep(_COPIED_TIME)
        self._copied = ""

    async def _share(self) -> None:
        """Open the device's share sheet. Cancelling it is not an error."""
        document = self._document
        link = document.js_object(title=document.title, url=self._urls[self._kind])
        with suppress(Exception):  # JsException exists only inside Pyodide.
            await document.window.navigator.share(link)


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
    # Other users of a machine can read a process's arguments, but not its environment.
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


# --- where the data is stored ---------------------------------------------------------------------


RETRY_INTERVAL: Final = 60.0
"""Seconds between two automatic attempts to give a copy to the keepers."""

CONNECT_TIME: Final = 3.0
"""Seconds before a disconnected keeper is reported."""


class Keeping:
    """Shows and applies the choice of where the data is kept. Only for sites with keepers.

    Unless someone has opted out, the leader stores a copy at the keepers as soon as the data is
    used. A link therefore works however it was sent, even after a new link or a forced recovery.

    :param empty: the app's state before any change
    """

    def __init__(
        self, document: Document, node: Node[Any, Any], transport: KeeperTransport, empty: object
    ) -> None:
        self._document = document
        self._noun = document.settings.noun
        self._node = node
        self._transport = transport
        self._empty = empty
        self._has_invited = False
        self._one_at_a_time = asyncio.Lock()
        self._changes: list[bool] = []
        """For the change in flight and those that wait for it: whether it turns keeping on."""
        self._failure = ""
        self._started = self._next_attempt = time.monotonic()

    def on_invite(self) -> None:
        """Call this when the dialog opens."""
        self._failure, self._has_invited, self._next_attempt = "", True, 0.0
        self.poll(self._node.status())

    async def keep(self) -> None:
        """Store a copy at the keepers without the dialog. See `KeeperTransport.keep`."""
        async with self._one_at_a_time:
            await self._transport.keep(self._node.admin)

    def poll(self, status: Status) -> None:
        """As the leader, give a copy to each keeper that needs one. Call this periodically."""
        keepers = self._transport.keepers
        # Until the latest configuration is applied, the metadata may lack the latest choice.
        may_decide = status.leader == status.node_id and has_data(status) and not status.closed
        is_due = may_decide and self.is_ready and time.monotonic() >= self._next_attempt
        lacks_copy = any(one.keeper_id not in status.keepers for one in keepers)
        is_possible = is_due and lacks_copy and all(one.connected for one in keepers)
        if is_possible and self._is_chosen(status) and self._is_used(status):
            self._next_attempt = time.monotonic() + RETRY_INTERVAL
            self._start(self._transport.keep, keeps=True)

    def _is_chosen(self, status: Status) -> bool:
        """Whether "Always available" applies. Processes may lack the keepers, so they opt in."""
        if self._changes:
            return self._changes[-1]
        is_off = KEEPING_OFF in self._node.admin.metadata or process_text(status, self._noun)
        return bool(status.keepers) or not is_off

    def _is_used(self, status: Status) -> bool:
        """Whether the data is worth a copy. A visitor who only looks costs the keepers nothing."""
        is_shared = len({*status.voters, *status.learners, *status.tombstones}) > 1
        return self._has_invited or is_shared or self._node.state != self._empty

    @property
    def is_ready(self) -> bool:
        """Whether no change is in flight. Until then the dialog has no link to send."""
        return not self._changes

    def view(self, status: Status, *, may_choose: bool) -> h.Child:
        """Render the choice and its progress."""
        is_chosen, state = self._is_chosen(status), ""
        if self._changes:
            state = "Storing the encrypted copy…" if is_chosen else "Deleting the copy…"
        elif status.keepers:
            state = self._expiry()
        elif is_chosen:
            why = next((f"{one.error} " for one in self._transport.keepers if one.error), "")
            state = f"The server has no copy yet. {why}This page keeps trying to store one."
        # A click also counts on what is checked. With `on_change`, the view decides what that is.
        radio = partial(choice, name="keeping", on_change=lambda _: None)
        choices = h.fieldset(
            h.legend(f"Where is this {self._noun} stored?"),
            radio(
                "Always available",
                "An encrypted copy stays on this site's server, which cannot read it.",
                checked=is_chosen,
                on_click=self._keep,
                data_testid="keep-on-server",
            ),
            radio(
                "Only on our devices",
                "Works while most of them are open."
                if self._document.has_webrtc()
                else "This browser cannot connect to them directly.",
                disabled=not self._document.has_webrtc(),
                checked=not is_chosen,
                on_click=self._ask_to_stop,
                data_testid="keep-on-devices",
            ),
            class_="choice",
        )
        return (
            may_choose and choices,
            line("keeping-state", state, "quiet", "status"),
            line("keeping-error", self._failure, "problem", "alert"),
        )

    def _expiry(self) -> str:
        keepers = self._transport.keepers
        days = min((one.days for one in keepers if one.keeper_id and one.days), default=0)
        unused = f"if nobody opens the edit link for {days} days"
        return f"The server deletes its copy of the {self._noun} {unused}." if days else ""

    def lacks_copy(self) -> bool:
        """Whether a majority of the keepers says that it has no copy at all."""
        keepers = self._transport.keepers
        return 2 * sum(one.connected and one.keeper_id is None for one in keepers) > len(keepers)

    def is_gone(self, status: Status) -> bool:
        """Whether the keepers lack the copy of a kept cluster."""
        waits = status.leader is None and status.error is None
        return bool(status.keepers) and waits and self.lacks_copy()

    def notice(self, status: Status) -> str:
        """Say why a majority of the keepers stores no changes; "" if that is not known."""
        keepers = self._transport.keepers
        is_closed = status.closed or any(one.is_closed for one in keepers)  # `NewLink` says that.
        if not status.keepers or status.error is not None or is_closed:
            return ""
        if self.is_gone(status):
            return f"The server no longer has this {self._noun}. This device still has a copy."
        errors = [one.error for one in keepers if one.error]
        return errors[0] if 2 * len(errors) > len(keepers) else ""

    def opening_error(self) -> str:
        """Say why this device cannot know whether the keepers have the data; "" if it can."""
        keepers = self._transport.keepers
        if time.monotonic() - self._started < CONNECT_TIME or any(one.connected for one in keepers):
            return ""
        server = f"The server, which may have this {self._noun},"
        silent = f"{server} cannot be reached. This page tries again."
        return next((one.error for one in keepers if one.error), silent)

    def _keep(self) -> None:
        if not (self._changes[-1] if self._changes else self._node.status().keepers):
            self._start(self._transport.keep, keeps=True)

    def _ask_to_stop(self) -> None:
        status = self._node.status()
        if not (self._changes or any(map(is_keeper, status.voters + status.learners))):
            if KEEPING_OFF not in self._node.admin.metadata:  # There is no copy to delete.
                self._start(lambda admin: admin.set_keepers(()), keeps=False)
            return
        lines = (
            f"The {self._noun} stays on this device.",
            "The others get changes again when they open it while this device is here.",
            "From then on, people must be here at the same time, and view-only links stop working.",
            "Browsers that cannot connect to others directly lose access.",
        )
        self._document.dialog.ask(
            Question("Delete the copy on the server?", lines, "Delete it there", "Keep it"),
            lambda: self._start(self._transport.stop_keeping, keeps=False),
        )

    def _ask_to_replace(self) -> None:
        lines = (
            f"The server has another version of this {self._noun}.",
            "To see it, open the link on a device that has never had it.",
            "If you replace it, the changes that only that version has are deleted on the server.",
        )
        self._document.dialog.ask(
            Question("Replace the copy on the server?", lines, "Replace it", "Change nothing"),
            lambda: self._start(partial(self._transport.keep, replace=True), keeps=True),
        )

    def _start(self, change: Callable[[Admin], Awaitable[object]], *, keeps: bool) -> None:
        async def run() -> None:
            try:
                async with self._one_at_a_time:
                    self._failure = ""
                    await change(self._node.admin)
            except OtherCopy:
                self._next_attempt = inf  # Ask only once.
                self._ask_to_replace()
            except RaftError as error:
                self._failure = f"This did not work: {error_text(error)}. Nothing is lost."
                if isinstance(error, OutcomeUnknown):  # It may have deleted another copy.
                    self._failure = "This did not finish. Try again. This device has lost nothing."
                if not keeps and KEEPING_OFF in self._node.admin.metadata:
                    self._failure = "The server does not answer. Its copy is deleted when it does."
            finally:
                del self._changes[0]
                self._document.redraw()

        self._changes.append(keeps)
        self._document.spawn(run())
        self._document.redraw()
