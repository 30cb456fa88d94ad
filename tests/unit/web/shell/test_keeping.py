"""When a page stores its data at the site's keeper, and what it does if that loses its copy."""

from __future__ import annotations

import shutil
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from tests.unit.transport.keeper.keepers import TappedKeeper
from tests.unit.web.shell.browser import Add, Browser, Devices
from tests.unit.web.shell.test_new_link import has_total, make_link
from tests.unit.web.shell.test_old_versions import offered
from wraft.core import PROCESS, Status
from wraft.web.administration import lost_majority

pytestmark = [pytest.mark.real_clock, pytest.mark.slow]


@pytest.fixture
async def keeper(devices: Devices, tmp_path: Path) -> AsyncIterator[TappedKeeper]:
    keeper = TappedKeeper(tmp_path / "keeper")
    await keeper.start()
    devices.keepers = (keeper.url,)
    yield keeper
    for browser in list(devices.tasks):
        await devices.close(browser)
    await keeper.stop()


async def is_saved_on_server(browser: Browser) -> None:
    await browser.shows("saving", "Saved on a server.")


async def starts_storing(browser: Browser, **changes: object) -> bool:
    """Whether the page gives its data to the keeper, as soon as it leads and is connected."""
    keeping, node = browser.display.keeping, browser.display.node
    assert keeping is not None

    def could(status: Status) -> bool:
        is_current = status.role == "leader" and status.applied_index == status.last_log_index
        return is_current and keeping._transport.keepers[0].connected

    await browser.until(lambda: could(node.status()))
    keeping.poll(replace(node.status(), **changes))
    return not keeping.is_ready or bool(node.status().keepers)


async def choose_devices(browser: Browser) -> None:
    await browser.click("invite", "keep-on-devices", "confirm")
    await browser.until(lambda: browser.page.is_shown("together"))
    await browser.click("close-invite")


@pytest.mark.usefixtures("keeper")
async def test_the_first_change_stores_a_copy_and_a_visit_does_not(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    assert not await starts_storing(ann)
    await ann.app.member.propose(Add(7))
    await is_saved_on_server(ann)
    await devices.close(ann)
    await has_total(await devices.add(), 7)


async def test_the_dialog_says_why_the_keeper_rejects_the_page(
    devices: Devices, keeper: TappedKeeper
) -> None:
    devices.keepers = (keeper.url.replace("127.0.0.1", "localhost"),)
    ann = await devices.add(bootstrap=True)
    await ann.click("invite")
    await ann.shows("keeping-state", "not configured for the host 'localhost:")


@pytest.mark.usefixtures("keeper")
async def test_a_second_device_gets_an_empty_list_stored(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    await devices.add()
    await is_saved_on_server(ann)


@pytest.mark.usefixtures("keeper")
async def test_a_cluster_with_a_process_is_not_stored_by_default(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    process = {"learners": ("p",), "connected": ("p",), "voter_priorities": {"p": PROCESS}}
    assert not await starts_storing(ann, **process)
    assert await starts_storing(ann, **{**process, "voter_priorities": {"p": 1}})


@pytest.mark.usefixtures("keeper")
async def test_nothing_is_stored_after_somebody_chose_the_devices(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    await starts_storing(ann)
    await choose_devices(ann)  # while the invitation is storing the empty list
    await ann.app.member.propose(Add(7))
    bob = await devices.add()
    await has_total(bob, 7)
    await devices.reload(ann)
    assert not await starts_storing(ann)

    make_link(ann)
    await devices.restarts(ann)
    assert not await starts_storing(ann)
    await ann.click("invite", "keep-on-server")
    await is_saved_on_server(ann)
    make_link(ann)
    await devices.restarts(ann)
    await is_saved_on_server(ann)


async def test_the_devices_can_be_chosen_while_the_keeper_is_away(
    devices: Devices, keeper: TappedKeeper
) -> None:
    await keeper.stop()
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await ann.click("invite", "keep-on-devices")
    await ann.until(lambda: ann.page.is_shown("together"))
    assert not ann.page.text("keeping-error")
    await keeper.start()
    await devices.reload(ann)
    assert not await starts_storing(ann)


@pytest.mark.parametrize("partner", ["away", "here"])
async def test_a_guest_restores_a_lost_copy_and_the_partner_keeps_its_changes(
    devices: Devices, keeper: TappedKeeper, monkeypatch: pytest.MonkeyPatch, partner: str
) -> None:
    monkeypatch.setattr(lost_majority, "OFFER_AFTER", 0.05)
    bob = await devices.add(bootstrap=True)
    await bob.app.member.propose(Add(1))
    await is_saved_on_server(bob)
    ann = await devices.add()
    await is_saved_on_server(ann)
    assert not ann.app.member.is_owner
    await devices.close(ann)
    await bob.app.member.propose(Add(20))
    await keeper.stop()
    bob.app.member.propose(Add(300))
    await bob.until(lambda: bob.app.member.status.leader is None)
    if partner == "away":
        await devices.close(bob)
    shutil.rmtree(keeper.folder)
    await keeper.start()

    await devices.reload(ann)
    await ann.click("copy-gone", "confirm")
    await devices.restarts(ann)
    await is_saved_on_server(ann)
    assert not ann.page.is_shown("link-offer")
    await devices.close(ann)

    if partner == "away":
        await devices.reload(bob)
    await bob.shows("restored", "Somebody restored this document")
    bob.page.click("rejoin")
    await devices.restarts(bob)
    await has_total(bob, 301)
    assert offered(bob) == 21
