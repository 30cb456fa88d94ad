"""Making a new link: who gets it, what moves along, and what an interruption leaves."""

from __future__ import annotations

import asyncio
import secrets
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from tests.unit.transport.keeper.keepers import TappedKeeper
from tests.unit.web.shell.browser import Add, Browser, Crypto, Devices
from wraft.core import CLOSED, Admin, Stopped
from wraft.transport.common.cluster_key import Durability, durability_of, new_key
from wraft.transport.keeper.native import NativeKeeperTransport
from wraft.web.administration import lost_majority, new_link
from wraft.web.administration.device_keys import DeviceKeys, decode_closing
from wraft.web.administration.new_link import NewLink
from wraft.web.storage.cluster_store import LINK_NOTES, last_bookmark

ANN, BOB, EVE = (f"{name}-00000000" for name in ("ann", "bob", "eve"))


async def keys_of_three() -> list[DeviceKeys]:
    stores = [Browser().store for _ in range(3)]
    found = [DeviceKeys(store.with_key(stores[0].key), Crypto()) for store in stores]
    for keys, member in zip(found, (ANN, BOB, EVE), strict=True):
        await keys.start()
        for other in found:
            other.learn(member, keys.public)
    return found


async def test_only_the_chosen_devices_can_open_the_new_key() -> None:
    ann, bob, eve = await keys_of_three()
    ann.learn(BOB, eve.public)  # Eve claims his id, and has the old key.
    data = await ann.seal(ANN, [BOB])
    closing = decode_closing(data)
    key = await ann.open(closing, ANN)
    assert key
    assert bytes.fromhex(key) not in data
    assert await bob.open(closing, BOB) == key
    assert await bob.open(decode_closing(await ann.seal(ANN, [BOB])), BOB) != key
    assert [await eve.open(closing, member) for member in (ANN, BOB, EVE)] == [None] * 3


async def test_nobody_makes_a_link_in_the_name_of_another_device_or_changes_who_moves() -> None:
    ann, bob, eve = await keys_of_three()
    assert await bob.open(decode_closing(await eve.seal(ANN, [BOB])), BOB) is None
    closing = decode_closing(await ann.seal(ANN, [BOB]))
    assert await bob.open(replace(closing, sealed={**closing.sealed, EVE: b""}), BOB) is None
    assert await bob.open(decode_closing(b"\xc1"), BOB) is None


@pytest.mark.parametrize("durability", Durability)
async def test_a_founder_cannot_lead_a_device_into_a_list_that_exists(
    monkeypatch: pytest.MonkeyPatch, durability: Durability
) -> None:
    (_, bob, eve), other = await keys_of_three(), new_key(durability)
    _, bob_elsewhere, eve_elsewhere = await keys_of_three()
    monkeypatch.setattr(secrets, "token_bytes", lambda size: bytes.fromhex(other)[:size])
    key = await bob.open(decode_closing(await eve.seal(EVE, [BOB])), BOB)
    assert key
    assert key[1:] != other[1:]
    # The founder knows the seed of every link that it has made for another list.
    assert key != await bob_elsewhere.open(
        decode_closing(await eve_elsewhere.seal(EVE, [BOB])), BOB
    )
    assert durability_of(key) is bob._store.durability


async def meet(devices: Devices, count: int, *, target_size: int = 1) -> list[Browser]:
    """Return devices that know each other, with the total 7."""

    def is_settled(one: Browser) -> bool:
        status, others = one.app.member.status, one.app.member.people
        return status.settled and (len(status.voters), len(others)) == (target_size, count - 1)

    made = [await devices.add(bootstrap=not n, target_size=target_size) for n in range(count)]
    await made[0].app.member.propose(Add(7))
    for one in made:
        await has_total(one, 7)
        await one.until(partial(is_settled, one))
    return made


def make_link(founder: Browser, *movers: Browser) -> None:
    founder.click("new-link")
    for mover in movers:
        founder.runner._new_link._boxes[mover.app.member.me.id].checked = True
    founder.click("make-link")


async def has_total(browser: Browser, total: int) -> None:
    await browser.until(lambda: browser.page.shell.screen == "running")
    await browser.until(lambda: browser.app.member.state.total == total)


