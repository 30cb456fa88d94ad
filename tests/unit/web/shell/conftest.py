"""What the tests of running members share."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator
from types import SimpleNamespace
from typing import Any

import pytest

from tests.unit.web.shell.browser import Devices
from wraft.core.errors import StorageInUse
from wraft.storage import localstorage


@pytest.fixture
def other_tab() -> set[str]:
    """The names of the clusters that another tab has locked."""
    return set()


@pytest.fixture(autouse=True)
def locks(monkeypatch: pytest.MonkeyPatch, other_tab: set[str]) -> Iterator[list[str]]:
    """The identities that were locked; real locks need a browser."""
    held: list[str] = []
    released: list[str] = []

    async def hold(app: str, cluster_name: str, member: str) -> Any:
        if member in other_tab:
            raise StorageInUse
        held.append(member)
        return SimpleNamespace(release=lambda: released.append(member))

    monkeypatch.setattr(localstorage, "lock_member", hold)
    yield held
    assert sorted(held) == sorted(released), "another tab can continue"


@pytest.fixture
async def devices() -> AsyncIterator[Devices]:
    made = Devices()
    yield made
    for browser in made.tasks:
        browser.runner.stop()
    await asyncio.gather(*made.tasks.values())
