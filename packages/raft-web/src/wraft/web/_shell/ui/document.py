"""The page around an app: its screens and regions, and what all parts of the shell share.

`_static/page.html` has what must work before Python runs, and an empty element for each *region*.
A region shows a view, which is a function that returns `wraft.web.html` elements, as an app's does.
"""

from __future__ import annotations

import asyncio
import json
import logging
from collections.abc import Callable, Coroutine
from functools import partial
from typing import TYPE_CHECKING, Any, Final, Literal

from wraft.core import InvalidConfig, RaftError
from wraft.core.errors import StorageInUse
from wraft.web._i18n import _, format_date
from wraft.web._shell.page.urls import PageAddress
from wraft.web._shell.storage.data_file import file_name
from wraft.web._shell.storage.storage_manager import StorageManager
from wraft.web._shell.ui.errors import ErrorScreen, Update, error_screen
from wraft.web._shell.ui.messages import ConfirmDialog, MessageBar, error_text
from wraft.web._view.rendering import Root

if TYPE_CHECKING:
    from wraft.web._shell.page.settings import Settings
    from wraft.web.app import FullRoom, Page
    from wraft.web.html import Child

_log = logging.getLogger("wraft.web")

Screen = Literal["loading", "overview", "opening", "running", "error"]
Region = Literal["overview", "opening", "messages", "old-version", "bar"]

MIN_INTERVAL: Final = 0.05
"""Seconds between redraws under load, when 60 a second would take a fifth of the CPU."""
FRAME: Final = 0.016
"""Seconds between the first two redraws after a pause, because one action often causes both."""


