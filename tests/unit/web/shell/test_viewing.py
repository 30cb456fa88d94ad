"""The page of a view-only link shows what the keepers have, and says whether that is live."""

from collections.abc import Callable
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest

from tests.unit.web.shell.browser import Add, Browser, Counter
from wraft.core import Refused, Viewer
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.log import Snapshot
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._types import CONFIGURATION, Entry, Release
from wraft.core.errors import StateFailed
from wraft.transport.common import ViewKey
from wraft.transport.keeper import SourceStatus
from wraft.transport.keeper.native import NativePlatform
from wraft.web._shell.session import viewer_session
from wraft.web._shell.storage.durable_area import STAMP
from wraft.web._shell.ui import overview


class Keepers:
    """Stands in for `follow`."""

    async def __call__(
        self, viewer: Viewer[Any], *_: object, report: Callable[[SourceStatus], None], token: None
    ) -> None:
        self.viewer, self.report = viewer, report

    def has(self, total: int, **configuration: Any) -> None:
        """The total is also the index."""
        data = StateMachine(Counter(total)).snapshot()
        self.viewer.restore(Snapshot(total, 1, 1, Configuration(**configuration), data))
        self.report(SourceStatus(has_data=True, is_live=True))


class Screen:
    def __init__(self) -> None:
        self.browser, self.keepers = Browser(), Keepers()
        self.open()

    def open(self) -> None:
        self.browser.open()
        key, area = ViewKey(bytes(16), bytes(32)), self.browser.area
        self.viewer_session = viewer_session.ViewerSession(
            self.browser.page, self.browser.app, key, "/", lambda: area
        )

    def text(self, name: str) -> str:
        self.viewer_session.poll()
        self.browser.page.flush()
        return self.browser.page.text(name)

    @property
    def error(self) -> str:
        self.viewer_session.poll()
        return str(self.browser.page.screens.showError.call_args.args[0])

    def total(self) -> int:
        self.viewer_session.poll()
        self.browser.page.flush()
        return int(self.browser.app.root.textContent.split()[1])


@pytest.fixture
async def screen(monkeypatch: pytest.MonkeyPatch) -> Screen:
    screen = Screen()
    monkeypatch.setattr(viewer_session, "follow", screen.keepers)
    await screen.viewer_session.run(["wss://example.org/keeper/v1"], NativePlatform(), None)
    return screen


async def test_a_replay_that_differs_is_shown_with_a_warning_and_not_stored(screen: Screen) -> None:
    screen.keepers.has(7)
    viewer = screen.keepers.viewer
    viewer.error, viewer.replay_differs = StateFailed("It differs."), True
    assert screen.total() == 7
    assert screen.text("view-state") == "What you see may be wrong."
    assert "undo the last update" in screen.text("problem")
    screen.open()
    assert screen.viewer_session._room.copy is None


async def test_a_site_without_keepers_says_that_the_link_cannot_work() -> None:
    screen = Screen()
    await screen.viewer_session.run([], NativePlatform(), None)
    assert "A view-only link needs a server" in screen.error
    assert screen.browser.page.screen == "error"


async def test_it_says_what_to_ask_for_while_no_keeper_has_a_copy(screen: Screen) -> None:
    screen.keepers.report(SourceStatus(has_no_copy=True))
    assert "Ask the sender to open it again" in screen.text("opening")
    screen.keepers.has(5)
    assert screen.text("view-state") == "Changes appear as they are made."
    screen.keepers.report(SourceStatus(has_data=True, has_no_copy=True))
    assert screen.text("view-state").startswith("It may be out of date. A view-only link works")
    assert screen.total() == 5


async def test_an_app_that_ignores_can_write_is_disabled_and_refused(screen: Screen) -> None:
    screen.keepers.has(1)
    assert screen.total() == 1
    app = screen.browser.app
    assert app.root is screen.browser.page.app_root.firstChild
    assert " disabled>" in screen.browser.page.app_root.innerHTML
    with pytest.raises(Refused, match="ask for an edit link"):
        await app.member.propose(Add(1))
    assert "You can only look" in screen.text("message")
    assert (screen.total(), app.member.can_write, app.member.status.leader) == (1, False, None)


async def test_it_says_that_the_link_was_replaced(screen: Screen) -> None:
    screen.keepers.report(SourceStatus(is_replaced=True))
    assert "has a new link" in screen.text("opening")
    screen.keepers.has(1)
    screen.keepers.report(SourceStatus(has_data=True, is_live=True, is_replaced=True))
    assert "has a new link" in screen.text("view-state")


async def test_it_opens_offline_until_the_link_is_replaced(screen: Screen) -> None:
    screen.keepers.has(5)
    assert screen.total() == 5
    screen.open()
    await screen.viewer_session.run(["wss://example.org/keeper/v1"], NativePlatform(), None)
    screen.keepers.report(SourceStatus(error="No answer."))
    assert (screen.total(), screen.text("view-state")) == (5, "It may be out of date. No answer.")
    screen.keepers.has(6)
    assert (screen.total(), len(screen.browser.area.items)) == (6, 2), "one copy, and the link"
    screen.keepers.report(SourceStatus(has_data=True, is_replaced=True))
    assert (screen.total(), screen.browser.area.items) == (6, {})


async def test_it_shows_nothing_that_it_cannot_apply(screen: Screen) -> None:
    screen.keepers.has(1, app="chess")
    assert "another app" in screen.error
    assert screen.browser.page.screen == "error"


async def test_it_keeps_its_data_on_the_screen_while_it_gets_a_missing_release(
    screen: Screen,
) -> None:
    screen.keepers.has(1)
    assert screen.total() == 1
    request = screen.browser.page.screens.requestUpdate
    request.assert_not_called()
    switch = encode_configuration(Configuration(release=Release(2, "0" * 16)))
    screen.keepers.viewer.apply([Entry(2, 1, CONFIGURATION, switch)])
    assert screen.text("view-state").endswith("another version of this page. Updating…")
    assert (request.called, screen.browser.page.screen, screen.total()) == (True, "running", 1)


async def test_the_overview_opens_and_deletes_a_viewed_list(
    screen: Screen, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(overview, "lock_member", AsyncMock(return_value=Mock()))
    screen.browser.page.set_data_title("Shopping")
    screen.keepers.has(5)
    assert screen.total() == 5
    (row,) = await screen.browser.overview()
    assert "Shopping" in row
    assert "View only" in row
    page = screen.browser.page
    page.click("continue")
    assert page.window.location.hash == f"#{screen.viewer_session.key}/"
    for name in "delete", "confirm":
        page.click(name)
        await page.finish()
    assert all(key.startswith(STAMP) for key in screen.browser.area.items)
