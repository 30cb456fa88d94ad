"""A device keeps the version from just before a large deletion."""

import asyncio
import json

import msgspec
import pytest

from tests.unit.web.shell.browser import Add, Browser, CounterApp, Devices
from tests.waiting import eventually
from wraft.core import Context


class Items(msgspec.Struct):
    items: list[str] = []

    @property
    def total(self) -> int:
        return len(self.items)

    def apply(self, command: Add, context: Context) -> None:
        self.items = ["x" * 40] * (self.total + command.amount)


@pytest.fixture
async def pair(devices: Devices, monkeypatch: pytest.MonkeyPatch) -> tuple[Browser, Browser]:
    monkeypatch.setattr(CounterApp, "make_state", lambda _: Items())
    bob, ann = await devices.add(bootstrap=True), await devices.add()
    await ann.app.member.propose(Add(0))
    ann.session.poll()  # An empty list gets no daily version.
    return ann, bob


def versions(browser: Browser) -> list[int]:
    daily = browser.session.earlier_versions.daily
    return [len(json.loads(daily.read(item))["state"]["items"]) for item in daily.items()]


async def change(author: Browser, amount: int, reader: Browser) -> None:
    await author.app.member.propose(Add(amount))
    await eventually(lambda: reader.app.member.state == author.app.member.state)


@pytest.mark.parametrize(
    "amounts, pause, kept",
    [
        ([3, -3], 1, [3]),
        ([9, *[-1] * 9], 1, [9]),
        ([9, *[-1] * 9], 61, []),
        ([9, -2], 1, []),
        ([9, -2, 1, -8], 1, [8]),
        ([3, -3, 4, -4], 1, [4, 3]),
    ],
)
async def test_one_version_is_kept_from_before_each_large_deletion(
    pair: tuple[Browser, Browser], amounts: list[int], pause: float, kept: list[int]
) -> None:
    ann, bob = pair
    for amount in amounts:
        await change(bob, amount, ann)
        await asyncio.sleep(pause)
        ann.session.poll()
    assert versions(ann) == kept


async def test_a_page_that_closes_right_after_the_deletion_keeps_the_version(
    devices: Devices, pair: tuple[Browser, Browser]
) -> None:
    ann, bob = pair
    await change(ann, 3, bob)
    ann.session.poll()
    await change(bob, -3, ann)
    await devices.reload(ann)
    assert versions(ann) == [3]


@pytest.mark.parametrize("is_applied", [False, True])
async def test_a_list_that_was_never_shared_keeps_a_version_across_an_immediate_reload(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, *, is_applied: bool
) -> None:
    monkeypatch.setattr(CounterApp, "make_state", lambda _: Items())
    ann = await devices.add(bootstrap=True)
    ann.session.poll()
    await ann.app.member.propose(Add(7))
    await asyncio.sleep(1)
    ann.session.poll()
    deletion = ann.app.member.propose(Add(-7))
    if is_applied:
        await deletion
    ann.session.on_leave()
    assert versions(ann) == [7], "the page may end here"
    await devices.reload(ann)
    await ann.until(lambda: ann.app.member.state.total == 0)
    assert versions(ann) == [7]
