"""A list that reaches the keeper's size limit warns everybody, and can be made smaller."""

from __future__ import annotations

from playwright.sync_api import expect

from tests.browser.cluster.booking import add
from tests.browser.cluster.keepers import MakeWorld


def test_deleting_makes_room_for_a_refused_item(make_world: MakeWorld) -> None:
    world = make_world()
    world.keepers[0].process.kill()
    world.keepers[0].start("--keep-copy-bytes", "2000")
    titles = [f"Note {number}: {'Remember the milk. ' * 20}".strip() for number in range(5)]
    ann, bob = (world.open(phone) for phone in world.phones[:2])
    ann.page.set_viewport_size({"width": 1280, "height": 800})
    for title in titles[:4]:
        ann.add(title)
    for phone in ann, bob:
        expect(phone.by_id("keeper-space")).to_contain_text("Delete what you no longer need.")
    bob.type(titles[4])
    expect(bob.page.get_by_text("Delete something, then try again.")).to_be_visible()
    ann.picture("laptop")
    bob.picture("phone")
    bob.page.locator(".destroy").first.dispatch_event("click")
    expect(ann.by_id("keeper-space")).to_be_hidden()
    bob.page.get_by_role("button", name="Try again").click()
    ann.expect_titles(*titles[1:])


def test_a_slot_that_a_full_server_refuses_returns_to_its_field(make_world: MakeWorld) -> None:
    world = make_world(app="booking")
    ann, keeper = world.open(world.phones[0]), world.keepers[0]
    add(ann, "Aisle seat")
    expect(ann.by_id("saving")).to_contain_text("You can close this page.")
    keeper.process.kill()
    keeper.start("--keep-total-bytes", "1")
    expect(ann.by_id("keeper-space")).to_contain_text("This plan is full.")
    add(ann, "Window seat")
    expect(ann.by_id("message")).to_contain_text("It contained “Window seat”.")
    expect(field := ann.page.get_by_label("New slot")).to_have_value("Window seat")
    keeper.process.kill()
    keeper.start()
    expect(ann.by_id("keeper-space")).to_be_hidden()
    field.press("Enter")
    bob = world.open(world.phones[1])
    expect(bob.page.get_by_role("button", name="Take: Window seat")).to_be_visible()
