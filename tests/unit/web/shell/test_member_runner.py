"""A window's member from its start to its end, without a browser."""

from __future__ import annotations

import asyncio
import re
from collections.abc import AsyncIterator
from types import SimpleNamespace
from typing import Any

import pytest

from tests.unit.web.shell.browser import Add, Browser, Devices
from wraft.core import Refused, name_of
from wraft.storage.indexeddb import journal_name
from wraft.transport.webrtc import IntroducerRejected, NotAuthenticated
from wraft.web._shell.session.runner import identify_member, voter_priority
from wraft.web._shell.storage.catalogue import last_bookmark
from wraft.web._shell.ui.messages import Message
from wraft.web._tools.builder.pages import static_part


@pytest.fixture
async def window() -> AsyncIterator[Browser]:
    """A browser with a running cluster of one."""
    browser = Browser()
    task = await browser.run()
    yield browser
    browser.runner.stop()
    await asyncio.gather(task, return_exceptions=True)


async def test_commands_do_not_draw_the_bar(window: Browser) -> None:
    await window.app.member.propose(Add(1))
    await window.shows("saving", "Saved")
    await asyncio.sleep(1)
    before = {name: root.drawings for name, root in window.page._roots.items()}
    for total in range(2, 20):
        await window.app.member.propose(Add(1))
        await asyncio.sleep(0.1)
        assert window.app_text == f"/ {total}"
    assert {name: root.drawings for name, root in window.page._roots.items()} == before


async def test_the_shell_leaves_the_class_names_of_todomvc_to_the_app(window: Browser) -> None:
    # An app's script or test finds its own elements by them.
    names = {"main", "footer", "header", "filters", "toggle", "edit", "view", "info", "destroy"}
    await window.click("invite", "own-person")
    classes = [str(element.attributes.get("class")) for _, element in window.page._all(hidden=True)]
    classes += re.findall(r'class="(.*?)"', static_part("page.html").decode())
    assert names.isdisjoint(" ".join(classes).split())


async def test_the_status_bar_does_not_say_saved_while_changes_wait(window: Browser) -> None:
    await window.shows("saving", "Saved")
    window.databases.held = True
    for _ in range(12):  # A person who keeps typing always has a recent change.
        window.app.member.propose(Add(1))
        await asyncio.sleep(0.1)
    sentence = window.page.text("saving")
    window.databases.release()
    assert sentence == "Saving… Keep this page open."
    await window.shows("saving", "Saved")


async def test_a_refusal_is_a_note_until_the_next_change(
    window: Browser, caplog: pytest.LogCaptureFixture
) -> None:
    with pytest.raises(Refused) as refused:
        await window.app.member.propose(Add(99))
    window.app.member.report(refused.value)  # as for a handler that has awaited it
    assert window.page.messages.messages == [Message("That is too much.", "note")]
    assert not [record for record in caplog.records if record.exc_info]
    await window.app.member.propose(Add(1))
    assert window.messages == []


async def test_a_quiet_proposal_leaves_only_its_refusal_to_the_app(window: Browser) -> None:
    with pytest.raises(Refused):
        await window.app.member.propose_quietly(Add(99))
    assert not window.messages
    window.app.member.propose_quietly(Add(13))
    await window.until(lambda: "could not make this change" in "".join(window.messages))


async def test_an_error_of_a_handler_is_shown(window: Browser) -> None:
    window.app.member.report(ValueError("no such card"))
    assert "no such card. Nothing is lost." in window.messages[0]


async def test_a_person_is_asked_for_a_name_until_they_choose_one(window: Browser) -> None:
    room, page = window.app.member, window.page
    for name in ("", "Ada"):
        asking = asyncio.create_task(room.ask_name())
        await window.until(lambda: page.is_shown("own-name"))
        assert page.all("own-name")[0].attributes["value"] == ""
        page.submit(name=name, colour="1")
        assert await asking == bool(name)
    assert await room.ask_name()
    assert (room.name_of(room.me.id), room.name_of("other")) == ("Ada", "Somebody")


@pytest.mark.parametrize("confirmed", [True, False])
async def test_an_app_can_ask_a_question(window: Browser, *, confirmed: bool) -> None:
    asking = asyncio.create_task(window.app.member.confirm("Remove it?", "Remove"))
    await window.shows("confirm", "Remove")
    window.page.click("confirm" if confirmed else "cancel")
    assert await asking is confirmed


