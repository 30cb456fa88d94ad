"""Asking the browser about the storage of this site, and to keep it."""

from types import SimpleNamespace
from typing import Any

import pytest

from wraft.web._shell.storage.storage_manager import StorageEstimate, StorageManager

PERMISSION = "the permission"


class Browser:
    """A browser's `StorageManager` and `Permissions`."""

    def __init__(self, *, persistent: bool = False, agrees: bool = True) -> None:
        self.persistent = persistent
        self.agrees = agrees
        self.requests = 0
        self.state = "prompt"

    async def persisted(self) -> bool:
        return self.persistent

    async def persist(self) -> bool:
        self.requests += 1
        self.persistent = self.agrees
        return self.persistent

    async def estimate(self) -> Any:
        return SimpleNamespace(usage=3.0, quota=10.0)

    async def query(self, descriptor: object) -> Any:
        assert descriptor == PERMISSION
        return SimpleNamespace(state=self.state)


async def test_a_browser_without_a_storage_manager_answers_nothing() -> None:
    manager = StorageManager(None, None)
    await manager.refresh()
    await manager.request_persistence(PERMISSION)
    assert manager.estimate == StorageEstimate()


@pytest.mark.parametrize("agrees", [True, False])
async def test_persistence_is_requested(agrees: bool) -> None:
    browser = Browser(agrees=agrees)
    manager = StorageManager(browser, browser)
    await manager.request_persistence(PERMISSION)
    assert (browser.requests, manager.estimate.persisted) == (1, agrees)


@pytest.mark.parametrize(
    "persistent, state, requests",
    [(True, "prompt", 0), (False, "denied", 0), (False, "granted", 1), (False, None, 1)],
)
async def test_persistence_is_not_requested_after_an_answer(
    persistent: bool, state: str | None, requests: int
) -> None:
    browser = Browser(persistent=persistent)
    browser.state = state or ""
    manager = StorageManager(browser, browser if state else None)
    await manager.request_persistence(PERMISSION)
    assert browser.requests == requests
