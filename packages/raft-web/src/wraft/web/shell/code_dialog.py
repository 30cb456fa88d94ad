"""The dialog that connects two devices without an introducer: each reads a code of the other one.

The first device shows an offer. The other one opens it as a link, or reads it in this dialog, and
shows its answer, which the first one reads.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any, Final, Protocol

from wraft.transport.common.events import PeerState
from wraft.transport.webrtc.connection_codes.code_format import is_offer
from wraft.transport.webrtc.connection_codes.code_text import find_code
from wraft.transport.webrtc.errors import CodeFault, CodeRefused
from wraft.web.notices.connection_codes import (
    NO_CAMERA,
    NO_CODE,
    NOT_FOUND,
    code_problem,
    other_session_problem,
)
from wraft.web.page.page_urls import code_link
from wraft.web.page.text import error_text
from wraft.web.page.url_fragment import format_code

if TYPE_CHECKING:
    from wraft.transport.webrtc.browser.transport import BrowserTransport
    from wraft.web.dom import JsElement
    from wraft.web.shell.services import Services

_FIRST: Final = ("Connect without internet", "1. Scan this code with the other device")
_ANSWER: Final = ("One more step", "Scan this code with the first device")
"""The headings while this device shows an offer, and while it shows an answer."""


class Scanner(Protocol):
    """See `wraft.web.page.qr_scanner.QrScanner`."""

    def scan(self, video: JsElement) -> Awaitable[str]: ...
    def stop(self, video: JsElement) -> None: ...


class Session(Protocol):
    """The running session, a `MemberSession`."""

    key: str
    transport: BrowserTransport | None


class CodeDialog:
    """The elements of the dialog.

    :param session: returns the running session; None if there is none
    :param follow: opens a fragment of this page's address
    """

    def __init__(
        self,
        services: Services,
        session: Callable[[], Session | None],
        *,
        follow: Callable[[str], None],
        scanner: Scanner,
    ) -> None:
        self._services = services
        self._document = services.document
        self._session = session
        self._follow = follow
        self._scanner = scanner
        self._peer = ""
        """The device that the last code was exchanged with, until it is connected."""
        self._video = self._document.find("part", "camera")
        self._dialog = self._document.find("part", "codes")
        # Escape closes the dialog, too.
        self._document.listen(self._dialog, "close", lambda _event: scanner.stop(self._video))

    def act(self, action: str) -> bool:
        """Handle a click or submit. False: it is not one of this dialog."""
        match action:
            case "connect-by-codes":
                self._services.spawn(self._show_offer())
            case "scan-code":
                self._services.spawn(self._scan())
            case "use-code":
                self.use(str(self._document.find("testid", "code-input").value))
            case "close-codes":
                self._dialog.close()
            case _:
                return False
        return True

    def use(self, text: str) -> None:
        """Use the code in what the user pasted or scanned."""
        session, found = self._session(), find_code(text)
        if session is None or found is None:
            self._say(NO_CODE)
        elif found.key == session.key:
            self._services.spawn(self.take(found.code))
        elif is_offer(found.code):
            self._follow(format_code(found.key, found.code))
        else:
            self._say(other_session_problem(self._services.settings.noun))

    async def take(self, code: str) -> None:
        """Use a code of this session, and show the answer if it gets one."""
        if (transport := self._transport) is None:
            return
        self._open()
        try:
            self._peer, answer = await transport.codes().take(code)
        except CodeRefused as error:
            if error.fault is CodeFault.CONNECTED:
                self._show_connected()
            else:
                await self._show_offer(code_problem(error.fault))
            return
        except OSError as error:
            self._say(f"This browser makes no connection: {error_text(error)}.")
            return
        if answer is None:
            self._show_status("Connecting…")
        else:
            self._show_code(answer, *_ANSWER)
            self._show_parts("own-code")
            self._show_status("Then the devices connect by themselves.")

    def poll(self) -> None:
        """Show whether the devices found each other. Call it once a second."""
        if not self._peer or (transport := self._transport) is None:
            return
        stats = transport.stats().get(self._peer)
        if stats is None or stats.state is PeerState.WAITING:
            self._services.spawn(self._show_offer(NOT_FOUND))
        elif stats.state is PeerState.CONNECTED:
            self._show_connected()

    @property
    def _transport(self) -> BrowserTransport | None:
        session = self._session()
        return None if session is None else session.transport

    async def _show_offer(self, problem: str = "") -> None:
        """Show a new code for whoever reads it.

        :param problem: why the last exchange has failed
        """
        if (transport := self._transport) is None:
            return
        self._document.find("part", "invite").close()
        self._open()
        self._say(problem)
        try:
            self._show_code(await transport.codes().make_offer(), *_FIRST)
        except OSError as error:
            self._say(f"This browser makes no connection: {error_text(error)}.")
            return
        self._show_parts("codes-needs", "own-code", "second-code")

    async def _scan(self) -> None:
        self._say("")
        self._document.show_part("camera", shown=True)
        try:
            text = await self._scanner.scan(self._video)
        except OSError:
            self._say(NO_CAMERA)
            return
        finally:
            self._document.show_part("camera", shown=False)
        if text:
            self.use(text)

    def _open(self) -> None:
        """Show the dialog without the results of an earlier exchange."""
        self._peer = ""
        self._say("")
        self._show_status("")
        self._document.find("testid", "code-input").value = ""
        if not self._dialog.open:
            self._dialog.showModal()

    def _show_code(self, code: str, title: str, step: str) -> None:
        import segno  # noqa: PLC0415  (a page needs it only when a code is shown)

        session = self._session()
        if session is None:
            return
        link = code_link(self._services.address, session.key, code)
        address, mark, fragment = link.partition("#")
        # In two parts: what has no lower-case letters takes a third less space.
        parts: Any = [address + mark, fragment]
        image = segno.make_qr(parts).svg_data_uri(border=2, omitsize=True)
        self._document.find("field", "own-code").setAttribute("src", image)
        self._document.find("testid", "copy-own-code").dataset.text = link
        self._document.set_text("codes-title", title, kind="field")
        self._document.set_text("codes-step", step, kind="field")

    def _show_connected(self) -> None:
        self._peer = ""
        self._say("")
        self._show_parts()
        self._document.set_text("codes-title", "Connected", kind="field")
        self._show_status(
            "Stay in this network. If the connection breaks, use two new codes: see “Invite”."
        )

    def _show_parts(self, *names: str) -> None:
        for part in ("codes-needs", "own-code", "second-code"):
            self._document.show_part(part, shown=part in names)

    def _show_status(self, text: str) -> None:
        self._document.set_text("codes-status", text)

    def _say(self, problem: str) -> None:
        """Show a problem above the field where the user can try again; "": hide the last one."""
        self._document.show_text("codes-problem", problem)
        if problem:
            self._document.find("testid", "code-input").focus()
