"""The dialog that connects two devices without an introducer: each reads a code of the other one.

The first device shows an offer. The other one opens it as a link, or reads it in this dialog, and
shows its answer, which the first one reads.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Final

from wraft.transport.common import PeerState
from wraft.transport.webrtc import CodeFault, CodeRefused, find_code
from wraft.transport.webrtc.connection_codes import is_offer
from wraft.web.page.messages import error_text
from wraft.web.page.urls import code_link, format_code

if TYPE_CHECKING:
    from wraft.transport.webrtc.browser.transport import BrowserTransport
    from wraft.web.page.qr_scanner import QrScanner
    from wraft.web.services import Services
    from wraft.web.shell.member_runner import MemberRunner

_FIRST: Final = ("Connect without internet", "1. Scan this code with the other device")
_ANSWER: Final = ("One more step", "Scan this code with the first device")
"""The headings while this device shows an offer, and while it shows an answer."""

NO_CODE: Final = (
    "This is not a whole code. Scan it again, or copy it again on the other device and paste all "
    "of it."
)
NOT_FOUND: Final = (
    "The devices did not find each other. Connect both to the same Wi-Fi, or one to the hotspot of "
    "the other. Then begin again with new codes."
)
NO_CAMERA: Final = (
    "This page cannot use a camera here. Copy the code on the other device and paste it instead."
)

FAULTS: Final = {
    CodeFault.INCOMPLETE: NO_CODE,
    CodeFault.OWN: (
        "This is the code of this device. Use the one that the other device shows when it has "
        "scanned this one."
    ),
    CodeFault.OUTDATED: (
        "This code answers an older one. Let the other device scan the code that you see here, "
        "then use its new one."
    ),
}
"""Why a code cannot be used, and what to do."""


class CodeDialog:
    """The elements of the dialog.

    :param runner: returns the runner of this window's member; None if there is none
    :param follow: opens a fragment of this page's address
    """

    def __init__(
        self,
        services: Services,
        runner: Callable[[], MemberRunner | None],
        *,
        follow: Callable[[str], None],
        scanner: QrScanner,
    ) -> None:
        self._services = services
        self._document = services.document
        self._runner = runner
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
        runner, found = self._runner(), find_code(text)
        if runner is None or found is None:
            self._say(NO_CODE)
        elif found.key == runner.key:
            self._services.spawn(self.take(found.code))
        elif is_offer(found.code):
            self._follow(format_code(found.key, found.code))
        else:
            self._say(
                f"This code belongs to another {self._services.settings.noun}. Let the other "
                "device scan the code you see here."
            )

    async def take(self, code: str) -> None:
        """Use a code of this cluster, and show the answer if it gets one."""
        if (transport := self._transport) is None:
            return
        self._open()
        try:
            self._peer, answer = await transport.codes().take(code)
        except CodeRefused as error:
            if error.fault is CodeFault.CONNECTED:
                self._show_connected()
            else:
                await self._show_offer(FAULTS[error.fault])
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
        runner = self._runner()
        return None if runner is None else runner.transport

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

        runner = self._runner()
        if runner is None:
            return
        link = code_link(self._services.address, runner.key, code)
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
