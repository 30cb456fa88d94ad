"""A link works without WebRTC, beside yesterday's tab, translated, and from a Home Screen icon."""

from __future__ import annotations

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.cluster.booking import add, take
from tests.browser.cluster.keepers import MakeWorld
from tests.browser.cluster.window import Window
from tests.browser.page_scripts import TRANSLATE
from tests.browser.processes import frozen
from tests.browser.site import Site

pytestmark = pytest.mark.nightly

NO_WEBRTC = "delete window.RTCPeerConnection"
# A tab that thaws may hear from its peers before it hears from the tab that has taken over.
PEERS_FIRST = """
const request = navigator.locks.request.bind(navigator.locks);
const later = error => new Promise((_, reject) => setTimeout(reject, 200, error));
navigator.locks.request = (...all) => request(...all).catch(later);
BroadcastChannel.prototype.addEventListener = () => {};
"""


def open_phone(phone: Window, fragment: str = "", script: str = "") -> Window:
    phone.open(fragment, script=script)
    phone.page.set_viewport_size({"width": 390, "height": 844})
    return phone


def test_a_guest_without_webrtc_joins_a_devices_only_list_through_the_relay(
    make_world: MakeWorld,
) -> None:
    world = make_world(default_kind=True)
    ann, bob, *_ = world.phones
    world.open(ann).add("Milk")
    open_phone(bob, world.link, NO_WEBRTC)
    bob.wait_for("running")
    bob.add("Bread")
    ann.expect_titles("Milk", "Bread")


@pytest.mark.parametrize("has_keeper", [True, False])
def test_a_sender_without_webrtc_is_offered_only_what_works(
    make_world: MakeWorld, has_keeper: bool
) -> None:
    world = make_world() if has_keeper else make_world(keepers=[])
    ann = open_phone(world.phones[0], script=NO_WEBRTC)
    ann.wait_for("running")
    ann.add("Milk")
    ann.by_id("invite").click()
    if has_keeper:
        expect(ann.by_id("invite-link")).to_be_visible()
    else:
        expect(ann.by_id("cut-off")).to_contain_text("save it as a file")
        expect(ann.by_id("invite-link")).to_be_hidden()
    ann.picture("sender")


@pytest.mark.both
def test_a_new_tab_takes_over_from_a_frozen_one_and_saves_its_pending_change_once(
    make_world: MakeWorld, context: BrowserContext
) -> None:
    world = make_world()
    old, partner, *_ = world.begin("Milk")
    world.open(old).add("Eggs")
    member = old.fact("node-id")
    world.keepers[0].process.kill()
    old.type("Bread")
    expect(old.pending).to_have_count(1)
    old.page.locator(".new-todo").fill("half a thou")
    new = Window(context, old.origin)
    world.phones.append(new)
    with frozen(old.page):
        world.keepers[0].start()
        world.open(new).expect_titles("Milk", "Eggs", "Bread")
        world.keepers[0].process.kill()
        new.type("Tea")
        expect(new.pending).to_have_count(1)
    expect(old.by_id("error-text")).to_contain_text("open in another tab now")
    old.picture("thawed")
    new.close()
    world.keepers[0].start()
    old.page.get_by_role("button", name="Use it here").click()
    old.wait_for("running")
    old.expect_titles("Milk", "Eggs", "Bread", "Tea")
    expect(old.page.locator(".new-todo")).to_have_value("half a thou")
    assert old.fact("node-id") == member
    world.open(partner).expect_titles("Milk", "Eggs", "Bread", "Tea")


def test_a_tab_that_thaws_is_not_taken_for_a_clone(
    windows: list[Window], context: BrowserContext
) -> None:
    old, partner, _ = windows
    open_phone(old, script=PEERS_FIRST).wait_for("running")
    link = old.fragment
    open_phone(partner, link).wait_for("running")
    partner.add("Milk")
    member = old.fact("node-id")
    new = Window(context, old.origin)
    windows.append(new)
    with frozen(old.page):
        open_phone(new, link).wait_for("running")
        new.add("Bread")
    partner.expect_titles("Milk", "Bread")
    expect(old.by_id("error-text")).to_contain_text("open in another tab now")
    partner.add("Tea")
    new.expect_titles("Milk", "Bread", "Tea")
    new.picture("taken-over")
    assert new.fact("node-id") == member
    expect(new.by_id("message")).to_be_hidden()
    assert "raft-web-old" not in new.page.evaluate("Object.keys(localStorage).join()")


def test_a_translated_page_shows_changes(context: BrowserContext, introduced: Site) -> None:
    plan = open_phone(Window(context, introduced.origins[0], "booking"))
    plan.wait_for("running")
    add(plan, "Ladder")
    expect(plan.page.locator(".holder")).to_have_text("Free")
    plan.page.evaluate(TRANSLATE)
    expect(plan.page.locator(".holder")).to_have_text("«Free»")
    take(plan, "Ladder", "Ada")
    expect(plan.page.locator(".holder")).to_have_text("«Yours, as Ada»")
    plan.picture("booking")

    todo = open_phone(Window(context, introduced.origins[0]))
    todo.wait_for("running")
    todo.add("Milk")
    todo.page.evaluate(TRANSLATE)
    todo.items.dblclick()
    todo.page.locator(".edit").fill("Oat milk")
    todo.page.locator(".edit").press("Enter")
    todo.add("Tea")
    todo.expect_titles("«Oat milk»", "«Tea»")
    todo.picture("todo")
    assert plan.errors == todo.errors == []


def test_a_home_screen_icon_opens_its_list_and_no_server_sees_the_key(
    make_world: MakeWorld, context: BrowserContext
) -> None:
    world = make_world()
    ann, icon, *_ = world.phones
    world.open(ann).add("Milk")
    world.share(ann)
    manifest = context.new_cdp_session(ann.page).send("Page.getAppManifest")["manifest"]
    assert manifest["startUrl"] == ann.page.url
    ann.close()
    requests: list[str] = []
    icon.open()  # of another origin, because on iOS an icon has a storage of its own
    icon.page.on("request", lambda request: requests.append(f"{request.url} {request.headers}"))
    icon.page.goto("about:blank")
    icon.page.goto(manifest["startUrl"].replace(ann.origin, icon.origin))
    icon.expect_titles("Milk")
    assert requests
    assert [request for request in requests if world.link.strip("#/") in request] == []