async def test_failures_are_messages(window: Browser) -> None:
    for _ in range(2):
        window.app.member.propose(Add(13))
    await window.until(lambda: "(2 times)" in "".join(window.messages))
    assert window.messages[0].startswith("The app could not make this change. ")
    assert window.messages[0].endswith("(2 times)")
    window.transport_event(NotAuthenticated("b"))
    assert "did not prove that it has this link" in window.messages[-1]


async def test_only_repeated_displacement_at_an_introducer_warns_of_a_copy(window: Browser) -> None:
    for address in ["ws://a", "ws://b", "ws://c"] * 2:  # Two earlier tabs thaw.
        window.transport_event(IntroducerRejected(address, "replaced", "", fatal=True))
    assert not window.messages
    window.transport_event(IntroducerRejected("ws://a", "replaced", "", fatal=True))
    assert "Use only one copy" in window.messages[-1]


async def test_a_change_that_the_browser_has_no_space_for_is_made_with_a_warning(
    window: Browser,
) -> None:
    window.area.quota = window.area.used
    saved = window.app.member.propose(Add(1))
    assert window.messages[-1].startswith("This browser has no space for your latest changes.")
    assert await saved == 1
    assert not any("no space" in message for message in window.messages)


async def test_an_app_that_cannot_draw_does_not_stop_the_member(window: Browser) -> None:
    window.runner.set_route("/broken")
    await window.until(
        lambda: "an error, and may be incomplete: no such route." in "".join(window.messages)
    )
    assert await window.app.member.propose(Add(1)) == 1
    window.runner.set_route("/")
    await window.until(lambda: window.app_text == "/ 1")


@pytest.mark.parametrize("during_a_write", [False, True])
async def test_deleted_storage_stops_the_member(window: Browser, during_a_write: bool) -> None:
    store = window.store
    member = window.app.member.status.node_id
    name = journal_name("counter", store.name, member)
    transactions = window.databases.stored[name].transactions
    await window.until(lambda: not transactions)
    if during_a_write:
        window.databases.held = True
        window.app.member.propose(Add(1))
        await window.until(lambda: len(transactions) > 0)
    window.databases.evict(name)
    window.databases.release()
    await window.shows("problem", "the site's data was deleted")
    assert window.app.member.status.error is not None


@pytest.mark.parametrize("durability", ["disk", "browser"])
async def test_a_new_window_continues_as_the_member_of_the_closed_one(durability: str) -> None:
    browser = Browser(durability=durability)
    task = await browser.run()
    await browser.app.member.propose(Add(3))
    member = browser.app.member.status.node_id
    browser.runner.on_page_close()
    assert browser.transport.left
    browser.runner.stop()
    assert await task is False
    browser.open()
    task = await browser.run(bootstrap=False)
    assert browser.app.member.status.node_id == member
    await browser.until(lambda: browser.app_text == "/ 3")
    browser.runner.stop()
    await task


async def test_new_data_can_be_changed_immediately_which_asks_the_browser_to_keep_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    browser = Browser(target_size=3)
    asked: list[str] = []
    monkeypatch.setattr(browser.page, "request_persistence", lambda: asked.append("asked"))
    task = await browser.run()
    assert browser.page.screen == "running"
    assert asked == []
    for total in (1, 2):
        assert await browser.app.member.propose(Add(1)) == total
    assert asked == ["asked"]
    await browser.shows("saving", "Saved on this device.")
    browser.runner.stop()
    assert await task is False


async def test_another_device_shows_the_data_as_soon_as_it_has_it(window: Browser) -> None:
    await window.app.member.propose(Add(7))
    other = Browser()
    other.key, other.network = window.key, window.network
    other.open()
    task = await other.run(bootstrap=False)
    assert last_bookmark(other.area, "counter") is None, "it may never find any data"
    await other.until(lambda: other.page.screen == "running")
    await other.until(lambda: other.app_text == "/ 7")
    assert last_bookmark(other.area, "counter") is not None
    other.runner.stop()
    await task


