"""What a page does with its pending changes after a reload, and when it is out of date."""

from __future__ import annotations

from unittest.mock import AsyncMock, Mock

import pytest

from tests.unit.web.fake_page import FakePage
from tests.unit.web.shell.browser import Add, Browser, Devices
from wraft.core import Admin
from wraft.core.errors import MissingRelease, UnsupportedVersion
from wraft.web._shell.storage.pending_changes import PendingChangeStore
from wraft.web._shell.ui.document import Document
from wraft.web._shell.ui.errors import outdated_notice


@pytest.mark.parametrize("in_snapshot", [False, True])
async def test_a_pending_change_that_the_stored_data_includes_is_not_shown_twice(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, *, in_snapshot: bool
) -> None:
    leader, other = await devices.add(bootstrap=True), await devices.add()
    with monkeypatch.context() as patch:  # as if the page were closed just before the removal
        patch.setattr(PendingChangeStore, "__delitem__", lambda *_: None)
        await other.app.member.propose(Add(5))
    if in_snapshot:
        other.session.node.admin.take_snapshot()
        await other.until(lambda: other.app.member.status.log.snapshot_index > 1)
    await devices.close(leader)
    await devices.reload(other)
    room = other.app.member
    assert (room.state.total, room.optimistic_state.total, room.changes) == (5, 5, ())
    assert other.messages == []


def fail_to_switch(browser: Browser, monkeypatch: pytest.MonkeyPatch, error: Exception) -> None:
    """The next configuration in its log names a release that it cannot use."""
    monkeypatch.setattr(browser.session.node._programs, "switch_to", Mock(side_effect=error))


@pytest.mark.parametrize(
    "error, update, text",
    [
        (MissingRelease("new", 2), "checking", "another version of this page. Updating…"),
        (MissingRelease("new", 2), "stale", "which this site does not have"),
        (MissingRelease("new", 2), "failed", "could not be downloaded"),
        (UnsupportedVersion("migrate has failed"), "stale", "cannot read the saved data"),
    ],
)
async def test_a_page_that_cannot_apply_the_log_asks_for_an_update_and_says_how_that_goes(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, error: Exception, update: str, text: str
) -> None:
    await devices.add(bootstrap=True)
    old = await devices.add()
    request = old.page.screens.requestUpdate
    request.return_value = update
    old.session.poll()
    request.assert_not_called()
    fail_to_switch(old, monkeypatch, error)
    await devices.add()
    await old.shows("problem", text)
    await old.until(lambda: request.called)


async def test_somebody_elses_page_asks_the_user_to_reload_it() -> None:
    page = FakePage(Browser().settings)
    guest = Document(page.settings, page.window)
    guest.request_update(lacks_release=True)
    assert "Reload the page." in outdated_notice(guest.update, lacks_release=True)


async def test_a_newcomer_that_cannot_read_a_borrowed_state_asks_for_an_update(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    leader, other = await devices.add(bootstrap=True), await devices.add()
    await devices.close(leader)
    monkeypatch.setattr(Admin, "fetch_state", AsyncMock(side_effect=MissingRelease("new", 2)))
    newcomer = Browser()
    newcomer.key, newcomer.network = other.key, other.network
    await devices.reload(newcomer)
    await newcomer.shows("opening", "The saved data needs another version of this page.")
    await newcomer.until(lambda: newcomer.page.screens.requestUpdate.called)
