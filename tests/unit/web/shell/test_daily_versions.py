"""A device keeps a version of the data for each day, whatever the others do to it."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from tests.unit.web.shell.browser import Add, Browser, Devices
from tests.unit.web.shell.versions import totals
from tests.waiting import eventually
from wraft.storage.localstorage import QUOTA, keys_under, usage
from wraft.transport.common import new_key
from wraft.web._shell.model import daily_versions
from wraft.web._shell.page.urls import parse_fragment
from wraft.web._shell.storage.catalogue import delete_cluster
from wraft.web._shell.storage.cluster_store import DAILY_VERSIONS

DAY = 24 * 3600
Skip = Callable[[float], None]


@pytest.fixture
def skip(monkeypatch: pytest.MonkeyPatch) -> Skip:
    """Sets the calendar of the daily versions forward by some seconds."""

    class Calendar:
        now = 1_800_000_000.0

        def time(self) -> float:
            return self.now

    monkeypatch.setattr(daily_versions, "time", calendar := Calendar())
    return lambda seconds: setattr(calendar, "now", calendar.now + seconds)


async def count_for_days(browser: Browser, skip: Skip, days: int) -> None:
    for _ in range(days):
        await browser.app.member.propose(Add(1))
        skip(DAY)
        browser.session.poll()


async def test_a_version_is_kept_before_the_changes_of_others_arrive_and_can_be_restored(
    devices: Devices, skip: Skip
) -> None:
    guest = await devices.add(bootstrap=True)
    owner = await devices.add()
    await owner.app.member.propose(Add(7))
    await devices.close(owner)
    await guest.app.member.propose(Add(-7))
    skip(DAY)
    await devices.reload(owner)
    await eventually(lambda: owner.app.member.state.total == 0)
    assert totals(owner) == [7]

    await owner.click("panel-toggle", "earlier-versions", "restore-version", "confirm")
    await owner.page.finish()
    key = parse_fragment(owner.page.window.location.hash).key
    assert key not in {None, devices.key}
    await devices.open(owner, str(key))
    assert await owner.app.member.propose(Add(1)) == 8
    assert owner.app.member.is_owner
    assert guest.app.member.state.total == 0


async def test_what_is_missing_can_be_added_also_under_a_new_link(
    devices: Devices, skip: Skip
) -> None:
    browser = await devices.add(bootstrap=True)
    await count_for_days(browser, skip, 2)
    await browser.app.member.propose(Add(-2))
    browser.session.new_link.open()
    browser.page.redraw()
    await browser.click("make-link")
    await devices.restarts(browser)
    await browser.click("panel-toggle", "earlier-versions", "add-version", "confirm")
    await browser.until(lambda: browser.app.member.state.total == 2)


async def test_there_is_one_version_a_day_for_a_month(devices: Devices, skip: Skip) -> None:
    browser = await devices.add(bootstrap=True)
    assert totals(browser) == [], "an empty state is no version"
    await count_for_days(browser, skip, 40)
    await browser.app.member.propose(Add(1))
    await devices.reload(browser)
    assert totals(browser) == list(range(40, 8, -1))


async def test_unchanged_data_has_one_version_that_does_not_expire(
    devices: Devices, skip: Skip
) -> None:
    browser = await devices.add(bootstrap=True)
    await count_for_days(browser, skip, 1)
    for _ in range(3):
        skip(20 * DAY)
        assert totals(browser) == [1]


async def test_the_oldest_versions_yield_to_the_limit_and_to_other_data(
    devices: Devices, skip: Skip, monkeypatch: pytest.MonkeyPatch
) -> None:
    browser = await devices.add(bootstrap=True)
    area = browser.area
    await count_for_days(browser, skip, 1)
    size = usage(area, browser.store.item_key(DAILY_VERSIONS))
    monkeypatch.setattr(daily_versions, "MAX_DAILY_UNITS", 3.5 * size)
    await count_for_days(browser, skip, 4)
    assert totals(browser) == [5, 4, 3]
    area.setItem("journal", "x" * (QUOTA // 2 - area.used + size // 2))
    await devices.reload(browser)
    assert totals(browser) == [5, 4]
    area.quota = area.used
    await count_for_days(browser, skip, 1)
    assert totals(browser) == [5, 4], "a version that the browser refuses replaces none"


async def test_a_visit_to_a_strangers_list_evicts_no_version_of_mine(
    devices: Devices, skip: Skip, monkeypatch: pytest.MonkeyPatch
) -> None:
    me = await devices.add(bootstrap=True)
    me.store.note_use()
    await count_for_days(me, skip, 2)
    mine, size = (
        me.session.earlier_versions.daily.items(),
        usage(me.area, me.store.item_key(DAILY_VERSIONS)),
    )
    monkeypatch.setattr(daily_versions, "MAX_DAILY_UNITS", size + 10)
    stranger = Browser()
    stranger.network = devices._later_networks[stranger.key]
    await devices.reload(stranger, bootstrap=True)
    await stranger.until(lambda: stranger.page.screen == "running")
    await stranger.app.member.propose(Add(9))
    skip(DAY)
    await devices.open(me, stranger.key)
    await me.until(lambda: me.page.screen == "running" and me.app.member.state.total == 9)
    skip(DAY)
    assert totals(me) == []
    assert set(mine) <= me.area.items.keys()


async def test_a_large_version_of_one_list_evicts_none_of_a_smaller_list(
    devices: Devices, skip: Skip
) -> None:
    me = await devices.add(bootstrap=True)
    me.store.note_use()
    await count_for_days(me, skip, 2)
    before, shared = totals(me), me.store.with_key(new_key())
    shared.note_use()
    newest = f"{shared.item_key(DAILY_VERSIONS)}1900000000"
    me.area.setItem(newest, "x" * (daily_versions.MAX_DAILY_UNITS - len(newest)))
    me.session.earlier_versions.daily.trim()
    assert totals(me) == before


async def test_deleting_the_data_deletes_its_versions_and_what_was_submitted_early(
    devices: Devices, skip: Skip
) -> None:
    browser = await devices.add(bootstrap=True)
    await count_for_days(browser, skip, 1)
    await devices.close(browser)
    store, area = browser.store, browser.area
    mine, *others = (f"raft-web-submitted/counter/{key}/1" for key in (store.key, "", "0" * 32))
    for item in (mine, *others):
        area.setItem(item, "{}")
    assert keys_under(area, store.item_key(DAILY_VERSIONS))
    await delete_cluster(area, store.browser, store.app, store.name)
    assert keys_under(area, "raft-web-daily/") == []
    assert keys_under(area, "raft-web-submitted/") == others
