"""The page of a link to view: the app, live, without a member. It stores nothing."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Awaitable, Callable, Iterable, Sequence
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, Any, Final, NamedTuple, TypeAlias, cast

from wraft.core import RaftError, Refused, Role, SourceStatus, Status, Viewer, WrongApp
from wraft.web.app import Commands, L, Person
from wraft.web.page.messages import error_text
from wraft.web.page.urls import format_fragment
from wraft.web.shell.member_display import DrawScheduler
from wraft.web.shell.opening_screen import STUCK_AFTER, nobody_text
from wraft.web.shell.window_member import Countdowns

if TYPE_CHECKING:
    from wraft.transport.common.view_key import ViewKey
    from wraft.web.app import FullRoom, Page
    from wraft.web.services import Services

_log = logging.getLogger("wraft.web")

Source: TypeAlias = Callable[[Viewer[Any], Callable[[SourceStatus], None]], Awaitable[object]]
"""Feeds a viewer of its own, and reports its status, until it is cancelled."""

_NOBODY: Final = Person("viewer", "Viewer", "#6a7080", "")


class Replica(NamedTuple):
    """What one source has."""

    viewer: Viewer[Any]
    status: SourceStatus


def choose_replica(replicas: Iterable[Replica], shown: Viewer[Any] | None) -> Replica | None:
    """Return the newest that has data. Of two clusters, a live one wins, and then `shown`."""

    def position(replica: Replica) -> tuple[int, int, bool]:
        viewer = replica.viewer
        return viewer.configuration.generation, viewer.index, replica.status.is_live

    ready = [replica for replica in replicas if replica.status.has_data]
    if not ready:
        return None
    first = max(ready, key=lambda one: (one.status.is_live, one.viewer is shown))
    cluster = first.viewer.configuration.cluster
    return max((one for one in ready if one.viewer.configuration.cluster == cluster), key=position)


class Viewing:
    """Runs the sources, and draws the app and its bar."""

    def __init__(self, services: Services, page: Page, key: ViewKey, route: str) -> None:
        self.key = key
        self._services = services
        self._document = services.document
        self._noun = services.settings.noun
        self._page = page
        self._replicas: list[Replica] = []
        self._scheduler = DrawScheduler(
            self._draw, self._document.is_hidden, asyncio.get_running_loop()
        )
        self._room = ViewerRoom(services, key, route, page.make_state(), self._on_change)
        self._is_mounted = self._app_changed = False
        self._began = time.monotonic()

    async def run(self, sources: Sequence[Source]) -> None:
        """Show the data until the page is closed."""
        self._document.show_screen("opening")
        running = []
        for number, source in enumerate(sources):
            viewer = Viewer(self._page.make_state())
            viewer.observe(self._on_change)
            self._replicas.append(Replica(viewer, SourceStatus()))
            running.append(source(viewer, partial(self._on_status, number)))
        self._scheduler.request()
        await asyncio.gather(*running)

    def set_route(self, route: str) -> None:
        """The route in the URL has changed."""
        self._room.route = route
        self._on_change()

    def poll(self) -> None:
        """Update what no event reports. Call it now and then, also while the window is hidden."""
        self._scheduler.request()
        self._scheduler.flush()

    def _on_status(self, number: int, status: SourceStatus) -> None:
        self._replicas[number] = self._replicas[number]._replace(status=status)
        self._on_change()

    def _on_change(self) -> None:
        self._app_changed = True
        self._scheduler.request()

    def _draw(self) -> None:
        document, room = self._document, self._room
        if document.screen == "error":
            return
        if error := next(filter(None, (one.viewer.problem for one in self._replicas)), None):
            document.show_part("view-bar", shown=False)
            document.show_error(*self._explain(error))
            return
        chosen = choose_replica(self._replicas, room.viewer)
        if chosen is not None and self._app_changed:
            room.viewer, self._app_changed = chosen.viewer, False
            self._draw_app()
        is_replaced = any(one.status.is_replaced for one in self._replicas)
        is_live = chosen is not None and chosen.status.is_live and not is_replaced
        sentence = self._describe(is_live=is_live, is_replaced=is_replaced)
        if self._is_mounted:
            document.set_text("view-state", sentence)
            document.find("field", "view-lamp").className = "lamp safe" if is_live else "lamp"
        else:
            document.set_text("opening", sentence)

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

    def _describe(self, *, is_live: bool, is_replaced: bool) -> str:
        noun = self._noun
        if is_live:
            return "Changes appear as they are made."
        if is_replaced:
            return f"This {noun} has a new link, and this one shows no more changes. Ask for it."
        problem = next(filter(None, (one.status.problem for one in self._replicas)), "")
        if self._document.is_offline():
            problem = "This device is offline."
        if self._is_mounted:
            nobody = f"Nobody who has this {noun} is here. Ask whether there is a new link."
            return f"It may be out of date. {problem or nobody}"
        if time.monotonic() - self._began < STUCK_AFTER:
            return f"Looking for the {noun}…"
        if not problem and any(one.viewer.index for one in self._replicas):
            return f"Getting the {noun}…"
        return f"{problem} This page keeps trying." if problem else nobody_text(noun)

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
    viewer: Viewer[Any] | None = None
    """Set it before the app is mounted."""

    def __init__(
        self, services: Services, key: ViewKey, route: str, state: Any, refresh: Callable[[], None]
    ) -> None:
        self._services = services
        self._key = key
        self._locals: dict[object, Any] = {}
        self.route = route
        self.refresh = refresh
        self.do: Any = Commands(type(state), self.propose)
        self.seconds_until = Countdowns(time.time, refresh).seconds_until

    @property
    def state(self) -> Any:
        return self.viewer and self.viewer.state

    optimistic_state = state

    @property
    def status(self) -> Status:
        index, term = (self.viewer.index, self.viewer.term) if self.viewer else (0, 0)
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
