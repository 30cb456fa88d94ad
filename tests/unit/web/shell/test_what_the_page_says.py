"""The page says what is saved, what a deletion loses, and which list is which."""

from __future__ import annotations

import asyncio
from unittest.mock import AsyncMock, Mock

import pytest

from tests.unit.web.shell.browser import (
    Add,
    Browser,
    Counter,
    CounterApp,
    Devices,
    has_total,
    listed,
)
from tests.unit.web.shell.new_link import make_link, meet
from wraft.core import Refused
from wraft.core.errors import StorageInUse
from wraft.core.host import Contents, Timeline
from wraft.transport.common import Kind, new_key
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.page.urls import find_owner_secret, parse_fragment
from wraft.web._shell.storage.catalogue import last_bookmark
from wraft.web._shell.storage.data_file import encode_file
from wraft.web._shell.storage.durable_area import REDO_LOG, STAMP
from wraft.web._shell.storage.pending_changes import PendingChangeStore
from wraft.web._shell.ui import overview
from wraft.web.app import PageOptions


@pytest.fixture(autouse=True)
def overview_locks(monkeypatch: pytest.MonkeyPatch, other_tab: set[str]) -> None:
    async def lock(_app: str, name: str, _member: str) -> Mock:
        if name in other_tab:
            raise StorageInUse
        return Mock()

    monkeypatch.setattr(overview, "lock_member", lock)


async def ask_to_delete(browser: Browser, button: str = "delete") -> str:
    await browser.overview()
    browser.page.click(button)
    await browser.page.finish()
    return f"{browser.page.text('question-title')} {browser.page.text('question-text')}"


async def confirm(browser: Browser) -> None:
    browser.page.click("confirm")
    await browser.page.finish()


def last_key(browser: Browser) -> str:
    return getattr(last_bookmark(browser.area, "counter"), "key", "")


# --- refused and pending changes ------------------------------------------------------------------


@pytest.fixture
async def refused(devices: Devices, monkeypatch: pytest.MonkeyPatch) -> Browser:
    """A browser with two refused changes from before a reload."""
    monkeypatch.setattr(CounterApp, "options", PageOptions(keeps_refused=True))
    browser = await devices.add(bootstrap=True)
    for _ in range(2):
        with pytest.raises(Refused):
            await browser.app.member.propose(Add(99))
    await devices.reload(browser)
    await browser.shows("saving", "Saved on this device. Except for 2 changes.")
    return browser


async def test_the_banner_leads_to_one_refused_change_after_the_other(refused: Browser) -> None:
    assert "2 of your changes were not saved." in refused.page.text("refused")
    first, hidden, second = rows = [Mock() for _ in range(3)]
    hidden.getClientRects().length = 0
    refused.page.window.document.querySelectorAll.return_value = rows
    refused.page.click(*["show-refused"] * 3)
    assert [row.scrollIntoView.call_count for row in (first, hidden, second)] == [2, 0, 1]


async def test_refused_changes_that_the_app_does_not_mark_are_listed(refused: Browser) -> None:
    refused.page.window.document.querySelectorAll.return_value = []
    refused.page.click("show-refused")
    assert refused.page.text("question-text").count("That is too much. It contained 99.") == 2
    refused.page.click("confirm")
    await refused.until(lambda: not refused.page.is_shown("refused"))
    assert "Except" not in refused.page.text("saving")


async def test_the_overview_shows_which_lists_have_pending_changes(devices: Devices) -> None:
    ann, bob = await meet(devices, 2)
    await devices.close(ann)
    bob.app.member.propose(Add(1))
    await devices.close(bob)
    bob.store.with_key(new_key()).save_bookmark()
    assert ["Changes wait here." in row for row in await bob.overview()] == [True, False]
    assert "Changes that wait here are lost." in await ask_to_delete(bob)


# --- deleting -------------------------------------------------------------------------------------


@pytest.mark.parametrize("kind", Kind)
async def test_only_a_list_that_no_server_has_is_said_to_be_lost(kind: Kind) -> None:
    browser = Browser()
    browser.store.with_key(new_key(kind=kind)).save_bookmark()
    question = await ask_to_delete(browser)
    assert ("lost permanently" in question) == (kind is Kind.DEVICES)
    assert ("server has stays there" in question) == (kind is Kind.KEPT)
    assert "owner" not in question