class Document:
    """The page-wide state that all parts of the shell share.

    :param window: JavaScript's `window`
    :param screens: the functions in `boot.mjs` that show screens and update the page; None if
        the page uses `join`
    """

    def __init__(self, settings: Settings, window: Any, screens: Any = None) -> None:
        location = window.location
        navigator = window.navigator
        self.settings = settings
        self.window = window
        self.address = PageAddress(
            location.protocol, location.hostname, location.port, location.pathname
        )
        self.storage_manager = StorageManager(
            getattr(navigator, "storage", None), getattr(navigator, "permissions", None)
        )
        self.messages = MessageBar(partial(self.draw, "messages"))
        self.dialog = ConfirmDialog(partial(self.draw, "messages"))
        self.screen: Screen = "loading"
        self.update: Update = "manual" if screens is None else "checking"
        self.app: Page | None = None
        """The app, while it is shown."""
        self.has_app_failed = False
        self.has_fragile_changes = False
        """Whether local storage had no space for a pending change."""
        self._was_active = getattr(getattr(navigator, "userActivation", None), "hasBeenActive", 0)
        self._dom = window.document
        self._screens = screens
        self._title = self.title
        self._tasks: set[asyncio.Task[None]] = set()
        self._roots: dict[Region, Root] = {}
        self._views: dict[Region, Callable[[], Child]] = {
            "messages": lambda: (self.messages.view(), self.dialog.view())
        }
        loop = asyncio.get_event_loop()
        # Separate, so that a command draws only the app.
        self._shell_drawing = DrawScheduler(self._draw_shell, self.is_hidden, loop)
        self._app_drawing = DrawScheduler(self._draw_app, self.is_hidden, loop)
        self.redraw: Callable[[], None] = self._shell_drawing.request
        """Draws the bar and the opening screen soon."""
        self.refresh_app: Callable[[], None] = self._app_drawing.request
        """Draws the app soon."""
        self.cancel_refresh = self._app_drawing.cancel

    # --- screens and regions --------------------------------------------------------------------

    def show_screen(self, screen: Screen) -> None:
        """Show one screen; "running" is the app."""
        self.screen = screen
        if self._screens is not None:
            self._screens.showScreen(screen)

    def show_error(self, error: ErrorScreen) -> None:
        """Show the error screen. Its button reloads the page."""
        self.clear("bar")
        self.screen = "error"
        if self._screens is not None:
            self._screens.showError(*error)

    def show(self, region: Region, view: Callable[[], Child]) -> None:
        """Show a view in a region. It is drawn now, and after each of its handlers."""
        self._views[region] = view
        self.draw(region)

    def clear(self, region: Region) -> None:
        self.show(region, tuple)

    def draw(self, region: Region) -> None:
        if region not in self._roots and (element := self._find(region)):
            self._roots[region] = Root(
                element,
                partial(self._view, region),
                refresh=partial(asyncio.get_event_loop().call_soon, self.draw, region),
                report=self._fail,
            )
        if region in self._roots and region in self._views:
            self._roots[region].draw()

    def _find(self, region: Region) -> Any:
        return self._dom.querySelector(f'#raft-shell [data-region="{region}"]')

    def _view(self, region: Region) -> Child:
        return self._views.get(region, tuple)()

    def _draw_shell(self) -> None:
        self.draw("bar")
        if self.screen == "opening":
            self.draw("opening")

    def flush(self) -> None:
        """Perform any requested redraws. Call this periodically, or a hidden window never draws."""
        self._shell_drawing.flush()
        self._app_drawing.flush()

    # --- the app --------------------------------------------------------------------------------

    def show_app(self, page: Page, room: FullRoom[Any]) -> None:
        self.app = page
        self.show_screen("running")
        root = self._dom.getElementById("app-root")
        if not room.can_write:  # This also disables the controls of an app that ignores it.
            root.innerHTML = '<fieldset class="raft-read-only" role="none" disabled></fieldset>'
            root = root.firstChild
        try:
            page.mount(room, root)
        except Exception as error:  # noqa: BLE001  (the app's code)
            self.report(error)
        self.refresh_app()

    def _draw_app(self) -> None:
        self._shell_drawing.flush()  # An older bar could make a false claim about the new data.
        try:
            if self.app is not None:
                self.app.refresh()
        except Exception as error:  # noqa: BLE001  (the app's code)
            self.report(error)

    def report(self, error: Exception) -> None:
        """See `wraft.web.app.FullRoom`. The member continues, because the others need its vote."""
        # The user has already seen why a proposal failed, but a bad argument is a bug in the app.
        if isinstance(error, InvalidConfig) or not isinstance(error, RaftError):
            _log.error("The app's page has an error", exc_info=error)
            self.has_app_failed = True
            self.redraw()
            message = _(
                "A part of this page has an error, and may be incomplete: {error}. "
                "Nothing is lost.",
                error=error_text(error),
            )
            self.messages.show(message)

    def reveal(self, selector: str, turn: int) -> bool:
        """Scroll to one of the app's visible elements and focus it; return False if there is none.

        :param turn: chooses among the matches, starting again after the last
        """
        matches = self._dom.querySelectorAll(selector)
        visible = [element for element in matches if element.getClientRects().length]
        if not visible:
            return False
        element = visible[turn % len(visible)]
        # Not a control inside it, which a second Enter would press.
        if not element.hasAttribute("tabindex"):
            element.tabIndex = -1
        element.focus()
        element.scrollIntoView(self.js_object(block="center"))
        return True

    def freeze(self) -> None:
        """Leave the app, the bar and the opening screen as they are: the member has stopped."""
        self.app = None
        self._views.pop("bar", None)
        self._views.pop("opening", None)

    def remove_app(self) -> None:
        """Remove what the app has drawn, its title, the messages and the bar."""
        self._dom.getElementById("app-root").replaceChildren()
        self.set_data_title("")
        self.messages.clear()
        self.clear("old-version")
        self.clear("bar")

    @property
    def title(self) -> str:
        """The title of the page, which an app may change."""
        return str(self._dom.title)

    @property
    def data_title(self) -> str:
        """The title that the app has given its data; "" if it has none."""
        return "" if self.title == self._title else self.title

    def set_data_title(self, title: str) -> None:
        """Title the page with the title of its data, or with the app's if that is empty."""
        title = title or self._title
        if title != self.title:
            self._dom.title = title

    # --- the browser ----------------------------------------------------------------------------

    def is_hidden(self) -> bool:
        return bool(self._dom.hidden)

    def is_offline(self) -> bool:
        """Whether the browser knows that it has no network."""
        return not self.window.navigator.onLine

    @property
    def shows_dialogs(self) -> bool:
        """Whether the user would see a dialog that is opened now."""
        return True

    def was_touched(self) -> bool:
        """Whether the user has clicked or typed in this page. True if the browser does not say."""
        activation = getattr(self.window.navigator, "userActivation", None)
        if activation and getattr(self.window, "wasActiveAtStart", self._was_active):
            return bool(activation.isActive)  # Chromium carries the other over from the last page.
        return not activation or bool(activation.hasBeenActive)

    def has_webrtc(self) -> bool:
        """Whether the browser can connect to other devices. Otherwise it reaches only keepers."""
        return bool(getattr(self.window, "RTCPeerConnection", None))

    def request_update(self, *, lacks_release: bool) -> None:
        """Reload the page as soon as the host has another version. Call it at each poll."""
        if self._screens is not None:
            outcome = self._screens.requestUpdate(lacks_release)
            # An earlier check says nothing about a release that is needed only later.
            self.update = outcome if lacks_release else "checking"
            self.redraw()

    def check_login(self) -> None:
        """Offer the host's login if its session has expired.

        Call it at each poll while a server is unreachable: browsers do not say why a socket fails.
        """
        if self._screens is not None and not self.is_offline():
            self._screens.checkLogin()

    async def fetch_language(self, tag: str) -> bool:
        """Download one of the app's languages unless the browser has it. False if that fails."""
        return bool(await self._screens.fetchLanguage(tag))

    def switch_language(self, tag: str) -> bool:
        """Reload the page in another language. False if the choice cannot be stored."""
        return bool(self._screens.switchLanguage(tag))

    def js_object(self, **fields: str) -> Any:
        """Make a JavaScript object."""
        return self.window.JSON.parse(json.dumps(fields))

    def time_text(self, seconds: float, *, is_exact: bool = False) -> str:
        """Format a Unix time in the user's locale, to the minute or else to the second."""
        return format_date(seconds, dateStyle="medium", timeStyle="medium" if is_exact else "short")

    def object_url(self, text: str, media_type: str) -> str:
        """Return a URL from which the browser loads this text."""
        window = self.window
        blob = window.Blob.new(window.Array.of(text), self.js_object(type=media_type))
        return str(window.URL.createObjectURL(blob))

    def download(self, text: str) -> None:
        """Let the browser save JSON as a file, named after the title of the page."""
        link = self._dom.createElement("a")
        link.href, link.download = self.object_url(text, "application/json"), file_name(self.title)
        link.click()
        # Not immediately: the browser may first ask the user where to save it.
        self.window.setTimeout(self.window.URL.revokeObjectURL, 600_000, link.href)

    def request_persistence(self) -> None:
        """Request persistent storage. Call this on a click, because the browser may prompt."""
        if self.settings.is_demo:
            return
        descriptor = self.js_object(name="persistent-storage")
        self.spawn(self.storage_manager.request_persistence(descriptor))

    # --- tasks ----------------------------------------------------------------------------------

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Run `work` in a task. If it raises, the error screen shows why."""
        task = asyncio.get_running_loop().create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._on_done)
        return task

    def _on_done(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        error = None if task.cancelled() else task.exception()
        if isinstance(error, Exception):
            self._fail(error)

    def _fail(self, error: Exception) -> None:
        if not isinstance(error, StorageInUse):
            _log.error("The page cannot continue", exc_info=error)
        self.show_error(error_screen(error, self.settings.noun))


class DrawScheduler:
    """Coalesces redraw requests, and calls `draw` in a separate turn of the event loop.

    It avoids `requestAnimationFrame`, which makes the browser render even if nothing changed.

    :param draw: draws whatever changed
    :param is_hidden: whether the window is hidden now
    """

    def __init__(
        self,
        draw: Callable[[], None],
        is_hidden: Callable[[], bool],
        loop: asyncio.AbstractEventLoop,
    ) -> None:
        self._draw = draw
        self._is_hidden = is_hidden
        self._loop = loop
        self._requested = False
        self._next_draw = loop.time() - MIN_INTERVAL

    def request(self) -> None:
        """Draw soon. In a hidden window nothing is drawn before `flush`."""
        if not self._requested:
            self._requested = True
            rest = self._next_draw - self._loop.time()
            self._loop.call_later(max(0.0, rest), self._on_time)

    def cancel(self) -> None:
        """Discard any pending request."""
        self._requested = False

    def flush(self) -> None:
        """Draw now if a redraw was requested. Call this periodically, even in a hidden window."""
        if self._requested:
            self._draw_now()

    def _on_time(self) -> None:
        if self._requested and not self._is_hidden():
            self._draw_now()

    def _draw_now(self) -> None:
        self._requested = False
        now = self._loop.time()
        self._next_draw = now + (FRAME if now - MIN_INTERVAL >= self._next_draw else MIN_INTERVAL)
        self._draw()