@pytest.mark.slow
@pytest.mark.parametrize("durability", Durability)
async def test_chosen_devices_move_with_their_ids_and_changes_and_the_others_read_why(
    devices: Devices, durability: Durability
) -> None:
    devices.key = new_key(durability)
    eve, ann, bob = await meet(devices, 3)  # The one who stays behind leads.
    ids = [one.app.member.me.id for one in (ann, bob)]
    make_link(ann, bob)
    await bob.until(lambda: bob.app.member.status.closed)
    bob.app.member.propose(Add(1))
    for one in ann, bob:
        await devices.restarts(one)
    await bob.until(lambda: bob.page.shell.screen == "running")
    assert bob.app.member.optimistic_state.total == 8
    await ann.app.member.propose(Add(2))
    for one in ann, bob:
        await has_total(one, 10)
    assert [one.app.member.me.id for one in (ann, bob)] == ids
    assert ann.key == bob.key != eve.key
    assert durability_of(ann.key) is durability
    await eve.shows("old-link", "This one shows nothing newer. Ask for the new link.")
    assert eve.app.member.state.total == 7
    assert not any(ann.key in text for text in eve.area.items.values())

    await devices.open(bob, devices.key)  # The old copy is still there, whoever made the link.
    await bob.shows("old-link", "This is the old link.")
    assert (bob.app.member.state.total, bob.app.member.changes) == (7, ())
    assert getattr(last_bookmark(bob.area, "counter"), "key", "") == ann.key
    bob.click("open-new-link")
    await devices.restarts(bob)
    await has_total(bob, 10)


@pytest.mark.slow
async def test_a_device_that_was_away_adds_its_changes_after_a_click(devices: Devices) -> None:
    ann, bob = await meet(devices, 2)
    devices.network.disconnect(ann.app.member.me.id, bob.app.member.me.id)
    bob.app.member.propose(Add(1))
    make_link(ann)
    await devices.restarts(ann)
    await devices.open(bob, ann.key)
    await bob.until(lambda: bob.page.shell.is_shown("left-behind"))
    assert ann.app.member.state.total == 7
    bob.click("add-left-behind")
    await devices.restarts(bob)
    await has_total(ann, 8)
    assert not bob.page.shell.is_shown("left-behind")


@pytest.mark.slow
async def test_of_two_who_make_a_link_at_once_one_wins(devices: Devices) -> None:
    ann, bob = await meet(devices, 2)
    leader, closings = ann.runner._node, set[bytes | None]()
    leader.observe_status(lambda _: closings.add(leader.admin.metadata.get(CLOSED)))
    make_link(bob, ann)
    make_link(ann, bob)
    for one in ann, bob:
        await devices.restarts(one)
    assert len(closings - {None}) == 1, "a device that came later would follow the other link"
    assert ann.key == bob.key
    await bob.app.member.propose(Add(1))
    await has_total(ann, 8)
    for one in ann, bob:
        one.runner.poll()
    assert "".join(ann.messages + bob.messages).count("Yours came too late") == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    "owner, step",
    [(Admin, "set_metadata"), (Admin, "prepare_successor"), (NewLink, "_move_changes")],
)
async def test_a_founder_that_crashes_after_a_step_goes_on_at_its_next_start(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, owner: type, step: str
) -> None:
    bob, ann, cat = await meet(devices, 3, target_size=3)
    original, node = getattr(owner, step), ann.runner._node
    crashing = node.admin, ann.runner._new_link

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
        node.halt(Stopped("it has crashed"))
        devices.tasks[ann].cancel()
        await asyncio.Event().wait()

    monkeypatch.setattr(owner, step, crash)
    make_link(ann, bob, cat)
    await asyncio.wait([devices.tasks[ann]])
    del devices.tasks[ann]
    await bob.until(lambda: CLOSED in bob.runner._node.admin.metadata)
    await devices.reload(ann)
    for one in ann, bob, cat:
        await devices.restarts(one)
    await cat.app.member.propose(Add(1))
    await has_total(ann, 8)


@pytest.mark.slow
async def test_a_link_is_made_although_the_click_comes_during_an_election(devices: Devices) -> None:
    ann, *_ = await meet(devices, 3, target_size=3)
    ann.runner._node.admin.step_down()
    make_link(ann)
    await ann.runner._new_link._tasks["make"]
    assert not ann.page.text("new-link-problem")
    await devices.restarts(ann)
    assert ann.key != devices.key


@pytest.mark.slow
async def test_without_a_majority_nothing_changes_and_the_dialog_says_what_to_do(
    devices: Devices,
) -> None:
    ann, bob = await meet(devices, 2)
    await devices.close(ann)
    await bob.until(lambda: bob.page.shell.is_shown("new-cluster"))
    make_link(bob)
    await bob.runner._new_link._tasks["make"]
    assert "first go on with this device's copy" in bob.page.text("new-link-problem")
    bob.click("force-new-cluster")
    bob.services.dialog.answer(confirmed=True)
    await devices.restarts(bob)
    await bob.until(lambda: bob.page.shell.is_shown("link-offer"))
    await bob.shows("role", "leader")
    make_link(bob)
    await devices.restarts(bob)
    assert bob.key != devices.key
    await has_total(bob, 7)


