"""A browser that is killed, or that refuses to store something."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple
from unittest.mock import patch

from tests.fakes.indexeddb import Data, FakeIndexedDb, FakeJsError, StoredDatabase
from tests.fakes.localstorage import FakeArea
from tests.unit.web.shell.browser import Browser, Devices

SETTLE_TIME = 5.0
"""Virtual seconds in which a page finishes whatever it does without being asked."""


class Disk(NamedTuple):
    """What a killed browser finds at its next start."""

    items: dict[str, str]  # of local storage
    databases: dict[str, tuple[str | None, Data]]


def disk_of(browser: Browser) -> Disk:
    stored = browser.databases.stored
    databases = {
        name: (database.store_name, dict(database.data)) for name, database in stored.items()
    }
    return Disk(dict(browser.area.items), databases)


@contextmanager
def every_disk(browser: Browser) -> Iterator[list[Disk]]:
    """Collect the disk between any two writes, and after the last one."""
    disks: list[Disk] = []
    refusal = browser.databases.refusal

    def record(*_: object) -> None:
        if (disk := disk_of(browser)) not in disks:
            disks.append(disk)

    def before_commit(*arguments: Any) -> object:
        record()
        return refusal(*arguments)

    with (
        patch.object(browser.area, "before_change", record),
        patch.object(browser.databases, "refusal", before_commit),
    ):
        yield disks
    record()


async def kill(devices: Devices, browser: Browser, disk: Disk) -> None:
    """End the browser, and leave it with only this disk."""
    if task := devices.tasks.pop(browser, None):
        task.cancel()
        await asyncio.wait([task])
    browser.area, browser.tab_area, browser.databases = FakeArea(), FakeArea(), FakeIndexedDb()
    browser.area.items = dict(disk.items)
    for name, (store_name, data) in disk.databases.items():
        one = browser.databases.stored[name] = StoredDatabase(name)
        one.store_name, one.data, one.flushed = store_name, dict(data), dict(data)


async def kill_since(devices: Devices, browser: Browser, earlier: Disk) -> None:
    """Kill the browser now. Local storage has no fsync, so it loses all writes since `earlier`."""
    await kill(devices, browser, disk_of(browser)._replace(items=earlier.items))


@contextmanager
def no_space(browser: Browser, is_refused: Callable[[str], bool]) -> Iterator[None]:
    """Let local storage refuse to set some keys."""

    def refuse(kind: str, key: str) -> None:
        if kind == "set" and is_refused(key):
            raise FakeJsError("QuotaExceededError")

    with patch.object(browser.area, "before_change", refuse):
        yield


async def settle(browser: Browser, seconds: float = SETTLE_TIME) -> None:
    """Let the page run, before asserting that something has not happened."""
    loop = asyncio.get_running_loop()
    end = loop.time() + seconds
    await browser.until(lambda: loop.time() >= end)
