"""Only one tab of a browser writes a list's data, and a link never starts a second list."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from unittest.mock import patch

import pytest
from msgspec.structs import replace

from tests.unit.web.shell.browser import Add
from tests.unit.web.shell.faults import SETTLE_TIME
from tests.unit.web.shell.tabs import Tab, Tabs
from tests.waiting import eventually
from wraft.core.errors import StorageInUse
from wraft.core.memory import MemoryNetwork
from wraft.transport.common import Durability, new_key
from wraft.transport.common.cluster_key import parse_invitation
from wraft.web._shell.session.presenter import Presenter


@pytest.fixture
async def tabs() -> AsyncIterator[Tabs]:
    made = Tabs()
    yield made
    pages = {task for tab in made.all for task in tab.page._tasks}
    for task in pages:
        task.cancel()
    await asyncio.gather(*pages, return_exceptions=True)


async def with_data(tabs: Tabs) -> Tab:
    tab = tabs.open()
    await tab.shows_app()
    await tab.app.member.propose(Add(7))
    return tab


async def test_two_tabs_that_open_concurrently_create_one_list(tabs: Tabs) -> None:
    first, second = tabs.open(), tabs.open()
    await asyncio.sleep(SETTLE_TIME)
    assert first.location.hash == second.location.hash != ""


async def test_a_link_without_data_here_waits_instead_of_starting_an_empty_list(tabs: Tabs) -> None:
    tab = tabs.open(f"#{new_key()}")
    await asyncio.sleep(SETTLE_TIME)
    assert tab.page.screen == "opening"


async def test_a_list_that_was_only_visited_does_not_open_without_its_link(tabs: Tabs) -> None:
    await tabs.open("#new-devices").shows_app()
    tab = tabs.open()
    await eventually(lambda: tab.page.screen != "loading")
    assert tab.page.screen == "overview"


async def test_three_windows_start_a_list_only_if_there_is_none_to_continue(tabs: Tabs) -> None:
    await tabs.open("#three-windows").shows_app()
    tab = tabs.open("#three-windows")
    await eventually(lambda: tab.page.screen in {"overview", "running"})
    assert tab.page.screen == "overview"


async def test_a_new_tab_takes_over_after_the_old_one_has_stopped(tabs: Tabs) -> None:
    tabs.settings = replace(tabs.settings, durability=Durability.BROWSER)
    old = await with_data(tabs)
    new = tabs.open(old.location.hash)
    await new.shows_app()
    assert "open in another tab now" in old.error
    assert await new.app.member.propose(Add(1)) == 8


async def test_a_tab_in_the_background_does_not_take_over(tabs: Tabs) -> None:
    old = await with_data(tabs)
    new = tabs.open(old.location.hash, hidden=True)
    await eventually(lambda: new.page.screen != "loading")
    assert "another tab" in new.error
    assert await old.app.member.propose(Add(1)) == 8


async def test_a_journal_in_local_storage_is_not_taken_from_a_frozen_tab(tabs: Tabs) -> None:
    """When it thaws, its cache of local storage could overwrite what another tab has written."""
    tabs.settings = replace(tabs.settings, durability=Durability.BROWSER)
    old = await with_data(tabs)
    old.hears_other_tabs = False
    new = tabs.open(old.location.hash)
    await eventually(lambda: new.page.screen != "loading")
    assert "another tab" in new.error
    assert await old.app.member.propose(Add(1)) == 8


async def test_a_tab_whose_lock_was_stolen_sends_and_stores_nothing_more(tabs: Tabs) -> None:
    old = await with_data(tabs)
    old.hears_other_tabs = False
    new = tabs.open(old.location.hash)
    await new.shows_app()
    assert old.transport.left
    assert "another tab has taken over" in old.app.member.status.error
    assert "open in another tab now" in old.error
    assert await new.app.member.propose(Add(1)) == 8


async def test_a_page_that_is_left_shuts_down_and_reloads_if_it_returns(tabs: Tabs) -> None:
    tabs.settings = replace(tabs.settings, durability=Durability.BROWSER)
    tab = await with_data(tabs)
    tab.dispatch("pagehide")
    assert any("start " in text for text in tabs.area.items.values()), "it marks a clean shutdown"
    tab.dispatch("pageshow", persisted=True)
    tab.location.reload.assert_called_once()


async def test_the_address_has_the_new_link_before_the_page_reloads(tabs: Tabs) -> None:
    tab = await with_data(tabs)
    old = parse_invitation(tab.location.hash)
    tab.page.click("invite", "new-link", "make-link")
    await eventually(lambda: tab.location.reload.called)
    assert parse_invitation(tab.location.hash) != old
    _, room = await tabs.join(old)  # A page that calls `join` may still pass the old key.
    assert room.key == parse_invitation(tab.location.hash)
    assert await room.propose(Add(1)) == 8
    await room.close()


@pytest.mark.parametrize("releases_late", [False, True])
async def test_changes_are_taken_from_the_old_link_after_its_tab_has_stopped(
    tabs: Tabs, releases_late: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    tabs.releases_late = releases_late
    monkeypatch.setattr("wraft.storage.localstorage.lock_member", tabs.lock)
    first = await with_data(tabs)
    old_link = first.location.hash
    first.page.click("invite", "new-link", "make-link")
    await eventually(lambda: first.location.reload.called)
    await (old := tabs.open(old_link)).shows_app()
    old.app.member.propose(Add(1))
    tabs.network = MemoryNetwork()  # The member has the same id under both links.
    new = tabs.open(first.location.hash)
    await eventually(lambda: new.page.is_shown("add-left-behind"))
    new.page.click("add-left-behind")
    await eventually(lambda: new.location.reload.called)
    assert "open in another tab now" in old.error
    await (reloaded := tabs.open(new.location.hash)).shows_app()
    assert await reloaded.app.member.propose(Add(1)) == 9


async def test_a_room_is_deleted_only_on_request_and_never_under_another_tab(tabs: Tabs) -> None:
    _, room = await tabs.join()
    await room.propose(Add(7))
    await room.close()
    _, other = await tabs.join(room.key)
    with pytest.raises(StorageInUse):
        await room.close(delete=True)
    assert await other.propose(Add(1)) == 8
    await other.close()


async def test_a_room_stops_when_its_page_returns_from_the_cache(tabs: Tabs) -> None:
    tab, room = await tabs.join()
    tab.dispatch("pagehide")
    tab.dispatch("pageshow", persisted=True)
    await eventually(lambda: "Reload the page" in room.error)
    await room.close()


@pytest.mark.parametrize("event", ["blur", "pagehide"])
async def test_the_member_learns_that_the_user_has_left_the_page(tabs: Tabs, event: str) -> None:
    tab = tabs.open()
    await tab.shows_app()
    with patch.object(Presenter, "on_leave") as on_leave:
        tab.dispatch(event)
    on_leave.assert_called()


async def test_a_personal_link_leaves_the_address(tabs: Tabs) -> None:
    tab = await with_data(tabs)
    address = tab.location.hash
    link = f"{address}personal={'0' * 24}"
    tab.location.hash = link
    tab.dispatch("hashchange")
    tab.location.reload.assert_called_once()
    tab = tabs.open(link)
    await tab.shows_app()
    assert tab.location.hash == address
    await eventually(lambda: tab.page.flush() or tab.page.is_shown("wrong-personal-link"))
