"""The two kinds of list: what the keeper stores, changing the kind, and a lost copy."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from tests.unit.transport.keeper.keepers import LIMITS, TappedKeeper, look_at
from tests.unit.web.shell.browser import (
    Add,
    Browser,
    Counter,
    CounterApp,
    Devices,
    has_total,
    listed,
)
from tests.unit.web.shell.faults import settle
from tests.unit.web.shell.new_link import make_link, meet
from tests.waiting import eventually
from wraft.core import Context, Status
from wraft.core.memory import MemoryNetwork
from wraft.transport.common import Kind
from wraft.transport.common.cluster_key import kind_of, parse_invitation
from wraft.transport.keeper.native import NativeKeeperTransport
from wraft.web._shell.model import link_rotation, lost_majority
from wraft.web._shell.model.link_rotation import choose_kind
from wraft.web._shell.storage.catalogue import delete_cluster
from wraft.web._shell.storage.durable_area import STAMP

pytestmark = pytest.mark.real_clock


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


async def is_replaced_on_server(browser: Browser, old_key: str, keeper: TappedKeeper) -> None:
    await is_saved_on_server(browser)
    await browser.until(lambda: not browser.session.rotation.notes.old_keys)
    (old,) = await look_at(NativeKeeperTransport(old_key, keeper.url))
    assert (old.is_closed, old.keeper_id) == (True, None)


async def starts_storing(browser: Browser) -> bool:
    """Whether the page gives its data to the keeper, as soon as it leads and is connected."""
    handover, node = browser.session.handover, browser.session.node
    assert handover is not None

    def could(status: Status) -> bool:
        is_current = status.role == "leader" and status.applied_index == status.log.last_index
        return is_current and handover.transport.keepers[0].connected

    await browser.until(lambda: could(node.status()))
    handover.poll(node.status())
    return handover.is_storing(node.status()) or bool(node.status().keepers)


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
    await ann.shows("more", "not configured for the host 'localhost:")


@pytest.mark.parametrize("kind", Kind)
async def test_new_links_and_restored_versions_keep_their_kind(
    devices: Devices, keeper: TappedKeeper, kind: Kind
) -> None:
    devices.use_keeper(keeper.url, kind)
    saved = "Saved on a server." if kind is Kind.KEPT else "Saved on this device."
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await ann.shows("saving", saved)
    if kind is Kind.DEVICES:
        await ann.click("invite", "choose-devices", "close-invite")
    make_link(ann)
    await devices.restarts(ann)
    assert kind_of(ann.key) is kind
    await ann.shows("saving", saved)
    await ann.click("panel-toggle", "earlier-versions", "restore-version", "confirm")
    location = ann.page.window.location
    await ann.until(lambda: isinstance(location.hash, str))
    assert kind_of(parse_invitation(location.hash)) is kind


@pytest.mark.parametrize("remedy", ["more space", "two changes of kind"])
async def test_the_old_copy_stays_until_the_keeper_has_the_new_one(
    devices: Devices, keeper: TappedKeeper, monkeypatch: pytest.MonkeyPatch, remedy: str
) -> None:
    await keeper.restart(limits=replace(LIMITS, total_bytes=110_000))  # one copy
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await is_saved_on_server(ann)
    make_link(ann)
    await ann.until(devices.tasks[ann].done)
    with monkeypatch.context() as patch:
        patch.setattr(link_rotation, "_TIMEOUT", 0)
        await devices.restarts(ann)
    handover = ann.session.handover
    assert handover is not None
    await ann.until(
        lambda: bool(handover.transport.keepers[0].error or ann.app.member.status.keepers)
    )
    (old,) = await look_at(NativeKeeperTransport(devices.key, keeper.url))
    assert old.keeper_id is not None
    await ann.shows("old-link-open", "The server has not followed the new link yet.")

    if remedy == "more space":
        await keeper.restart(limits=LIMITS)
        await devices.reload(ann)
    else:
        await ann.click("change-kind", "make-link")
        await devices.restarts(ann)
        await ann.click("change-kind", "make-link")
        await devices.restarts(ann)
    await is_replaced_on_server(ann, devices.key, keeper)
    await has_total(ann, 7)


async def test_an_empty_list_is_replaced_on_the_server_too(
    devices: Devices, keeper: TappedKeeper
) -> None:
    ann = await devices.add(bootstrap=True)
    await ann.click("invite")
    await is_saved_on_server(ann)
    make_link(ann)
    await ann.until(devices.tasks[ann].done)
    await keeper.stop()
    await devices.restarts(ann)
    await ann.click("close-invite")
    await devices.reload(ann)
    await keeper.start()
    await is_replaced_on_server(ann, devices.key, keeper)


async def test_a_change_of_kind_replaces_the_list_until_somebody_else_has_joined(
    devices: Devices, keeper: TappedKeeper, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(link_rotation, "_CLOSE_TIMEOUT", 60)
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await is_saved_on_server(ann)
    await ann.click("invite")
    for name, saved in ("Only on our devices", "this device"), ("Always available", "a server"):
        await ann.click("change-kind", "make-link")
        await ann.until(devices.tasks[ann].done)
        (old,) = await look_at(NativeKeeperTransport(ann.key, keeper.url))
        assert old.keeper_id is None
        await devices.restarts(ann)
        await ann.shows("kind", name)
        assert ann.page.is_shown("link-is-new")
        await ann.shows("saving", f"Saved on {saved}.")
        assert (ann.app.member.state.total, ann.messages) == (7, [])
        assert await listed(ann) == [ann.store.name]

    await devices.close(ann)
    await delete_cluster(ann.area, ann.store.browser, "counter", ann.store.name)
    assert [key for key in ann.area.items if not key.startswith(STAMP)] == ["raft-person"]
    assert await listed(ann) == []


async def test_changing_the_kind_asks_first_during_an_election(
    devices: Devices, keeper: TappedKeeper
) -> None:
    """Only a leader can tell this device who has joined while it was away."""
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await is_saved_on_server(ann)
    await ann.until(lambda: ann.app.member.status.configuration.settled)
    await devices.close(ann)
    await keeper.stop()
    await devices.reload(ann)
    session = ann.session

    def tap(status: Status) -> None:
        if status.connected and status.leader is None:
            session.new_link.change_kind(Kind.DEVICES)

    session.node.observe_status(tap)
    await keeper.start()
    await ann.until(lambda: ann.page.is_shown("make-link") or devices.tasks[ann].done())
    assert not session.rotation.is_busy
    assert not session.rotation.notes.next_key


async def test_the_first_link_has_no_warning_and_does_not_block_the_next_visit(
    devices: Devices, keeper: TappedKeeper
) -> None:
    devices.use_keeper(keeper.url, Kind.DEVICES)
    ann = await devices.add(bootstrap=True)
    await ann.click("invite", "choose-kept")
    await devices.restarts(ann)
    await ann.until(lambda: ann.page.is_shown("invite-link"))
    assert not ann.page.is_shown("link-is-new")
    await devices.reload(ann)
    assert not ann.page.is_shown("close-invite")


@pytest.mark.usefixtures("keeper")
async def test_leaving_the_server_asks_first_although_nobody_has_joined(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    await ann.click("invite")
    await is_saved_on_server(ann)
    await ann.click("link-to-view", "change-kind")
    assert ann.page.is_shown("make-link")
    assert not ann.session.rotation.is_busy


async def test_the_first_invitation_asks_whether_the_link_should_always_work(
    devices: Devices, keeper: TappedKeeper
) -> None:
    devices.use_keeper(keeper.url, Kind.DEVICES)
    ann = await devices.add(bootstrap=True)
    ann.session.on_leave()  # She may have sent the address.
    await ann.app.member.propose(Add(7))
    await ann.click("invite")
    assert not any(map(ann.page.is_shown, ("invite-link", "code")))
    assert ann.page.is_shown("member-link"), "the demo needs no answer"
    await ann.click("choose-kept")
    await devices.restarts(ann)
    await ann.until(lambda: ann.page.is_shown("invite-link"))
    assert "Saved on a server." in ann.page.text("saving"), "she may leave with the link"
    await devices.reload(ann)
    assert ann.page.is_shown("link-is-new"), "until she has closed the dialog"
    await ann.click("close-invite")
    await devices.reload(ann)
    assert not ann.page.is_shown("link-is-new")
    await devices.close(ann)
    devices.key = ann.key
    await has_total(await devices.add(), 7)


@pytest.mark.parametrize("why", ["answered", "created so", "shared"])
async def test_nobody_is_asked_after_the_kind_is_settled(
    devices: Devices, keeper: TappedKeeper, why: str
) -> None:
    devices.use_keeper(keeper.url, Kind.DEVICES)
    ann = await devices.add(bootstrap=True)
    if why == "answered":
        await ann.click("invite", "choose-devices")
    elif why == "created so":
        choose_kind(ann.store)
    else:
        await (await devices.add()).app.member.propose(Add(1))
    await devices.reload(ann)
    await ann.click("invite")
    assert ann.page.is_shown("invite-link")
    await ann.click("change-kind")  # A double tap on "No" can land here.
    assert ann.page.text("make-link") == "Make a new link"
    assert not ann.session.rotation.is_busy


async def test_a_paused_list_continues_on_the_server_and_the_others_add_what_they_have(
    devices: Devices, keeper: TappedKeeper, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lost_majority, "OFFER_AFTER", 0.05)
    devices.use_keeper(keeper.url, Kind.DEVICES)
    ann, bob, cat = await meet(devices, 3, target_size=3)
    await devices.close(ann)
    await bob.app.member.propose(Add(2))
    for window in bob, cat:
        await devices.close(window)
    await devices.reload(ann)
    await ann.click("kept-link")
    assert ann.page.is_shown("without-the-others")
    await ann.click("make-link")
    for _ in "recovery", "new link":
        await devices.restarts(ann)
    await is_saved_on_server(ann)
    assert ann.page.is_shown("link-is-new")
    await devices.close(ann)
    await devices.open(bob, ann.key)
    await has_total(bob, 7)
    await bob.click("add-old-version", "confirm")
    await has_total(bob, 9)
    await devices.open(bob, devices.key)
    await bob.shows("old-link", "This is the old link.")


@pytest.mark.usefixtures("keeper")
async def test_saved_does_not_appear_while_a_change_is_pending(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await is_saved_on_server(ann)
    await devices.reload(ann)
    ann.page.window.document.hidden = True  # The bar stays as it was before the election.
    room = ann.app.member
    await eventually(lambda: room.status.leader is not None and not room.status.recovering)
    room.propose(Add(1))
    ann.page.draw("bar")
    assert "Saving…" in ann.page.text("saving")
    await is_saved_on_server(ann)


@pytest.mark.usefixtures("keeper")
async def test_another_copy_on_the_server_is_replaced_only_after_a_yes(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await is_saved_on_server(ann)
    await devices.close(ann)
    devices.network = MemoryNetwork()
    bob = await devices.add(bootstrap=True)
    await bob.app.member.propose(Add(1))
    await bob.shows("question-text", "The server has another version")
    await bob.click("cancel")
    await devices.close(bob)
    await has_total(await devices.add(), 7)


@pytest.mark.usefixtures("keeper")
async def test_changes_after_a_recovery_wait_until_the_old_copy_is_replaced(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    class Fragile(Counter):
        def apply(self, command: Add, context: Context) -> int:
            if command.amount == 666:
                raise MemoryError
            return super().apply(command, context)

    monkeypatch.setattr(CounterApp, "make_state", Fragile)
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await is_saved_on_server(ann)
    ann.app.member.submit(Add(666), lambda _: None)
    await ann.click("stuck-options", "force-new-cluster", "confirm")
    await devices.restarts(ann)
    await ann.shows("question-text", "The server has another version")
    await ann.click("cancel")
    ann.app.member.propose(Add(1))
    await ann.shows("keeper-error", "your changes wait here. Reload the page")
    await devices.close(ann)
    await devices.reload(ann)
    await ann.shows("question-text", "The server has another version")
    await ann.click("confirm")
    await is_saved_on_server(ann)
    await has_total(await devices.add(), 8)


async def test_a_device_that_cannot_reach_the_server_is_not_offered_to_continue_alone(
    devices: Devices, keeper: TappedKeeper, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lost_majority, "OFFER_AFTER", 0.001)
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    await is_saved_on_server(ann)
    await ann.until(lambda: ann.app.member.status.configuration.settled)
    await devices.close(ann)
    await keeper.stop()
    await devices.reload(ann)
    await settle(ann, 0.05)
    assert not ann.page.text("new-cluster-title")
    assert not ann.page.is_shown("keeper-error"), "it does not know that the copy is gone"
    await ann.click("invite", "new-link")
    assert not ann.page.is_shown("without-the-others")
    assert "the server does not answer" in ann.page.text("new-link-error")


async def test_a_link_that_was_replaced_is_not_stored_at_the_server(
    devices: Devices, keeper: TappedKeeper, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(link_rotation, "_CLOSE_TIMEOUT", 0.01)
    await keeper.stop()
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    ann.session.new_link.change_kind(Kind.DEVICES)
    await ann.until(devices.tasks[ann].done)
    await keeper.start()
    await devices.reload(ann)
    assert not await starts_storing(ann)
    assert ann.session.handover is not None
    assert ann.session.handover.error is None
