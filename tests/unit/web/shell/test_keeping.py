"""The two kinds of list: what the keeper stores, changing the kind, and a lost copy."""

from __future__ import annotations

import asyncio
import shutil
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.unit.transport.keeper.keepers import TappedKeeper
from tests.unit.web.shell.browser import Add, Browser, Devices
from tests.unit.web.shell.test_new_link import has_total, make_link
from tests.unit.web.shell.test_old_versions import offered
from wraft.core import Status
from wraft.transport.common.cluster_key import Kind, kind_of, parse_invitation
from wraft.transport.keeper.native import NativeKeeperTransport
from wraft.web.administration import lost_majority, new_link
from wraft.web.storage.cluster_store import delete_cluster, stored_clusters

pytestmark = [pytest.mark.real_clock, pytest.mark.slow]


@pytest.fixture
async def keeper(devices: Devices, tmp_path: Path) -> AsyncIterator[TappedKeeper]:
    keeper = TappedKeeper(tmp_path / "keeper")
    await keeper.start()
    devices.use_keeper(keeper.url)
    yield keeper
    for browser in list(devices.tasks):
        await devices.close(browser)
    await keeper.stop()


async def is_saved_on_server(browser: Browser) -> None:
    await browser.shows("saving", "Saved on a server.")


async def starts_storing(browser: Browser) -> bool:
    """Whether the page gives its data to the keeper, as soon as it leads and is connected."""
    keeping, node = browser.display.keeping, browser.display.node
    assert keeping is not None

    def could(status: Status) -> bool:
        is_current = status.role == "leader" and status.applied_index == status.last_log_index
        return is_current and keeping._transport.keepers[0].connected

    await browser.until(lambda: could(node.status()))
    keeping.poll(node.status())
    return not keeping.is_ready or bool(node.status().keepers)


async def listed(browser: Browser) -> list[str]:
    """The names of the clusters in "Your lists"."""
    store = browser.store
    return [one.name for one in await stored_clusters(store.area, store.browser, store.app)]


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


@pytest.mark.parametrize("kind", Kind)
async def test_new_links_and_restored_versions_keep_their_kind(
    devices: Devices, keeper: TappedKeeper, kind: Kind
) -> None:
    devices.use_keeper(keeper.url, kind)
    saved = "Saved on a server." if kind is Kind.KEPT else "Saved on this device."
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await ann.shows("saving", saved)
    make_link(ann)
    await devices.restarts(ann)
    assert kind_of(ann.key) is kind
    await ann.shows("saving", saved)
    await ann.click("panel-toggle", "earlier-versions", "restore-version", "confirm")
    location = ann.page.window.location
    await ann.until(lambda: isinstance(location.hash, str))
    assert kind_of(parse_invitation(location.hash)) is kind


async def test_one_tap_changes_the_kind_until_somebody_else_has_joined(
    devices: Devices, keeper: TappedKeeper, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(new_link, "_CLOSE_TIMEOUT", 60)
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await is_saved_on_server(ann)
    await ann.click("invite")
    for name, saved in ("Only on our devices", "this device"), ("Always available", "a server"):
        await ann.click("change-kind")
        await ann.until(devices.tasks[ann].done)
        (old,) = await NativeKeeperTransport(ann.key, keeper.url).inspect()
        assert old.keeper_id is None
        await devices.restarts(ann)
        await ann.shows("kind", name)
        await ann.shows("saving", f"Saved on {saved}.")
        assert (ann.app.member.state.total, ann.messages) == (7, [])
        assert await listed(ann) == [ann.store.name]

    await devices.close(ann)
    await delete_cluster(ann.area, ann.store.browser, "counter", ann.store.name)
    assert list(ann.area.items) == ["raft-person"]
    assert await listed(ann) == []


@pytest.mark.usefixtures("keeper")
async def test_a_partner_who_misses_a_change_of_kind_cannot_restore_and_loses_nothing(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lost_majority, "OFFER_AFTER", 1e-9)
    ann = await devices.add(bootstrap=True)
    bob = await devices.add()
    await is_saved_on_server(ann)
    await is_saved_on_server(bob)
    await devices.close(bob)
    await ann.click("invite", "change-kind", "make-link")
    await devices.restarts(ann)
    await ann.until(lambda: not ann.display.new_link._notes.old_keys)

    await devices.reload(bob)
    bob.app.member.propose(Add(7))
    await bob.shows("old-link", "Ask for the new link.")
    bob.display.poll()
    bob.page.flush()
    assert not bob.page.text("copy-gone") + bob.page.text("force-new-cluster")
    await devices.open(bob, ann.key)
    await bob.click("add-left-behind")
    await devices.restarts(bob)
    await has_total(ann, 7)


async def test_a_list_that_the_keeper_never_got_changes_its_kind_without_it(
    devices: Devices, keeper: TappedKeeper
) -> None:
    await keeper.stop()
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await ann.click("invite", "change-kind")
    await devices.restarts(ann)
    await ann.shows("kind", "Only on our devices")
    await has_total(ann, 7)
    await keeper.start()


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
    await asyncio.sleep(0.1)
    await bob.shows("saving", "The server is not connected.")
    bob.display.poll()
    assert not bob.display.panel.majority.offers, "the server may still have the list"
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
    assert offered(bob) == 321, "all that he saw, including what was pending"