async def test_an_owner_is_warned_and_can_copy_the_owner_link(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    await devices.close(ann)
    assert "owner" not in await ask_to_delete(ann), "no link would bring this list back"
    await devices.reload(ann)
    await devices.add()
    await ann.until(lambda: ann.session.rotation.notes.was_shared)
    await devices.close(ann)
    assert "You may be the last owner." in await ask_to_delete(ann)
    clipboard = ann.page.window.navigator.clipboard = AsyncMock()
    ann.page.click("copy-owner-link")
    await ann.page.finish()
    assert find_owner_secret(clipboard.writeText.call_args.args[0]) == devices.owner_secret


@pytest.mark.parametrize("button", ["delete", "clear-storage"])
async def test_a_list_is_deleted_with_its_old_links(
    devices: Devices, other_tab: set[str], button: str
) -> None:
    ann, _ = await meet(devices, 2)
    old = ann.store.name
    for _ in range(2):
        await ann.until(lambda: ann.page.is_shown("invite"))
        make_link(ann)
        await devices.restarts(ann)
        await has_total(ann, 7)
    await devices.close(ann)

    other_tab.add(old)
    assert "“counter” and 2 old links from" in await ask_to_delete(ann, button)
    await confirm(ann)
    assert len(await listed(ann)) == 3, "nothing is deleted while a part is open"
    other_tab.clear()
    await ask_to_delete(ann, button)
    await confirm(ann)
    assert [key for key in ann.area.items if not key.startswith(STAMP)] == ["raft-person"]
    assert list(ann.databases.stored) == [REDO_LOG]


async def test_a_list_that_only_claims_to_be_newer_does_not_take_the_older_with_it(
    devices: Devices,
) -> None:
    ann, bob = await meet(devices, 2)
    old = bob.store.name
    make_link(ann)
    await devices.restarts(ann)
    await devices.open(bob, ann.key)
    await has_total(bob, 7)
    await devices.close(bob)
    assert "An older copy stays listed." in await ask_to_delete(bob)
    await confirm(bob)
    assert await listed(bob) == [old]


@pytest.mark.parametrize("button", ["delete", "clear-storage"])
@pytest.mark.parametrize("kind", Kind)
async def test_the_question_is_short_when_everything_applies(
    monkeypatch: pytest.MonkeyPatch, kind: Kind, button: str
) -> None:
    browser = Browser()
    store = browser.store.with_key(new_key(kind=kind))
    store.with_key(new_key()).move_to(store)
    store.note_use()
    await Ownership(store).create()
    PendingChangeStore(store, browser.tab_area, lambda _: None)[1] = b"change"
    browser.store.save_bookmark()
    monkeypatch.setattr(overview, "was_shared", lambda _: True)
    monkeypatch.setattr(overview, "claimed_predecessors", lambda _: [browser.store])
    assert "last owner" in await ask_to_delete(browser, button)  # The fake page counts the words.


# --- which list is which --------------------------------------------------------------------------


async def test_both_devices_are_told_that_a_new_link_makes_the_other_a_guest(
    devices: Devices,
) -> None:
    laptop, phone = await meet(devices, 2)
    guest = await devices.add()
    laptop.page.click("invite", "new-link")
    assert "Your other devices become guests" in str(laptop.page.tags("dialog"))
    laptop.page.click("make-link")
    await devices.restarts(laptop)
    for browser in phone, guest:
        await devices.open(browser, laptop.key)
        await has_total(browser, 7)
    await phone.shows("demoted", "open the new owner link")
    for browser in laptop, guest:
        assert "demoted" not in [banner.name for banner in browser.session.screen().banners]
    phone.page.click("dismiss-demotion")
    await devices.reload(phone)
    assert not phone.page.is_shown("demoted")


async def test_a_restored_copy_says_what_it_is_and_leaves_the_apps_address_alone(
    devices: Devices,
) -> None:
    browser = await devices.add(bootstrap=True)
    await browser.app.member.propose(Add(7))
    await devices.reload(browser)
    await browser.click("panel-toggle", "earlier-versions", "restore-version", "confirm")
    await browser.page.finish()
    await devices.open(browser, str(parse_fragment(browser.page.window.location.hash).key))
    assert browser.messages[0].startswith("Restored from the version of ")
    await devices.reload(browser)
    assert browser.messages == []
    await devices.close(browser)
    assert ["Restored from" in row for row in await browser.overview()] == [False, True]
    assert last_key(browser) == devices.key


async def test_a_copy_from_a_file_is_listed_with_the_files_name() -> None:
    browser = Browser()
    text = encode_file("counter", Contents(Counter(), Timeline()))
    file = Mock(size=len(text), text=AsyncMock(return_value=text))
    file.name = "March.json"
    await overview.Overview(
        browser.page,
        browser.area,
        browser.store.browser,
        enter=lambda key, _: browser.store.with_key(key).note_use(),
        make_state=Counter,
    )._open_file(file)
    assert "Opened from the file “March.json”" in (await browser.overview())[0]


@pytest.mark.parametrize("can_compare", [False, True])
async def test_earlier_versions_are_told_apart_by_their_contents(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, *, can_compare: bool
) -> None:
    def missing(now: Counter, old: Counter) -> list[tuple[str, None]]:
        return [(f"{number}", None) for number in range(now.total, old.total)]

    monkeypatch.setattr(CounterApp, "options", PageOptions(missing if can_compare else None))
    browser = await devices.add(bootstrap=True)
    for total in 1, 12:
        browser.session.earlier_versions.daily.keep(Contents(Counter(total), Timeline()))
    await browser.app.member.propose(Add(2))
    browser.session._version_dialogs.open_dialog()
    summaries = [str(line.children) for line in browser.page.tags("small")]
    assert len(set(summaries)) == 2
    if can_compare:
        assert "Missing now: “2”, “3”, “4” and 7 more" in summaries[0]
        assert "Added since: “1”" in summaries[1]


@pytest.mark.parametrize("is_hidden", [False, True])
async def test_the_apps_address_follows_the_user_back_to_an_earlier_tab(
    devices: Devices, *, is_hidden: bool
) -> None:
    browser = await devices.add(bootstrap=True)
    await browser.app.member.propose(Add(1))
    await asyncio.sleep(2)
    browser.store.with_key(new_key()).note_use()
    await asyncio.sleep(2)
    browser.page.window.document.hidden = is_hidden
    await browser.app.member.propose(Add(1))
    assert (last_key(browser) == devices.key) != is_hidden


async def test_the_apps_address_follows_a_change_after_the_clock_was_set_back(
    devices: Devices,
) -> None:
    browser = await devices.add(bootstrap=True)
    browser.store.with_key(new_key()).note_use(used=2.0**33)
    await browser.app.member.propose(Add(1))
    assert last_key(browser) == devices.key


@pytest.mark.parametrize("words, tabindex", [(10, None), (1000, 0)])
async def test_only_a_long_message_takes_the_focus_for_scrolling(
    words: int, tabindex: int | None
) -> None:
    page = Browser().page
    page.messages.show("word " * words)
    assert page.tags("span")[0].attributes.get("tabindex") == tabindex
