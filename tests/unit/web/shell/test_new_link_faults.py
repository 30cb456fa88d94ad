"""A new link loses nothing if the browser is killed or full, or if the data has forked."""

from __future__ import annotations

import asyncio
from contextlib import nullcontext
from typing import Any
from unittest.mock import patch

import pytest

from tests.unit.web.shell.browser import Add, Browser, Devices, has_total, listed
from tests.unit.web.shell.faults import (
    disk_of,
    every_disk,
    kill,
    kill_since,
    no_space,
    settle,
)
from tests.unit.web.shell.new_link import make_link, meet, miss_the_new_link
from tests.unit.web.shell.versions import delete, is_old_version, offered, set_aside
from tests.waiting import eventually
from wraft.core import Admin
from wraft.core.errors import StateFailed, StorageFailed
from wraft.transport.common import Durability, new_key
from wraft.web._shell.session import presenter
from wraft.web._shell.storage.cluster_store import LINK_NOTES
from wraft.web._shell.storage.durable_area import REDO_LOG, DurableArea


@pytest.fixture
def _only_flushes_are_logged(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a killed browser forget that it has opened the new link, so that it moves again."""
    monkeypatch.setattr(DurableArea, "note_change", lambda *_: None)


async def follow_the_page(devices: Devices, browser: Browser, total: int) -> None:
    """Go wherever the page leads, until it has saved this total."""

    def has_arrived() -> bool:
        page = browser.page
        if page.is_shown("open-new-link"):
            page.click("open-new-link")
        is_paused = page.is_shown("new-cluster-options")
        return is_paused or devices.tasks[browser].done() or browser.app.member.state.total >= total

    await browser.until(has_arrived)
    if browser.page.is_shown("new-cluster-options"):  # It cannot know what its journal has lost.
        await browser.click("new-cluster-options", "force-new-cluster", "confirm")
        await browser.until(devices.tasks[browser].done)
    if devices.tasks[browser].done():
        await devices.restarts(browser)
    await has_total(browser, total)


# --- the device that makes the link ---------------------------------------------------------------


@pytest.mark.parametrize("loses_local_storage", [False, True])
@pytest.mark.parametrize("durability", Durability)
async def test_a_browser_that_is_killed_at_any_moment_of_a_new_link_continues(
    devices: Devices, durability: Durability, *, loses_local_storage: bool
) -> None:
    devices.key = new_key(durability)
    (ann,) = await meet(devices, 1)
    await devices.reload(ann)
    await settle(ann)
    with every_disk(ann) as disks:
        make_link(ann)
        await ann.until(devices.tasks[ann].done)
    if loses_local_storage:
        disks = [disk._replace(items=disks[0].items) for disk in disks]
    keys = []
    for disk in (disk for n, disk in enumerate(disks) if disk not in disks[:n]):
        await kill(devices, ann, disk)
        await devices.open(ann, devices.key)
        ann.app.member.propose(Add(1))
        await follow_the_page(devices, ann, 8)
        keys.append(ann.key)
    assert len(set(keys) - {devices.key}) == 1, "there is only one new link"
    assert keys[-1] != devices.key, "the old link must not open again"


@pytest.mark.parametrize("durability", Durability)
async def test_a_new_link_that_was_shown_survives_a_killed_browser(
    devices: Devices, durability: Durability
) -> None:
    devices.key = new_key(durability)
    (ann,) = await meet(devices, 1)
    before = disk_of(ann)
    make_link(ann)
    await devices.restarts(ann)
    await kill_since(devices, ann, before)
    await devices.reload(ann)
    await ann.shows("link-is-new", "The link has changed.")
    assert await ann.app.member.propose(Add(1)) == 8


@pytest.mark.parametrize("durability", Durability)
@pytest.mark.usefixtures("_only_flushes_are_logged")
async def test_a_repeated_move_does_not_overwrite_the_new_link(
    devices: Devices, durability: Durability
) -> None:
    devices.key = new_key(durability)
    (ann,) = await meet(devices, 1)
    before = disk_of(ann)
    make_link(ann)
    await devices.restarts(ann)
    await ann.app.member.propose(Add(1))
    second = ann.key
    make_link(ann)
    await devices.restarts(ann)
    third = ann.key
    await kill_since(devices, ann, before)
    await devices.open(ann, devices.key)
    for key in second, third:
        await devices.restarts(ann)
        assert ann.key == key
    await has_total(ann, 8)


@pytest.mark.usefixtures("_only_flushes_are_logged")
async def test_a_second_click_does_not_replace_the_key_of_the_new_link(devices: Devices) -> None:
    (ann,) = await meet(devices, 1)
    before = disk_of(ann)
    ann.page.window.document.hidden = True  # The dialog stays until the next drawing.
    make_link(ann)
    await eventually(lambda: ann.app.member.status.closed)
    ann.page.click("make-link")
    await devices.restarts(ann)
    key = ann.key
    await kill_since(devices, ann, before)
    await devices.open(ann, devices.key)
    await devices.restarts(ann)
    assert ann.key == key


async def test_an_old_link_stays_listed_and_is_offered_nothing_newer(devices: Devices) -> None:
    (ann,) = await meet(devices, 1)
    keys = []
    for _ in range(2):
        make_link(ann)
        await devices.restarts(ann)
        await ann.app.member.propose(Add(1))
        keys.append(ann.key)
    await devices.open(ann, keys[0])
    await settle(ann, 1)
    assert not ann.page.is_shown("old-version")
    assert len(await listed(ann)) == 3


async def test_a_page_that_has_stopped_does_not_continue_to_write_a_new_link(
    devices: Devices,
) -> None:
    """It no longer holds the lock, so another tab may be taking the same steps."""
    (ann,) = await meet(devices, 1)
    runner = ann.runner
    ann.session.node.observe_status(lambda status: runner.stop() if status.closed else None)
    make_link(ann)
    await devices.tasks[ann]
    items = dict(ann.area.items)
    await settle(ann)
    assert (ann.area.items, ann.messages) == (items, [])


async def test_a_link_is_not_closed_if_the_new_key_cannot_be_stored(devices: Devices) -> None:
    (ann,) = await meet(devices, 1)
    with no_space(ann, lambda _: True):
        make_link(ann)
        await ann.shows("new-link-error", "Nothing was changed: this browser has no space")
    assert await ann.app.member.propose(Add(1)) == 8


async def test_a_link_is_not_closed_if_its_data_cannot_be_copied(devices: Devices) -> None:
    (ann,) = await meet(devices, 1)
    ann.app.member.propose(Add(2**64 - 1))  # The total no longer fits into a snapshot.
    await has_total(ann, 2**64 + 6)
    make_link(ann)
    await ann.shows("new-link-error", "Nothing was changed: the app has a bug")
    assert not ann.page.is_shown("old-link")


async def test_a_link_is_not_made_from_data_that_may_be_wrong(devices: Devices, edit: Any) -> None:
    (ann,) = await meet(devices, 1)
    edit()
    await devices.reload(ann)
    await ann.shows("saving", "What you see may be wrong.")
    await ann.shows("role", "leader")
    make_link(ann)
    await ann.shows("new-link-error", "this page may not show the right data")


async def test_a_device_stays_at_the_old_link_until_it_can_store_the_new_one(
    devices: Devices,
) -> None:
    (ann,) = await meet(devices, 1)
    with no_space(ann, lambda key: ann.store.name not in key):
        make_link(ann)
        await ann.shows("old-link", "This device cannot use the new link")
        await settle(ann)
        assert not devices.tasks[ann].done()
    ann.app.member.propose(Add(1))
    await follow_the_page(devices, ann, 8)
    await ann.shows("link-is-new", "The link has changed.")


async def test_changes_are_not_moved_into_a_link_that_another_tab_runs(
    devices: Devices, other_tab: set[str]
) -> None:
    (ann,) = await meet(devices, 1)
    make_link(ann)
    await devices.restarts(ann)
    other_tab.add(ann.store.name)
    await devices.open(ann, devices.key)
    ann.app.member.propose(Add(1))
    await ann.click("open-new-link")
    await devices.restarts(ann)
    await ann.click("add-left-behind")
    assert ann.app.member.state.total == 7
    await devices.restarts(ann)
    await has_total(ann, 8)


async def test_changes_that_move_to_the_new_link_are_not_undone_by_its_recovery(
    devices: Devices,
) -> None:
    (ann,) = await meet(devices, 1)
    with every_disk(ann) as disks:
        make_link(ann)
        await devices.restarts(ann)
    # Browsers write the keys of local storage to disk in any order.
    items = {key: text for key, text in disks[-1].items.items() if ann.store.name not in key}
    await kill(devices, ann, disks[-1]._replace(items=items))
    await devices.open(ann, devices.key)
    ann.app.member.propose(Add(1))
    await follow_the_page(devices, ann, 8)


@pytest.mark.usefixtures("_only_flushes_are_logged")
async def test_a_device_that_has_lost_its_own_closure_can_continue(devices: Devices) -> None:
    """The others say that the link was replaced, but only this device could have the new one."""
    devices.key = new_key(Durability.BROWSER)
    ann, bob = await meet(devices, 2)
    with every_disk(ann) as disks:
        make_link(ann)
        await ann.until(devices.tasks[ann].done)
    await bob.shows("old-link", "Ask for it.")
    before = disks[0].databases[REDO_LOG]
    flushed = next(disk for disk in disks if disk.databases[REDO_LOG] != before)
    await kill(devices, ann, flushed)
    await devices.reload(ann)
    await ann.until(lambda: bool(ann.app.member.status.recovery.log_summaries))
    await ann.click("new-cluster-options", "force-new-cluster", "confirm")
    await devices.restarts(ann)
    assert await ann.app.member.propose(Add(1)) == 8


# --- without the others ---------------------------------------------------------------------------


async def test_a_new_link_forces_no_recovery_while_the_others_are_here(devices: Devices) -> None:
    _, bob = await meet(devices, 2)
    await bob.click("invite", "new-link")
    assert not bob.page.is_shown("without-the-others")
    await bob.click("make-link")
    await devices.restarts(bob)
    assert bob.key != devices.key


async def test_a_new_link_forces_no_recovery_from_data_that_may_be_wrong(
    devices: Devices, edit: Any
) -> None:
    ann, bob = await meet(devices, 2)
    await settle(bob, 1)
    await devices.close(ann)
    edit()
    await devices.reload(bob)
    await bob.shows("saving", "What you see may be wrong.")
    make_link(bob)
    await settle(bob)
    assert not devices.tasks[bob].done()
    assert "Nothing was changed" in bob.page.text("new-link-error")


async def test_no_link_is_made_later_if_the_recovery_failed(devices: Devices) -> None:
    ann, bob = await meet(devices, 2)
    await devices.close(ann)
    await bob.click("invite", "new-link")
    await bob.shows("without-the-others", "It starts from this device's copy")
    with patch.object(presenter, "force_new_cluster", side_effect=StorageFailed("it is broken")):
        await bob.click("make-link")
        with pytest.raises(StorageFailed):
            await devices.tasks.pop(bob)
    for window in ann, bob:
        await devices.reload(window)
    await settle(bob)
    assert not bob.app.member.status.closed
    assert not bob.page.is_shown("make-link")


async def test_a_link_that_failed_after_a_recovery_is_not_made_later(devices: Devices) -> None:
    ann, bob = await meet(devices, 2)
    await devices.close(ann)
    await bob.click("invite", "new-link")
    await bob.shows("without-the-others", "It starts from this device's copy")
    with patch.object(Admin, "backup", side_effect=StateFailed("it is broken")):
        await bob.click("make-link")
        await devices.restarts(bob)
        await bob.shows("new-link-error", "Nothing was changed")
    await devices.reload(bob)
    await settle(bob)
    assert not bob.app.member.status.closed


# --- a device that gets the link later ------------------------------------------------------------


async def test_the_copy_under_the_old_link_is_offered_until_the_user_deletes_it(
    devices: Devices,
) -> None:
    bob, key = await miss_the_new_link(devices)
    await devices.open(bob, key)
    await bob.shows("old-version", "kept its earlier version")
    assert offered(bob) == 7
    delete(bob)
    await devices.reload(bob)
    await settle(bob)
    assert not bob.page.is_shown("old-version")


@pytest.mark.parametrize("obstacle", ["no space", "another tab"])
async def test_a_copy_that_could_not_be_taken_from_the_old_link_is_offered_at_the_next_start(
    devices: Devices, other_tab: set[str], obstacle: str
) -> None:
    bob, key = await miss_the_new_link(devices)
    if obstacle == "another tab":
        other_tab.add(bob.store.name)
    with no_space(bob, lambda key: obstacle == "no space" and is_old_version(key)):
        await devices.open(bob, key)
        await settle(bob)
    assert not bob.page.is_shown("old-version")
    other_tab.clear()
    await devices.reload(bob)
    await bob.shows("old-version", "kept its earlier version")
    assert offered(bob) == 7


@pytest.mark.parametrize("has_old_tab", [False, True])
async def test_pending_changes_wait_for_the_old_version_that_they_may_build_on(
    devices: Devices, *, has_old_tab: bool
) -> None:
    bob, key = await miss_the_new_link(devices)
    bob.area.setItem(submitted := f"raft-web-submitted/counter/{devices.key}/1", "{}")
    async with bob.store.lock() if has_old_tab else nullcontext():
        await devices.open(bob, key)
        await bob.shows("left-behind", "under another link")
        await asyncio.sleep(10)
    if has_old_tab:
        await bob.click("add-left-behind")
    await bob.shows("left-behind", "first add what is missing")
    assert not bob.page.is_shown("add-left-behind")
    assert submitted in bob.area.items

    delete(bob)
    await bob.click("add-left-behind")
    await devices.restarts(bob)
    assert submitted not in bob.area.items


async def test_a_full_browser_does_not_offer_a_deleted_old_version_again(
    devices: Devices,
) -> None:
    bob, key = await miss_the_new_link(devices)
    bob.area.setItem(submitted := f"raft-web-submitted/counter/{devices.key}/1", "{}")
    with no_space(bob, bob.store.item_key(LINK_NOTES).__eq__):
        await devices.open(bob, key)
        await bob.shows("old-version", "kept its earlier version")
        delete(bob)
        await bob.click("add-left-behind")
        await devices.restarts(bob)
    assert submitted not in bob.area.items


async def test_submitted_text_stays_under_the_old_link_until_it_fits(devices: Devices) -> None:
    bob, key = await miss_the_new_link(devices)
    old, new = (f"raft-web-submitted/counter/{cluster_key}/1" for cluster_key in (devices.key, key))
    bob.area.setItem(old, text := '{"title": "milk"}')
    await devices.open(bob, key)
    await bob.shows("old-version", "kept its earlier version")
    delete(bob)
    for is_full, expected in (True, [text, None]), (False, [None, text]):
        with no_space(bob, new.__eq__ if is_full else lambda _: False):
            await bob.click("add-left-behind")
            await devices.restarts(bob)
        assert [bob.area.items.get(item) for item in (old, new)] == expected


@pytest.mark.parametrize("fault", ["no space", "killed"])
async def test_a_version_that_was_set_aside_follows_to_the_new_link(
    devices: Devices, fault: str
) -> None:
    ann, bob = await meet(devices, 2)
    before = disk_of(bob)
    await set_aside(devices, bob)
    await bob.shows("saving", "Saved. 2 devices connected.")
    make_link(ann)
    await bob.shows("old-link", "Ask for it.")
    await devices.restarts(ann)
    if fault == "killed":
        await kill_since(devices, bob, before)
    else:
        with no_space(bob, is_old_version):
            await devices.open(bob, ann.key)
            await settle(bob)
    await devices.open(bob, ann.key)
    await bob.shows("old-version", "A copy of this device was used")
    assert offered(bob) == 7


# --- forks ----------------------------------------------------------------------------------------


async def fork(devices: Devices) -> tuple[Browser, Browser]:
    """Return two devices that have each made a new link, with the totals 7 and 8."""
    ann, bob = await meet(devices, 2)
    await devices.close(ann)
    await bob.shows("new-cluster-title", "If the others never return")
    await bob.click("panel-toggle", "force-new-cluster", "confirm")
    await devices.restarts(bob)
    await bob.app.member.propose(Add(1))
    make_link(bob)
    await devices.restarts(bob)
    await devices.reload(ann)
    await ann.shows("role", "leader")
    make_link(ann)
    await devices.restarts(ann)
    return ann, bob


async def add_pending_changes(browser: Browser) -> None:
    """They may build on the fork's version, so the page asks about that first."""
    await browser.shows("left-behind", "first add what is missing")
    assert not browser.page.is_shown("add-left-behind")
    while browser.page.is_shown("old-version"):
        delete(browser)
    await browser.click("add-left-behind")


async def test_a_fork_is_offered_again_whenever_it_has_changed(devices: Devices) -> None:
    ann, bob = await fork(devices)
    own = bob.key
    for expected in [8, 9], [10]:  # 8 is the total with which bob has closed the old link.
        await bob.app.member.propose(Add(1))
        await devices.open(bob, ann.key)
        await settle(bob)
        totals = []
        while bob.page.is_shown("old-version"):
            totals.append(offered(bob))
            delete(bob)
        assert totals == expected
        await devices.open(bob, own)


async def test_a_fork_stays_usable_and_keeps_its_versions_after_its_changes_were_added(
    devices: Devices,
) -> None:
    ann, bob = await fork(devices)
    own, devices.key, devices.network = bob.key, bob.key, bob.network
    cat = await devices.add()
    await has_total(cat, 8)
    await set_aside(devices, cat)
    await cat.shows("saving", "Saved. 2 devices connected.")
    await devices.close(bob)
    cat.app.member.propose(Add(20))
    await devices.open(cat, ann.key)
    await add_pending_changes(cat)
    await devices.restarts(cat)
    assert cat.key == ann.key
    await has_total(ann, 27)
    await devices.open(cat, own)
    await settle(cat)
    assert not cat.page.is_shown("old-link")
    assert offered(cat) == 8


async def test_a_fork_is_offered_a_change_to_a_borrowed_state(devices: Devices) -> None:
    ann, bob = await fork(devices)
    devices.key, devices.network = bob.key, bob.network
    await has_total(await devices.add(), 8)
    await devices.close(bob)  # the only voter
    cat = await devices.add()
    cat.app.member.propose(Add(20))
    await devices.open(cat, ann.key)
    await add_pending_changes(cat)
    await devices.restarts(cat)
    await has_total(ann, 27)


async def test_a_link_that_was_closed_is_never_offered_as_a_new_cluster(devices: Devices) -> None:
    ann, away, eve = await meet(devices, 3)
    await devices.close(away)
    make_link(ann)
    await eve.shows("old-link", "Ask for it.")
    await devices.restarts(ann)
    await devices.reload(away)
    await away.shows("old-link", "made a new link")
    await settle(away, 10)
    assert not away.page.text("new-cluster-title")
