"""What the tests of running members share."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator
from types import SimpleNamespace
from typing import Any

import pytest

from tests.unit.core.releases import disguise
from tests.unit.web.shell.browser import Add, Counter, Devices
from wraft.core import Context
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


@pytest.fixture
def edit(monkeypatch: pytest.MonkeyPatch) -> Any:
    """Return a function that makes the next page count everything twice."""

    class Edited(Counter):
        app_name = "Counter"

        def apply(self, command: Add, context: Context) -> int:
            self.total += 2 * command.amount
            return self.total

    disguise(Edited, Counter)
    return lambda: monkeypatch.setattr("tests.unit.web.shell.browser.Counter", Edited)