async def test_only_a_change_by_the_user_counts_as_using_a_list(devices: Devices) -> None:
    stranger, visitor = await devices.add(bootstrap=True), await devices.add()
    await stranger.app.member.propose(Add(1))
    visitor.page.window.document.title = "Buy milk"
    for is_touched in False, True:
        activation = SimpleNamespace(hasBeenActive=is_touched, isActive=False)
        visitor.page.window.navigator.userActivation = activation
        await visitor.app.member.propose(Add(1))
        await devices.reload(visitor)
        bookmark = last_bookmark(visitor.area, "counter")
        assert bookmark is not None
        assert (bool(bookmark.used), bookmark.is_chosen) == (is_touched, False)


async def test_a_tap_in_the_previous_page_does_not_count_as_using_a_list(devices: Devices) -> None:
    """Chromium keeps `hasBeenActive` when an opener sends the window to another link."""
    stranger, visitor = await devices.add(bootstrap=True), await devices.add()
    await stranger.app.member.propose(Add(1))
    window = visitor.page.window
    window.wasActiveAtStart = True
    for is_touched in False, True:
        window.navigator.userActivation = SimpleNamespace(hasBeenActive=True, isActive=is_touched)
        await visitor.app.member.propose(Add(1))
        bookmark = last_bookmark(visitor.area, "counter")
        assert bool(bookmark and bookmark.used) == is_touched


async def test_a_stored_document_is_known_by_the_title_that_the_app_gives(window: Browser) -> None:
    window.page.window.document.title = "Buy milk"
    await window.until(
        lambda: getattr(last_bookmark(window.area, "counter"), "title", "") == "Buy milk"
    )


async def test_a_title_from_just_before_the_user_leaves_is_stored(window: Browser) -> None:
    window.page.window.document.title = "Buy milk"
    window.runner.presenter.on_leave()
    assert last_bookmark(window.area, "counter").title == "Buy milk"


async def test_if_nobody_has_the_data_the_user_is_told_to_ask_the_sender() -> None:
    browser = Browser(target_size=3)
    task = await browser.run(bootstrap=False)
    assert browser.page.screen == "opening"
    browser.transport.introducer_state = "lost"
    await browser.shows("opening", "cannot be reached")
    assert not browser.page.is_shown("needs-sender")
    browser.transport.introducer_state = "joined"
    await browser.shows("needs-sender", "Ask the sender")
    browser.runner.stop()
    await task


PHONE = "Mozilla/5.0 (Linux; Android 15) Chrome/140.0.0.0 Mobile Safari/537.36"
COMPUTER = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"


@pytest.mark.parametrize(
    "agent,charging,priority",
    [(COMPUTER, None, 1), (PHONE, True, 1), (PHONE, False, 0), (PHONE, None, 0)],
)
async def test_a_phone_on_battery_is_the_last_choice(
    agent: str, charging: bool | None, priority: int
) -> None:
    async def get_battery() -> Any:
        return SimpleNamespace(charging=charging)

    navigator = SimpleNamespace(userAgent=agent)
    if charging is not None:
        navigator.getBattery = get_battery
    window: Any = SimpleNamespace(navigator=navigator)
    assert await voter_priority(window) == priority


def open_window(name: str = "") -> SimpleNamespace:
    return SimpleNamespace(name=name, origin="http://a.localhost")


def test_members_of_a_window_have_one_name_and_different_ids() -> None:
    window = open_window()
    first, second = identify_member(window, None), identify_member(window, None)
    assert first != second
    assert name_of(first) == name_of(second) != ""
    assert name_of(identify_member(open_window(), None)) != name_of(first)


def test_a_new_window_takes_the_name_of_the_stored_member() -> None:
    window = open_window()
    assert identify_member(window, "anna-12345678") == "anna-12345678"
    assert name_of(identify_member(window, None)) == "anna"


def test_a_member_without_a_name_gives_none_to_the_window() -> None:
    window = open_window()
    assert identify_member(window, "0123456789abcdef") == "0123456789abcdef"
    assert window.name == ""


def test_the_name_that_another_page_gave_is_kept() -> None:
    window = open_window("popup")
    assert name_of(identify_member(window, None)) == ""
    assert identify_member(window, "anna-12345678") == "anna-12345678"
    assert window.name == "popup"


def test_at_another_origin_the_window_has_another_name() -> None:
    window = open_window()
    first = identify_member(window, None)
    window.origin = "http://b.localhost"  # with another storage: the first member is not lost
    second = identify_member(window, None)
    assert name_of(second) not in {"", name_of(first)}
    assert name_of(identify_member(window, None)) == name_of(second)
