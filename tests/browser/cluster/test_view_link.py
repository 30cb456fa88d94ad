"""A view-only link shows the data live, and gives its holder nothing else."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import violations
from tests.browser.cluster.booking import take
from tests.browser.cluster.keepers import MakeWorld
from tests.browser.cluster.window import Window, link_to_view


@pytest.mark.both
def test_a_neighbour_sees_the_list_live_and_its_last_state_without_the_server(
    make_world: MakeWorld,
) -> None:
    world = make_world()
    ann, neighbour, *_ = world.phones
    world.open(ann).add("Bread")
    world.share(ann)
    fragment = link_to_view(ann)
    neighbour.open(f"?shared%23{fragment[1:]}).")  # as a messenger damages it
    neighbour.expect_titles("Bread")
    assert neighbour.fragment == fragment
    bar = neighbour.by_id("view-bar")
    expect(bar).to_have_text("You can only look. Changes appear as they are made.")
    expect(neighbour.page.locator(":is(input, button):enabled:visible")).to_have_count(0)

    ann.add("Milk")
    ann.page.get_by_label("Completed: Bread").check()
    expect(neighbour.page.get_by_label("Completed: Bread")).to_be_checked()
    ann.close()
    neighbour.expect_titles("Bread", "Milk")
    neighbour.picture("wide")
    assert violations(neighbour.page, 360, "dark") == []
    neighbour.page.evaluate("document.querySelector('.raft-read-only').disabled = false")
    neighbour.page.get_by_label("Completed: Milk").click()
    expect(neighbour.by_id("message")).to_contain_text("You can only look at this list.")
    expect(neighbour.page.get_by_label("Completed: Milk")).not_to_be_checked()
    neighbour.page.get_by_role("link", name="Active").click()
    neighbour.expect_titles("Milk")

    world.keepers[0].process.kill()
    expect(bar).to_contain_text("It may be out of date.")
    neighbour.picture("not-live")
    neighbour.page.get_by_role("link", name="All").click()
    neighbour.page.wait_for_function("() => localStorage.length")
    neighbour.reload()  # A member's page would store its last view now.
    expect(neighbour.items.first).to_have_text("Bread")
    expect(bar).to_contain_text("It may be out of date.")
    world.keepers[0].start()
    expect(bar).to_contain_text("Changes appear")
    neighbour.expect_titles("Bread", "Milk")
    stored = neighbour.page.evaluate(
        "async () => [{ ...localStorage }, { ...sessionStorage }, await indexedDB.databases()]"
    )
    (copy,) = (key for key in stored[0] if key.startswith("raft-web-daily/"))
    (listed,) = (key for key in stored[0] if key.startswith("raft-web-viewed/"))  # with its title
    stamps = [key for key in stored[0] if key.startswith("raft-web-stamp:")]
    for key in copy, listed, *stamps:
        del stored[0][key]
    assert [word for word in ("Bread", "Milk", "todo") if word in str(stored)] == []


@pytest.mark.nightly
def test_a_pasted_link_to_view_shows_who_has_booked_what(make_world: MakeWorld) -> None:
    world = make_world(3, app="booking")
    organiser, guest, *_ = world.phones
    world.open(organiser)
    for label in "Ladder", "Drill":
        organiser.page.get_by_label("New slot").fill(label)
        organiser.page.get_by_label("New slot").press("Enter")
    world.share(organiser)
    fragment = link_to_view(organiser)
    world.keepers[0].process.kill()
    guest.open(f"?shared{fragment[:60]}")
    guest.page.set_viewport_size({"width": 390, "height": 760})
    expect(guest.by_id("message")).to_contain_text("This link is not complete")
    guest.by_id("join-input").fill(f"Look: https://example.org/booking/?shared{fragment}")
    guest.by_id("join").click()
    expect(guest.page.locator(".holder")).to_have_text(["Free", "Free"])
    take(organiser, "Ladder", "Ada")
    expect(guest.page.locator(".holder")).to_have_text(["Ada", "Free"])
    expect(guest.by_id("view-bar")).to_contain_text("Changes appear")
    expect(guest.page.locator(":is(input, button):visible")).to_have_count(0)
    guest.picture("plan")


@pytest.mark.nightly
def test_a_link_to_view_works_only_while_a_keeper_stores_the_list(make_world: MakeWorld) -> None:
    world = make_world(default_kind=True)
    ann, neighbour, *_ = world.phones
    world.open(ann).add("Bread")
    for name in "invite", "choose-devices", "link-to-view":
        ann.by_id(name).click()
    expect(ann.by_id("view-needs-keeper")).to_be_visible()
    for name in "invite-link", "code":
        expect(ann.by_id(name)).to_be_hidden()
    ann.picture("needs-keeper")
    ann.by_id("change-kind").click()
    ann.by_id("make-link").click()
    expect(ann.by_id("saving")).to_contain_text("Saved on a server.")
    expect(ann.by_id("invite-link")).to_be_visible()
    expect(ann.by_id("view-needs-keeper")).to_be_hidden()
    ann.by_id("close-invite").click()
    neighbour.open(link_to_view(ann))
    neighbour.expect_titles("Bread")

    for name in "invite", "invite-options", "change-kind", "make-link":
        ann.by_id(name).click()
    expect(neighbour.by_id("view-bar")).to_contain_text("has a new link")
    expect(ann.by_id("together")).to_be_visible()


@pytest.mark.nightly
def test_a_new_link_ends_the_link_to_view_also_in_a_browser_that_moves(
    make_world: MakeWorld,
) -> None:
    world = make_world()
    ann, neighbour, *_ = world.phones
    world.open(ann).add("Bread")
    world.share(ann)
    old, tab = link_to_view(ann), Window(ann.page.context, ann.origin)
    tab.open(old)
    tab.expect_titles("Bread")
    ann.by_id("invite").click()
    ann.by_id("invite-options").click()
    ann.by_id("new-link").click()
    ann.by_id("make-link").click()
    expect(ann.by_id("link-is-new")).to_be_visible()
    ann.by_id("close-invite").click()
    ann.add("Secret")
    neighbour.open(link_to_view(ann))
    neighbour.expect_titles("Bread", "Secret")
    expect(tab.by_id("view-bar")).to_contain_text("has a new link")
    tab.expect_titles("Bread")
    tab.reload()
    expect(tab.by_id("opening")).to_contain_text("has a new link")
    assert tab.errors == []
