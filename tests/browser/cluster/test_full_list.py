"""A list that reaches the keeper's size limit warns everybody, and can be made smaller."""

from __future__ import annotations

from playwright.sync_api import expect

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
