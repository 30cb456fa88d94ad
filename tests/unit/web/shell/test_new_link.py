"""Making a new link: who is shut out, what is carried over, and what an interruption leaves."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock

import msgspec
import pytest

from tests.unit.transport.keeper.keepers import TappedKeeper, look_at
from tests.unit.web.shell.browser import Add, Browser, Devices, has_total
from tests.unit.web.shell.new_link import make_link, meet
from wraft.core import Admin, Stopped
from wraft.core._types import CLOSED
from wraft.core.errors import MissingRelease, StorageError, StorageInUse
from wraft.core.host import MAX_METADATA_BYTES
from wraft.core.memory import MemoryNetwork
from wraft.storage import localstorage
from wraft.transport.common import Durability, Kind, cluster_name, new_key
from wraft.transport.common.cluster_key import durability_of
from wraft.transport.keeper.native import NativeKeeperTransport
from wraft.web._shell.model import lost_majority
from wraft.web._shell.model.link_rotation import EARLIER, LinkRotation, _mask, _secret_of
from wraft.web._shell.storage import cluster_store
from wraft.web._shell.storage.catalogue import last_bookmark


@pytest.mark.parametrize("durability", Durability)
async def test_only_the_founder_gets_the_new_link_and_the_others_read_why(
    devices: Devices, durability: Durability
) -> None:
    devices.key = new_key(durability)
    eve, ann, bob = await meet(devices, 3)  # The one who is shut out leads.
    founder = ann.app.member.me
    ann.store.note_use(is_chosen=True)
    make_link(ann)
    await ann.until(lambda: ann.app.member.status.closed)
    ann.app.member.propose(Add(1))
    await devices.restarts(ann)
    await has_total(ann, 8)
    assert ann.app.member.me.id == founder.id
    assert ann.key != eve.key
    assert durability_of(ann.key) is durability
    for window in bob, eve:
        await window.shows("old-link", f"{founder.name} made a new link")
        assert not window.page.is_shown("open-new-link")
    assert ann.key not in str([eve.area.items, eve.session.node.admin.metadata])

    bob.app.member.propose(Add(2))
    await bob.shows("old-link", "Open it in this browser to add your pending changes.")
    await devices.open(bob, ann.key)
    await bob.until(lambda: bob.page.is_shown("left-behind"))
    bob.page.click("add-left-behind")
    await devices.restarts(bob)
    for window in ann, bob:
        await has_total(window, 10)
    assert eve.app.member.state.total == 7

    await devices.open(ann, devices.key)  # The old copy is still there.
    await ann.shows("old-link", "This is the old link.")
    assert (ann.app.member.state.total, ann.app.member.changes) == (7, ())
    assert getattr(last_bookmark(ann.area, "counter"), "key", "") == bob.key
    ann.page.click("open-new-link")
    await devices.restarts(ann)
    await has_total(ann, 10)


@pytest.mark.parametrize("claim", ["room id", "copied proof"])
async def test_a_list_made_without_the_old_key_is_offered_nothing(
    devices: Devices, claim: str
) -> None:
    ann, bob = await meet(devices, 2)
    await devices.close(bob)
    make_link(ann)
    await devices.restarts(ann)
    seen = {
        "room id": f"{cluster_name(devices.key)}:nobody".encode(),
        "copied proof": ann.session.node.admin.metadata[EARLIER],  # Viewers can read it.
    }
    await devices.reload(bob)
    bob.app.member.propose(Add(1))
    devices.key, devices.network = new_key(), MemoryNetwork()
    eve = await devices.add(bootstrap=True)
    await eve.session.node.admin.set_metadata({EARLIER: seen[claim]})
    for window in ann, bob:
        await devices.open(window, eve.key)
        await has_total(window, 0)
        await window.session.rotation._tasks["adopt"]
        window.page.flush()
        assert not any(map(window.page.is_shown, ("left-behind", "old-version")))
        assert not window.app.member.is_owner


async def test_a_key_with_the_name_of_another_does_not_open_its_journal(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    (ann,) = await meet(devices, 1)
    await devices.close(ann)
    monkeypatch.setattr(cluster_store, "cluster_name", lambda _: cluster_name(devices.key))
    await devices.open(ann, new_key(Durability.DISK))
    with pytest.raises(StorageError, match="clashes with another"):
        await devices.tasks.pop(ann)


async def test_a_proof_is_passed_on_by_a_device_that_never_had_the_old_key(
    devices: Devices,
) -> None:
    ann, bob = await meet(devices, 2)
    devices.network.disconnect(ann.session.node.node_id, bob.session.node.node_id)
    bob.app.member.propose(Add(1))
    make_link(ann)
    await devices.restarts(ann)
    devices.key, devices.network = ann.key, ann.network
    devices.owner_secret = ann.session.room.ownership.secret
    cat = await devices.add(as_owner=True)
    await cat.click("invite", "new-link", "make-link")
    await devices.restarts(cat)
    await devices.open(bob, cat.key)
    await bob.shows("left-behind", "everybody who has this link will see them")
    await bob.click("add-old-version")
    await bob.shows("question-text", "Everybody who has this link will see")


async def test_a_closing_in_the_name_of_another_device_does_not_move_it(devices: Devices) -> None:
    eve, ann = await meet(devices, 2)
    await eve.session.node.admin.set_metadata({CLOSED: ann.session.node.node_id.encode()})
    await ann.shows("old-link", "Ask for it.")
    assert not ann.page.is_shown("open-new-link")


async def test_changes_wait_while_another_tab_shows_the_old_link(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def in_another_tab(*_: str) -> None:
        raise StorageInUse

    ann, bob = await meet(devices, 2)
    devices.network.disconnect(ann.session.node.node_id, bob.session.node.node_id)
    bob.app.member.propose(Add(1))
    make_link(ann)
    await devices.restarts(ann)
    await devices.open(bob, ann.key)
    await bob.shows("old-version", "kept its earlier version")
    bob.page.click("delete-old-version", "confirm")
    await bob.until(lambda: bob.page.is_shown("add-left-behind"))
    with monkeypatch.context() as patch:
        patch.setattr(localstorage, "lock_member", in_another_tab)
        bob.page.click("add-left-behind")
        await bob.shows("message", "Close the tab that shows the old link")
    bob.page.click("add-left-behind")
    await devices.restarts(bob)
    await has_total(ann, 8)


async def test_of_two_who_make_a_link_concurrently_one_wins(devices: Devices) -> None:
    ann, bob = await meet(devices, 2)
    leader, closings = ann.session.node, set[bytes | None]()
    leader.observe_status(lambda _: closings.add(leader.admin.metadata.get(CLOSED)))
    make_link(bob)
    make_link(ann)
    await ann.until(lambda: devices.tasks[ann].done() or devices.tasks[bob].done())
    assert len(closings - {None}) == 1, "there would be two new links"
    winner, loser = (ann, bob) if devices.tasks[ann].done() else (bob, ann)
    await loser.shows("old-link", "Ask for it.")
    await devices.restarts(winner)
    await has_total(winner, 7)


@pytest.mark.parametrize(
    "owner, step",
    [(Admin, "set_metadata"), (Admin, "prepare_successor"), (LinkRotation, "_move_changes")],
)
async def test_a_founder_that_crashes_after_a_step_continues_at_its_next_start(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, owner: type, step: str
) -> None:
    bob, ann, cat = await meet(devices, 3, target_size=3)
    original, node = getattr(owner, step), ann.session.node
    crashing = node.admin, ann.session.rotation

    async def crash(self: object, *arguments: Any, **options: Any) -> None:
        if self not in crashing:
            await original(self, *arguments, **options)
            return
        work = asyncio.ensure_future(original(self, *arguments, **options))
        if step == "set_metadata":  # It does not learn that the others have committed its request.
            with monkeypatch.context() as deaf:
                deaf.setattr(ann.transport, "deliver", lambda *_: None)
                await asyncio.wait([work], timeout=0.3)
        if not bob.app.member.status.closed or step != "set_metadata":
            await work
        work.cancel()
        node.host.halt(Stopped("it has crashed"))
        devices.tasks[ann].cancel()
        await asyncio.Event().wait()

    monkeypatch.setattr(owner, step, crash)
    make_link(ann)
    await asyncio.wait([devices.tasks[ann]])
    del devices.tasks[ann]
    await bob.until(lambda: CLOSED in bob.session.node.admin.metadata)
    await devices.reload(ann)
    await devices.restarts(ann)
    await devices.open(cat, ann.key)
    await has_total(cat, 7)
    await cat.app.member.propose(Add(1))
    await has_total(ann, 8)


async def test_a_link_is_made_although_the_click_comes_during_an_election(devices: Devices) -> None:
    ann, *_ = await meet(devices, 3, target_size=3)
    ann.session.node.admin.step_down()
    make_link(ann)
    await ann.session.rotation._tasks["make"]
    ann.page.flush()
    assert not ann.page.text("new-link-error")
    await devices.restarts(ann)
    assert ann.key != devices.key


async def test_without_a_majority_the_new_link_starts_from_this_devices_copy(
    devices: Devices,
) -> None:
    ann, bob = await meet(devices, 2)
    await devices.close(ann)
    await bob.click("invite", "new-link")
    await bob.shows("without-the-others", "It starts from this device's copy")
    bob.app.member.propose(Add(1))
    await bob.click("make-link")
    for _ in "recovery", "new link":
        await devices.restarts(bob)
    assert bob.key != devices.key
    await has_total(bob, 8)


async def test_text_submitted_while_waiting_under_the_old_link_is_offered(devices: Devices) -> None:
    (ann,) = await meet(devices, 1)
    make_link(ann)
    await devices.restarts(ann)
    old, other = devices.key, new_key()
    devices.key, devices.network = ann.key, ann.network
    bob = await devices.add()
    for key in old, other:
        bob.area.setItem(f"raft-web-submitted/counter/{key}/1", '{"title": "milk"}')
    await devices.reload(bob)
    await bob.click("add-left-behind")
    await devices.restarts(bob)
    submitted = {key.split("/")[2] for key in bob.area.items if "submitted" in key}
    assert submitted == {ann.key, other}


async def test_a_new_link_is_offered_after_continuing_without_a_device(devices: Devices) -> None:
    ann, bob = await meet(devices, 2)
    await devices.close(ann)
    await bob.click("continue-alone", "confirm")
    await devices.restarts(bob)
    await bob.shows("role", "leader")
    await bob.click("offered-new-link", "make-link")
    await devices.restarts(bob)
    assert bob.key != devices.key
    await has_total(bob, 7)


@pytest.mark.parametrize("links", [1, 2])
@pytest.mark.real_clock
async def test_the_keeper_follows_also_if_it_is_away_at_first(
    devices: Devices, tmp_path: Path, links: int
) -> None:
    keeper = TappedKeeper(tmp_path)
    await keeper.start()
    try:
        devices.use_keeper(keeper.url)
        (ann,) = await meet(devices, 1)
        assert ann.session.handover is not None
        await ann.session.handover.keep()
        make_link(ann)
        await ann.until(devices.tasks[ann].done)
        await keeper.stop()
        await devices.restarts(ann)
        for _ in range(links - 1):
            await ann.shows("role", "leader")
            make_link(ann)
            await devices.restarts(ann)
        await devices.reload(ann)
        await keeper.start()
        await ann.until(lambda: not ann.session.rotation.notes.old_keys)
        await ann.until(lambda: bool(ann.app.member.status.keepers))
        (old,) = await look_at(NativeKeeperTransport(devices.key, keeper.url))
        assert (old.is_closed, old.keeper_id) == (True, None)
        await devices.close(ann)
    finally:
        await keeper.stop()


async def test_without_keepers_latecomers_read_that_there_is_or_may_be_a_new_link(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lost_majority, "SURVEY_INTERVAL", 0.05)
    monkeypatch.setattr(lost_majority, "OFFER_AFTER", 0.05)
    ann, away, eve = await meet(devices, 3)
    await devices.close(away)
    make_link(ann)
    await eve.shows("old-link", "Ask for it.")
    await devices.restarts(ann)
    await devices.close(eve)
    await devices.reload(away)
    await away.shows("paused", "ask whether they have a newer link")

    await devices.reload(eve)  # She knows of it, and cannot lead.
    newcomer = await devices.add()
    for window in away, newcomer:
        await window.shows("old-link", "Somebody made a new link")
        assert not window.page.is_shown("paused")


async def test_changing_the_kind_asks_first_even_if_the_partner_has_long_been_away(
    devices: Devices,
) -> None:
    ann, ben = await meet(devices, 2)
    await devices.close(ben)
    await asyncio.sleep(ann.session.node.config.learner_timeout)
    await ann.until(lambda: not ann.app.member.status.learners)
    await devices.reload(ann)
    await ann.shows("role", "leader")
    ann.session.new_link.change_kind(Kind.KEPT)
    ann.page.draw("bar")
    assert ann.page.is_shown("make-link")


@pytest.mark.parametrize(
    "key, value",
    [("person:x", b"%s"), ("person:x", b'["%s",0]'), (EARLIER, b"0" * 64 + b":%s")],
    ids=["junk", "name", "initiator"],
)
async def test_a_member_that_fills_the_metadata_cannot_spoil_the_new_link(
    devices: Devices, key: str, value: bytes
) -> None:
    ann, eve = await meet(devices, 2)
    admin = eve.session.node.admin
    free = MAX_METADATA_BYTES - len(msgspec.msgpack.encode(list(admin.metadata.items())))
    await admin.set_metadata({key: value % (b"x" * (free - 70 - len(value)))})
    await ann.until(lambda: key in ann.session.node.admin.metadata)
    for _ in range(2):
        make_link(ann)
        await devices.restarts(ann)
        await has_total(ann, 7)
    assert sum(map(len, ann.session.node.admin.metadata.values())) < 1000


async def test_a_visit_to_a_claimed_successor_takes_no_old_version_away(devices: Devices) -> None:
    (ann,) = await meet(devices, 1)
    assert ann.session.earlier_versions.keep(lambda: ann.session.node.host.contents, "replaced")
    eve = Browser()
    eve.network = devices._later_networks[eve.key]
    await devices.reload(eve, bootstrap=True)
    await eve.until(lambda: eve.page.screen == "running")
    proof = _mask(_secret_of(devices.key), eve.key, 0)
    await eve.session.node.admin.set_metadata({EARLIER: f"{proof}:x".encode()})
    await devices.open(ann, eve.key)
    await ann.until(lambda: ann.page.screen == "running" and ann.page.is_shown("old-version"))
    await devices.open(ann, devices.key)
    await has_total(ann, 7)
    assert ann.session.earlier_versions.set_aside()


async def test_a_guest_who_has_opened_the_new_link_is_not_told_to_ask_for_it(
    devices: Devices,
) -> None:
    ann, bob = await meet(devices, 2)
    make_link(ann)
    await devices.restarts(ann)
    await devices.open(bob, ann.key)
    await has_total(bob, 7)
    await devices.open(bob, devices.key)
    await bob.shows("old-link", "You have already opened a newer link")
    assert not bob.store.moved_to, "a visit is no consent to send changes there"
    await devices.close(bob)
    assert ["Old link" in row for row in await bob.overview()] == [False, True]
    assert bob.page.is_shown("old-links")


async def test_the_page_updates_if_only_the_old_link_needs_another_release(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    ann, bob = await meet(devices, 2)
    await devices.close(bob)
    make_link(ann)
    await devices.restarts(ann)
    with monkeypatch.context() as patch:
        salvage = AsyncMock(side_effect=MissingRelease("", 2))
        patch.setattr(cluster_store.ClusterStore, "salvage", salvage)
        await devices.open(bob, ann.key)
        bob.page.screens.requestUpdate.return_value = "stale"
        await bob.shows("old-link-outdated", "Please tell the site's owner.")
    await devices.reload(bob)
    await bob.until(lambda: bob.page.is_shown("add-old-version"))
    assert not bob.page.is_shown("old-link-outdated")