@pytest.mark.slow
@pytest.mark.parametrize("links", [1, 2])
@pytest.mark.real_clock
async def test_the_keeper_follows_also_if_it_is_away_at_first(
    devices: Devices, tmp_path: Path, links: int
) -> None:
    keeper = TappedKeeper(tmp_path)
    await keeper.start()
    try:
        devices.keepers = (keeper.url,)
        (ann,) = await meet(devices, 1)
        await ann.runner.keep()
        make_link(ann)
        await ann.until(devices.tasks[ann].done)
        await keeper.stop()
        await devices.restarts(ann)
        await ann.until(lambda: "keepers" in ann.runner._new_link._tasks)
        for _ in range(links - 1):
            await ann.shows("role", "leader")
            make_link(ann)
            await devices.restarts(ann)
        await devices.reload(ann)
        await keeper.start()
        await ann.until(lambda: not ann.runner._new_link._notes.old_keys)
        await ann.until(lambda: bool(ann.app.member.status.keepers))
        (old,) = await NativeKeeperTransport(devices.key, keeper.url).inspect()
        assert (old.is_closed, old.keeper_id) == (True, None)
        await devices.close(ann)
    finally:
        await keeper.stop()


def has_message(browser: Browser, text: str) -> bool:
    return any(text in message for message in browser.messages)


@pytest.mark.slow
@pytest.mark.real_clock
async def test_a_device_that_moves_has_the_old_copy_deleted_if_the_founder_leaves_at_once(
    devices: Devices, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    keeper = TappedKeeper(tmp_path)
    await keeper.start()
    try:
        devices.keepers = (keeper.url,)
        ann, bob = await meet(devices, 2)
        await ann.runner.keep()
        await bob.until(lambda: bool(bob.app.member.status.keepers))
        make_link(ann, bob)
        for one in ann, bob:
            await one.until(devices.tasks[one].done)
        monkeypatch.setattr(new_link, "_PATIENCE", 0.0)
        monkeypatch.setattr(new_link, "_RETRY_INTERVAL", 0.1)
        await devices.restarts(bob)
        await bob.until(lambda: has_message(bob, "Changes wait for"))
        await bob.until(lambda: not bob.runner._new_link._notes.old_keys)
        (old,) = await NativeKeeperTransport(devices.key, keeper.url).inspect()
        assert (old.is_closed, old.keeper_id) == (True, None)

        await devices.restarts(ann)
        await ann.until(lambda: bool(ann.app.member.status.keepers))
        await bob.until(lambda: not has_message(bob, "Changes wait for"))
        await has_total(bob, 7)
        for one in ann, bob:
            await devices.close(one)
    finally:
        await keeper.stop()


@pytest.mark.slow
async def test_a_device_that_goes_ahead_leaves_the_old_copy_to_a_founder_that_is_not_ready(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def hang(*_: object) -> None:
        await asyncio.Event().wait()

    ann, bob = await meet(devices, 2)
    monkeypatch.setattr(ann.runner._new_link, "_prepare", hang)
    make_link(ann, bob)
    await bob.shows("old-link", "is making a new link. If this lasts, ask them to open")
    bob.click("open-new-link")
    await bob.until(devices.tasks[bob].done)
    notes = bob.store.with_key(bob.store.newest_key()).load(LINK_NOTES, new_link._Notes)
    assert notes.founder
    assert not notes.old_keys


@pytest.mark.slow
async def test_the_founder_reads_who_has_not_come_along(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    ann, bob = await meet(devices, 2)
    missing = f"Not here yet: {bob.app.member.me.name}."
    make_link(ann, bob)
    for one in ann, bob:
        await one.until(devices.tasks[one].done)
    with monkeypatch.context() as impatient:
        impatient.setattr(new_link, "_PATIENCE", 0.0)
        await devices.restarts(ann)
    await ann.until(lambda: has_message(ann, missing))
    await devices.restarts(bob)
    await ann.until(lambda: not has_message(ann, missing))

    await bob.until(lambda: has_message(bob, "this device uses it now"))
    make_link(ann)
    await bob.shows("old-link", "Ask for the new link.")
    assert not has_message(bob, "this device uses it now")


@pytest.mark.slow
async def test_without_keepers_latecomers_read_that_there_is_or_may_be_a_new_link(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lost_majority, "SURVEY_INTERVAL", 0.05)
    monkeypatch.setattr(lost_majority, "OFFER_AFTER", 0.05)
    ann, away, eve = await meet(devices, 3)
    await devices.close(away)
    make_link(ann)
    await eve.shows("old-link", "Ask for the new link.")
    await devices.restarts(ann)
    await devices.close(eve)
    await devices.reload(away)
    await away.until(lambda: away.page.shell.is_shown("maybe-old-link"))

    await devices.reload(eve)  # She knows of it, and cannot lead.
    newcomer = await devices.add()
    for one in away, newcomer:
        await one.shows("old-link", "Somebody made a new link")
        assert not one.page.shell.is_shown("maybe-old-link")
