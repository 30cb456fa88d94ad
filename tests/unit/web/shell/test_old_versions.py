"""Nothing that another device sends deletes this device's last copy without the user's yes."""

from __future__ import annotations

from math import inf
from typing import Any

import anyio
import msgspec
import pytest
from msgspec.structs import replace

from tests.unit.web.shell.browser import Add, Browser, CounterApp, Devices
from tests.unit.web.shell.versions import delete, offered, switch, totals, with_total
from wraft.core._consensus import snapshots
from wraft.core._state_machine.state_machine import _decode_snapshot
from wraft.core._types import Release
from wraft.core.errors import StorageFull
from wraft.core.host import Timeline, Timer
from wraft.web._shell.model import earlier_versions
from wraft.web._shell.storage.catalogue import last_bookmark
from wraft.web._shell.storage.cluster_store import has_data
from wraft.web._shell.storage.data_file import encode_file
from wraft.web.app import PageOptions


async def test_no_number_of_switches_deletes_a_version(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(earlier_versions, "MAX_VERSIONS", 2)
    victim = await with_total(devices, 7)
    for total in 1, 2:
        other = await switch(devices, victim, total)
        await devices.restarts(victim)
        await victim.until(lambda: victim.page.screen == "running")
        assert victim.app.member.state.total == total
        await devices.close(other)
    await switch(devices, victim, 3)
    assert victim.runner._after_stop is None
    victim.page.click("cancel")
    for total in 7, 1:
        assert offered(victim) == total
        delete(victim)
    assert offered(victim) == victim.app.member.state.total == 2


async def test_a_device_that_joins_again_keeps_its_copy_and_adds_what_the_others_lack(
    devices: Devices,
) -> None:
    device = await devices.add(bootstrap=True)
    await device.app.member.propose(Add(7))
    device.session.menu.rejoin()
    assert offered(device) == 7
    assert await devices.tasks.pop(device)
    other = await with_total(devices, 2)
    device.network = devices.network
    await devices.reload(device)
    await device.until(lambda: has_data(device.session.node.status()))
    device.page.click("add-old-version")
    device.page.click("confirm")
    await other.until(lambda: other.app.member.state.total == 7)


async def test_an_old_version_is_found_although_nobody_has_the_new_one(devices: Devices) -> None:
    victim = await with_total(devices, 7)
    other = await switch(devices, victim, 1)
    await victim.until(devices.tasks[victim].done)
    await devices.close(other)
    await devices.restarts(victim)
    assert victim.page.screen == "opening"
    assert offered(victim) == 7
    assert last_bookmark(victim.area, "counter") is not None
    delete(victim)
    assert not victim.page.is_shown("old-version")


async def test_a_version_that_does_not_fit_is_cleared_only_after_a_yes(devices: Devices) -> None:
    victim = await with_total(devices, 7)
    victim.area.quota = victim.area.used
    await switch(devices, victim, 1)
    assert offered(victim) == 7
    assert victim.runner._after_stop is None
    victim.page.click("confirm")
    assert await devices.tasks[victim]


async def test_a_version_with_nothing_missing_stays_until_it_fits_among_the_earlier_ones(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse_daily_versions(_kind: str, key: str) -> None:
        if key.startswith("raft-web-daily/"):
            raise OSError("no space")

    monkeypatch.setattr(CounterApp, "options", PageOptions(lambda *_: []))
    device = await with_total(devices, 7)
    device.area.before_change = refuse_daily_versions
    await switch(devices, device, 1)
    await devices.restarts(device)
    await device.shows("saving", "Saved. 2 devices connected.")
    device.session.poll()
    assert offered(device) == 7
    device.area.before_change = None
    await device.app.member.propose(Add(1))
    await device.until(lambda: not device.page.is_shown("old-version"))


async def test_a_repair_waits_until_the_state_is_kept_or_the_user_deletes_it(
    devices: Devices,
) -> None:
    victim = await devices.add(bootstrap=True)
    keep: Any = victim.session.node._started().parts.repair.keep  # A repair needs it to return.
    for _ in range(2):
        await victim.app.member.propose(Add(1))
        keep(None)
    await victim.app.member.propose(Add(1))
    victim.area.quota = 0
    with pytest.raises(StorageFull):
        keep(None)
    for total in 1, 2, 3:
        assert offered(victim) == total
        delete(victim)
    keep(None)
    with pytest.raises(StorageFull):
        keep(None)


async def test_a_clone_keeps_its_state_aside_and_joins_again_with_its_pending_changes(
    devices: Devices,
) -> None:
    other = await devices.add(bootstrap=True)
    clone = await devices.add()
    await clone.app.member.propose(Add(7))
    before = clone.session.node.node_id
    devices.network.disconnect(before, other.session.node.node_id)
    clone.app.member.propose(Add(1))
    clone.session.node._started().on_superseded()
    await devices.restarts(clone)
    await other.until(lambda: other.app.member.state.total == 8)
    assert clone.session.node.node_id != before
    assert offered(clone) == 7


async def test_a_clone_whose_state_does_not_fit_keeps_its_journal(devices: Devices) -> None:
    clone = await devices.add(bootstrap=True)
    await clone.app.member.propose(Add(7))
    clone.area.quota = clone.area.used
    clone.session.node._started().on_superseded()
    await clone.until(lambda: clone.page.is_shown("old-version"))
    assert (clone.runner._after_stop, offered(clone)) == (None, 7)


async def send_snapshot(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, **changes: object
) -> tuple[Browser, Browser]:
    """Return a leader, and a device with a total of 7 that is about to get a doctored snapshot."""
    monkeypatch.setattr(snapshots, "TRAILING_BYTES", 0)
    leader = await devices.add(bootstrap=True)
    victim = await devices.add()
    await victim.app.member.propose(Add(7))
    await victim.until(lambda: victim.app.member.state.total == 7)
    node, pair = leader.session.node, [window.session.node.node_id for window in (leader, victim)]
    devices.network.disconnect(*pair)
    snapshot = node._machine.snapshot

    def doctored(**options: bool) -> bytes:
        return msgspec.msgpack.encode(replace(_decode_snapshot(snapshot(**options)), **changes))

    monkeypatch.setattr(node._machine, "snapshot", doctored)
    with anyio.fail_after(30):
        while node.status().log.first_index <= victim.app.member.status.log.last_index + 1:
            await node.propose(Add(1))
            node.admin.take_snapshot()
    devices.network.connect(*pair)
    return leader, victim


INVENTED = Release(999, "invented")
WITH_YEAR_10000 = msgspec.msgpack.encode(
    msgspec.to_builtins(Add(0))
    | {"extra": msgspec.msgpack.Ext(-1, (10**9 - 1).to_bytes(4) + (253402300799).to_bytes(8))}
)


@pytest.mark.parametrize("release", [None, INVENTED], ids=["no release", "invented release"])
async def test_a_snapshot_that_nobody_can_read_leaves_the_last_readable_state(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, release: Release | None
) -> None:
    changes = {"state": b"junk", "release": release, "written_by": release}
    _, victim = await send_snapshot(devices, monkeypatch, **changes)
    on_disk = dict(victim.area.items)
    await victim.until(lambda: victim.app.member.status.state.error is not None)
    await victim.page.finish()
    victim.area.items = on_disk  # as after killing the browser
    await devices.reload(victim)
    assert victim.session.node.state.total == 0
    assert offered(victim) == 7
    delete(victim)
    assert not victim.page.is_shown("old-version")


async def test_the_version_of_an_outdated_page_becomes_a_daily_one_once_the_page_is_current(
    devices: Devices,
) -> None:
    browser = await devices.add(bootstrap=True)
    await browser.app.member.propose(Add(7))
    browser.session.earlier_versions.keep(lambda: browser.session.node.host.contents, "outdated")
    await browser.app.member.propose(Add(-3))
    assert offered(browser) == 7
    await devices.reload(browser)
    await browser.until(lambda: not browser.page.is_shown("old-version"))
    assert 7 in totals(browser)


@pytest.mark.parametrize(
    "timeline",
    [
        Timeline(next_timer=0),
        Timeline(next_timer=2**63),
        Timeline(next_timer=2**52 - 1),
        Timeline(next_timer=2, timers={1: Timer(1e12, WITH_YEAR_10000)}),
        Timeline(now=2.0**40),
        Timeline(now=2.0**33 - 1e6),
        Timeline(next_timer=2, timers={1: Timer(1e12, b"junk")}),
        Timeline(timers={5: Timer(inf, b""), -1: Timer(1e12, b""), 2**60: Timer(1e12, b"")}),
    ],
)
async def test_no_snapshot_makes_a_saved_file_useless(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, timeline: Timeline
) -> None:
    leader, victim = await send_snapshot(devices, monkeypatch, timeline=timeline)
    await victim.until(lambda: victim.app.member.state.total > 7)
    await devices.close(leader)
    total = victim.app.member.state.total
    file = encode_file(victim.store.app, victim.session.node.host.contents)
    await devices.open(victim, await victim.session.earlier_versions.restore(file, 1))
    await victim.until(lambda: victim.page.screen == "running")
    await victim.app.member.propose(Add(1))
    assert victim.app.member.state.total == total + 1
    timeline = victim.session.node.host.contents.timeline
    assert timeline.now < 2**32
    assert timeline.next_timer < 2**51
    assert not timeline.timers
