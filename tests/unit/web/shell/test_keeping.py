"""The two kinds of list: what the keeper stores, changing the kind, and a lost copy."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.unit.transport.keeper.keepers import TappedKeeper
from tests.unit.web.shell.browser import Add, Browser, Devices
from tests.unit.web.shell.test_new_link import has_total, make_link
from wraft.core import Status
from wraft.transport.common import Kind
from wraft.transport.common.unstable.cluster_key import kind_of, parse_invitation
from wraft.transport.keeper.native import NativeKeeperTransport
from wraft.web._shell import new_link
from wraft.web._shell.storage.cluster_store import delete_cluster, stored_clusters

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
    keeping, node = browser.session.keeping, browser.session.node
    assert keeping is not None

    def could(status: Status) -> bool:
        is_current = status.role == "leader" and status.applied_index == status.log.last_index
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
