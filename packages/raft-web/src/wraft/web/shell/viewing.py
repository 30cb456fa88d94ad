"""The page of a link to view: the app, live from the keepers. It runs no member."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Awaitable, Callable, Iterable, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Any, Final, cast

from wraft.core import RaftError, Refused, Role, Status, Viewer, WrongApp
from wraft.transport.keeper import SourceStatus, follow
from wraft.web.app import Commands, L, Person
from wraft.web.page.messages import error_text
from wraft.web.page.urls import format_fragment
from wraft.web.shell.member_display import DrawScheduler
from wraft.web.shell.opening_screen import STUCK_AFTER
from wraft.web.shell.window_member import Countdowns

if TYPE_CHECKING:
    from wraft.transport.common.cluster_key import ViewKey
    from wraft.transport.keeper import Token
    from wraft.transport.keeper.platform import Platform
    from wraft.web.app import FullRoom, Page
    from wraft.web.services import Services

_log = logging.getLogger("wraft.web")

_NOBODY: Final = Person("viewer", "Viewer", "#6a7080", "")


class Viewing:
    """Follows the keepers, and draws the app and its bar."""

    def __init__(self, services: Services, page: Page, key: ViewKey, route: str) -> None:
        self.key = key
        self._services = services
        self._document = services.document
        self._noun = services.settings.noun
        self._page = page
        self._viewer = Viewer(page.make_state())
        self._viewer.observe(self._on_change)
        self._status = SourceStatus()
        self._scheduler = DrawScheduler(
            self._draw, self._document.is_hidden, asyncio.get_running_loop()
        )
        self._room = ViewerRoom(services, key, route, self._viewer, self._on_change)
        self._is_mounted = self._app_changed = False
        self._began = time.monotonic()

    async def run(self, keepers: Sequence[str], platform: Platform, token: Token | None) -> None:
        """Show the data that the keepers at these URLs have, until the page is closed."""
        if not keepers:
            self._document.show_error(
                f"A link to view needs a server that stores the {self._noun}. This site has none.",
                "Ask its sender for the link to edit.",
            )
            return
        self._document.show_screen("opening")
        self._scheduler.request()
        await follow(self._viewer, self.key, keepers, platform, report=self._on_status, token=token)

    def set_route(self, route: str) -> None:
        """The route in the URL has changed."""
        self._room.route = route
        self._on_change()

    def poll(self) -> None:
        """Update what no event reports. Call it now and then, also while the window is hidden."""
        self._scheduler.request()
        self._scheduler.flush()

    def _on_status(self, status: SourceStatus) -> None:
        self._status = status
        self._on_change()

    def _on_change(self) -> None:
        self._app_changed = True
        self._scheduler.request()

    def _draw(self) -> None:
        document, status = self._document, self._status
        if document.screen == "error":
            return
        if error := self._viewer.problem:
            document.show_part("view-bar", shown=False)
            document.show_error(*self._explain(error))
            return
        if status.has_data and self._app_changed:
            self._app_changed = False
            self._draw_app()
        if self._is_mounted:
            is_live = status.is_live and not status.is_replaced
            document.set_text("view-state", self._describe(status))
            document.find("field", "view-lamp").className = "lamp safe" if is_live else "lamp"
        else:
            document.set_text("opening", self._describe(status))

    def _draw_app(self) -> None:
        try:
            if self._is_mounted:
                self._page.refresh()
                return
            self._is_mounted, document = True, self._document
            document.show_screen("running")
            document.show_part("view-bar", shown=True)
            # It disables all buttons and fields in it, also of an app that ignores `can_write`.
            root = document.make("fieldset", "raft-read-only", disabled="", role="none")
            document.app_root.replaceChildren(root)
            self._page.mount(cast("FullRoom[Any]", self._room), root)
            self._page.refresh()
        except Exception as error:  # noqa: BLE001  (the app's code)
            self._room.report(error)

    def _describe(self, status: SourceStatus) -> str:
        noun = self._noun
        if status.is_replaced:
            return f"This {noun} has a new link, and this one shows no more changes. Ask for it."
        if status.is_live:
            return "Changes appear as they are made."
        if status.has_no_copy:
            return "It may be out of date. " * self._is_mounted + (
                f"A link to view works only while the server stores the {noun}, and it does not. "
                "Ask the sender to choose “Always available” under “Invite”."
            )
        problem = "This device is offline." if self._document.is_offline() else status.problem
        if self._is_mounted:
            return f"It may be out of date. {problem}".strip()
        if problem and time.monotonic() - self._began >= STUCK_AFTER:
            return f"{problem} This page keeps trying."
        return f"Getting the {noun}…" if self._viewer.index else f"Looking for the {noun}…"

    def _explain(self, error: RaftError) -> tuple[str, str]:
        if isinstance(error, WrongApp):
            return "This link belongs to another app.", "Ask its sender for the whole link."
        _log.warning("The data cannot be shown: %s", error)
        return (
            f"This version of the page cannot show the {self._noun} as it is now.",
            "Try again to get the newest version. If that does not help, tell the link's sender.",
        )


class ViewerRoom:
    """A `wraft.web.Room`, which documents the methods. It refuses all commands."""

    can_write = False
    changes = people = ()
    me = _NOBODY

    def __init__(
        self,
        services: Services,
        key: ViewKey,
        route: str,
        viewer: Viewer[Any],
        refresh: Callable[[], None],
    ) -> None:
        self._services = services
        self._key = key
        self._viewer = viewer
        self._locals: dict[object, Any] = {}
        self.route = route
        self.refresh = refresh
        self.do: Any = Commands(type(viewer.state), self.propose)
        self.seconds_until = Countdowns(time.time, refresh).seconds_until

    @property
    def state(self) -> Any:
        return self._viewer.state

    optimistic_state = state

    @property
    def status(self) -> Status:
        index, term = self._viewer.index, self._viewer.term
        return Status(
            node_id=self.me.id,
            role=Role.LEARNER,
            term=term,
            leader=None,
            voted_for=None,
            commit_index=index,
            applied_index=index,
            last_log_index=index,
            last_log_term=term,
            durable_index=0,
            snapshot_index=0,
            first_log_index=index + 1,
            voters=(),
            outgoing=(),
            learners=(),
            target_size=0,
            connected=(),
            fault_tolerance=0,
            problem=None,
            progress={},
        )

    def propose(self, _command: Any) -> asyncio.Future[Any]:
        future: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
        future.set_exception(Refused(self._refuse()))
        future.exception()  # without this asyncio warns if the app never awaits it
        return future

    async def ask_name(self) -> bool:
        self._refuse()
        return False

    def confirm(self, question: str, yes: str = "OK") -> Awaitable[bool]:
        return self._services.dialog.confirm(question, yes)

    def _refuse(self) -> str:
        noun = self._services.settings.noun
        sentence = f"You can only look at this {noun}. To change it, ask for the link to edit."
        self._services.messages.dismiss(sentence)
        self._services.messages.show(sentence, "note")
        return sentence

    def report(self, error: Exception) -> None:
        if not isinstance(error, RaftError):
            _log.error("The app's page has an error", exc_info=error)
            self._services.messages.show(
                f"A part of this page has an error, and may show too little: {error_text(error)}."
            )

    def link(self, route: str) -> str:
        return format_fragment(str(self._key), route)

    def set_title(self, title: str, contents: Iterable[str] = ()) -> None:
        self._services.document.set_data_title(title or ", ".join(islice(contents, 3)))

    def name_of(self, _person: str) -> str:
        return "Somebody"

    def local(self, kind: Callable[[], L]) -> L:
        if kind not in self._locals:
            self._locals[kind] = kind()
        return cast("L", self._locals[kind])

    def observe_messages(self, _callback: object) -> Callable[[], None]:
        return lambda: None

    def send_message(self, data: bytes, to: str | None = None) -> None:
        """Nobody gets it."""

    def set_activity(self, activity: str) -> None:
        """Nobody sees it."""

    def discard(self, change: object) -> None:
        """There are no changes."""
