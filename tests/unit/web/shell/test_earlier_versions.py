"""Every way of copying the data also copies its timers and its people."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable
from unittest.mock import patch

import anyio
import pytest

from tests.unit.web.shell.browser import Add, Browser, Counter, CounterApp, Devices
from wraft.core import Context, Stopped
from wraft.core.recovery import restore_backup
from wraft.transport.common import new_key
from wraft.web._shell.model.earlier_versions import open_copy
from wraft.web._shell.page.urls import parse_fragment

SET, FATAL, DELAY = Add(0), Add(666), 3600


class Alarms(Counter):
    def apply(self, command: Add, context: Context) -> int:
        """`SET` adds 10 later and returns the timer's id. The negated id cancels it."""
        if command == SET:
            return context.call_at(context.now + DELAY, Add, 10)
        if command == FATAL:
            self.total = -1
            raise RecursionError
        if command.amount < 0:
            context.cancel(-command.amount)
            return 0
        return super().apply(command, context)


async def open_download(devices: Devices, browser: Browser, *buttons: str) -> Browser:
    with patch.object(browser.page, "download") as download:
        await browser.click(*buttons)
    store = browser.store.with_key(new_key())
    await open_copy(download.call_args.args[0], store, Alarms())
    await devices.open(browser, store.key)
    return browser


async def file(devices: Devices, browser: Browser) -> Browser:
    return await open_download(devices, browser, "panel-toggle", "save-file")


async def set_aside(devices: Devices, browser: Browser) -> Browser:
    browser.session.menu.rejoin()
    await devices.restarts(browser)
    return await open_download(devices, browser, "save-old-version")


async def borrowed(devices: Devices, browser: Browser) -> Browser:
    lender = await devices.add()
    await lender.app.member.propose(Add(-2))
    await devices.close(browser)  # the only voter
    newcomer = await devices.add()
    assert newcomer.session.room.borrowed
    assert not newcomer.session.screen().banners
    await devices.close(lender)
    await anyio.sleep(2)
    return await open_download(devices, newcomer, "save-borrowed")


async def daily_version(devices: Devices, browser: Browser) -> Browser:
    await devices.reload(browser)
    await browser.click("panel-toggle", "earlier-versions", "restore-version", "confirm")
    await browser.page.finish()
    await devices.open(browser, str(parse_fragment(browser.page.window.location.hash).key))
    return browser


async def new_link(devices: Devices, browser: Browser) -> Browser:
    await browser.click("invite", "new-link", "make-link")
    await devices.restarts(browser)
    return browser


async def backup(devices: Devices, browser: Browser) -> Browser:
    node, store = browser.session.node, browser.store.with_key(new_key())
    await restore_backup(await node.admin.backup(), lambda: store.open(node.node_id), node.node_id)
    await devices.open(browser, store.key)
    return browser


@pytest.fixture
async def ann(devices: Devices, monkeypatch: pytest.MonkeyPatch) -> Browser:
    """The creator of a state that is empty except for timer 1. Timer 2 was cancelled."""
    monkeypatch.setattr(CounterApp, "make_state", Alarms)
    ann = await devices.add(bootstrap=True)
    for command in SET, SET, Add(-2):
        await ann.app.member.propose(command)
    return ann


async def total_later(browser: Browser) -> object:
    clock = browser.session.node._started()._log_clock
    with patch.object(clock, "_wall_clock", lambda: time.time() + 2 * DELAY):
        return await browser.app.member.propose(Add(1)) - 1


@pytest.mark.parametrize("route", [file, set_aside, borrowed, daily_version, new_link, backup])
async def test_a_copy_keeps_its_timers_and_never_reuses_their_ids(
    devices: Devices, ann: Browser, route: Callable[[Devices, Browser], Awaitable[Browser]]
) -> None:
    copy = await route(devices, ann)
    assert copy.key != devices.key
    assert await copy.app.member.propose(SET) == 3
    assert await total_later(copy) == 20


@pytest.mark.parametrize("route", [file, set_aside, borrowed, daily_version])
async def test_a_copy_keeps_the_names_and_has_a_new_owner_link(
    devices: Devices, ann: Browser, route: Callable[[Devices, Browser], Awaitable[Browser]]
) -> None:
    await ann.session.node.admin.set_metadata({"person:b": b'["Ben",1]', "person:c": b"?"})
    room = (await route(devices, ann)).session.room
    assert room.name_of("person:b") == "Ben"
    assert room.ownership.secret not in {"", devices.owner_secret}


@pytest.mark.parametrize("route", [file, set_aside])
async def test_a_copy_has_each_change_once_even_if_it_is_not_known_to_be_committed(
    devices: Devices, ann: Browser, route: Callable[[Devices, Browser], Awaitable[Browser]]
) -> None:
    ann.databases.held = True
    ann.session.node.host.submit(Add(1), lambda _: None)  # only in the log
    for amount in 20, 300:  # The first is also in the log, and the second waits for it.
        ann.app.member.propose(Add(amount))
        await asyncio.sleep(0.01)
    ann.session.node.host.submit(FATAL, lambda _: None)
    await asyncio.sleep(0.01)
    ann.session.node.host.halt(Stopped("it has crashed"))
    ann.databases.release()
    assert ann.app.member.state.total == 0
    assert (await route(devices, ann)).app.member.state.total == 321


async def test_a_file_has_the_timers_of_pending_changes(devices: Devices, ann: Browser) -> None:
    ben = await devices.add()
    await devices.close(ann)  # the only voter
    for command in SET, Add(99), SET, Add(-1):  # The second one is refused.
        ben.app.member.propose(command)
    room = ben.session.room
    assert list(room.salvage().timeline.timers) == [3, 4]
    assert list(ben.session.node.host.contents.timeline.timers) == [1]
    await file(devices, ben)
    assert await ben.app.member.propose(SET) == 5
    assert await total_later(ben) == 30
