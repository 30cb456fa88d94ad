"""A tab that gets the lock sees what the last holder wrote, although its cache lags behind."""

import asyncio
from collections import defaultdict
from collections.abc import Callable
from types import SimpleNamespace

import pytest

from tests.fakes.localstorage import LaggingArea
from tests.unit.storage.localstorage.support import APP, CLUSTER, MEMBER, PREFIX, append, loaded
from tests.unit.storage.localstorage.support import opened as opened_journal
from tests.unit.storage.localstorage.test_member_lock import Locks, open_page
from tests.waiting import eventually
from wraft.storage.localstorage import MemberLock, _handover, lock_member

NEVER = 3600.0


class Tab:
    def __init__(self, browser: "Browser") -> None:
        self._browser = browser
        self._listeners: defaultdict[str, list[Callable[[object], object]]] = defaultdict(list)
        self.area = LaggingArea(browser.areas, lambda: self.dispatch("storage"))

    def dispatch(self, kind: str) -> None:
        for listener in self._listeners[kind]:
            listener(None)

    async def lock(self, *, steal: bool = False) -> MemberLock:
        """Take the lock, while the other tabs' changes arrive one by one."""
        open_page(
            self._browser.monkeypatch,
            SimpleNamespace(locks=self._browser.locks),
            localStorage=self.area,
            addEventListener=lambda kind, listener: self._listeners[kind].append(listener),
            removeEventListener=lambda kind, listener: self._listeners[kind].remove(listener),
        )
        task = asyncio.ensure_future(lock_member(APP, CLUSTER, MEMBER, wait=0, steal=steal))
        async with asyncio.timeout(60):
            while not task.done():
                await asyncio.sleep(0)
                if self.area.in_flight:
                    self.area.receive()
        return task.result()


class Browser:
    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.monkeypatch = monkeypatch
        self.locks = Locks()
        self.areas: list[LaggingArea] = []
        self.first, self.second = Tab(self), Tab(self)

    def set_quiet_time(self, seconds: float) -> None:
        self.monkeypatch.setattr(_handover, "_QUIET_TIME", seconds)

    async def write_in_first(self, *, shows_marker: bool = True) -> MemberLock:
        lock = await self.first.lock()
        while shows_marker and self.second.area.in_flight:
            self.second.area.receive()
        journal = opened_journal(self.first.area)
        for _ in range(100):
            append(journal, b"record")
        self.first.area.setItem("note", "last")
        return lock

    def second_has_all(self) -> bool:
        area = self.second.area
        return area.getItem("note") == "last" and len(loaded(area).records) == 100


@pytest.fixture
def browser(monkeypatch: pytest.MonkeyPatch) -> Browser:
    monkeypatch.setattr(_handover, "_POLL_INTERVAL", 0)
    monkeypatch.setattr(_handover, "_MAX_LAG", NEVER)
    monkeypatch.setattr(_handover, "_QUIET_TIME", NEVER)
    return Browser(monkeypatch)


@pytest.mark.parametrize("shows_marker", [True, False])
async def test_after_a_release(browser: Browser, shows_marker: bool) -> None:
    (await browser.write_in_first(shows_marker=shows_marker)).release()
    await browser.second.lock()
    assert browser.second_has_all()


async def test_a_pause_does_not_end_the_wait_for_a_tab_that_is_still_open(browser: Browser) -> None:
    browser.set_quiet_time(0)
    (await browser.write_in_first()).release()
    in_flight = browser.second.area.in_flight
    delayed = list(in_flight)
    in_flight.clear()
    asyncio.get_running_loop().call_later(0.02, in_flight.extend, delayed)
    await browser.second.lock()
    assert browser.second_has_all()


async def test_after_the_tab_was_closed(browser: Browser) -> None:
    await browser.write_in_first()
    browser.first.dispatch("pagehide")
    browser.locks.holders.clear()
    await browser.second.lock()
    assert browser.second_has_all()


@pytest.mark.parametrize("is_full", [False, True])
async def test_after_the_tab_has_crashed(browser: Browser, is_full: bool) -> None:
    def refuse_markers(_: str, key: str) -> None:
        if is_full and key.startswith("wraft-lock/"):
            raise OSError

    browser.set_quiet_time(0)
    browser.first.area.before_change = browser.second.area.before_change = refuse_markers
    await browser.write_in_first()
    browser.locks.holders.clear()
    await browser.second.lock()
    assert browser.second_has_all()


@pytest.mark.parametrize("is_frozen", [False, True])
async def test_a_holder_that_never_finishes_is_awaited_only_once(
    browser: Browser, is_frozen: bool
) -> None:
    browser.set_quiet_time(0)
    await browser.write_in_first()
    if not is_frozen:  # The browser was killed.
        browser.second.area.in_flight.clear()
        browser.locks.holders.clear()
    (await browser.second.lock(steal=is_frozen)).release()
    assert browser.second_has_all() == is_frozen
    browser.set_quiet_time(NEVER)
    assert (await browser.second.lock()).name == PREFIX


async def test_a_released_lock_leaves_nothing_behind(browser: Browser) -> None:
    browser.monkeypatch.setattr(_handover, "_MAX_LAG", 0.01)
    (await browser.first.lock()).release()
    await eventually(lambda: not browser.first.area.items)
    assert browser.locks.held == set()
