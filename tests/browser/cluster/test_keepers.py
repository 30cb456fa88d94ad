"""With keepers, people share a list although they are not there at the same time."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.cluster.keepers import NO_DIRECT_PATH, MakeWorld
from tests.browser.processes import frozen


@pytest.mark.both
@pytest.mark.firefox_in_ci
def test_a_couple_that_is_never_online_together_shares_a_list(make_world: MakeWorld) -> None:
    world = make_world()
    titles = ["Secret marmalade"]
    ann, bob, *_ = world.begin(*titles)
    for phone, title in (bob, "Bread"), (ann, "Milk"), (bob, "Eggs"):
        world.open(phone).expect_titles(*titles)
        phone.picture(f"before-{title}")
        phone.add(title)
        titles.append(title)
        expect(phone.by_id("saving")).to_have_text("Saved on a server. You can close this page.")
        expect(phone.by_id("message")).to_be_hidden()
        phone.picture(title)
        phone.close()
    files = [file for file in world.keepers[0].folder.rglob("*") if file.is_file()]
    assert files
    assert [file for file in files if b"marmalade" in file.read_bytes()] == []


@pytest.mark.nightly
@pytest.mark.both
def test_windows_without_a_direct_path_continue_when_others_freeze_and_crash(
    make_world: MakeWorld,
) -> None:
    world = make_world()
    ann, bob, eve, *_ = world.begin("One")
    world.open(ann, NO_DIRECT_PATH).add("Two")
    world.open(bob, NO_DIRECT_PATH).add("Three")
    ann.expect_titles("One", "Two", "Three")
    ann.picture("together")
    with frozen(ann.page):
        bob.add("Four")
        bob.picture("other-frozen")
    ann.expect_titles("One", "Two", "Three", "Four")
    ann.kill()
    bob.kill()
    world.open(eve).add("Five")
    eve.expect_titles("One", "Two", "Three", "Four", "Five")
    expect(eve.by_id("message")).to_be_hidden()
    eve.picture("newcomer")


@pytest.mark.nightly
def test_invite_changes_the_kind_of_a_new_list(make_world: MakeWorld) -> None:
    world = make_world(default_kind=True)
    world.keepers[0].process.kill()
    world.keepers[0].start("--keep-days", "365")
    ann, bob, *_ = world.phones
    ann.open("#new-kept")
    ann.page.set_viewport_size({"width": 375, "height": 667})
    ann.wait_for("running")
    ann.add("One")
    world.share(ann)
    ann.by_id("invite").click()
    ann.by_id("invite-options").click()
    ann.by_id("change-kind").click()
    ann.by_id("make-link").click()
    ann.picture("changing")
    expect(ann.by_id("kind")).to_have_text("Only on our devices")
    expect(ann.by_id("together")).to_contain_text("Keep this page open")
    ann.picture("devices")
    ann.by_id("change-kind").click()
    ann.by_id("make-link").click()
    expect(ann.by_id("keeping-state")).to_contain_text("if nobody opens the edit link for 365 days")
    world.link = ann.fragment
    ann.by_id("close-invite").click()
    ann.choose("overview")
    expect(ann.by_id("continue")).to_have_count(1)
    ann.picture("overview")
    assert [violations(ann.page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)
    world.open(bob).expect_titles("One")


def test_todo_survives_a_stopped_server_and_a_closed_window(make_world: MakeWorld) -> None:
    world = make_world(default_kind=True)
    ann, bob, eve = (world.open(phone) for phone in world.phones[:3])
    for phone in ann, bob, eve:
        phone.expect_fault_tolerance()
    world.keepers[0].process.kill()
    ann.add("One")
    ann.close()
    bob.add("Two")
    eve.expect_titles("One", "Two")


@pytest.mark.nightly
def test_sender_and_partner_are_told_if_the_keeper_is_away(make_world: MakeWorld) -> None:
    world = make_world()
    ann, bob, *_ = world.phones
    world.keepers[0].process.kill()
    world.open(ann).add("One")
    expect(ann.by_id("saving")).to_have_text("Saved on this device. To share it, keep it open.")
    ann.picture("not-stored")
    ann.by_id("invite").click()
    expect(ann.by_id("keeping-state")).to_contain_text("The server has no copy yet.")
    expect(ann.by_id("together")).to_be_visible()
    ann.picture("invite")
    world.keepers[0].start()
    expect(ann.by_id("saving")).to_contain_text("Saved on a server.")
    ann.picture("stored")
    ann.by_id("close-invite").click()
    ann.by_id("panel-toggle").click()
    ann.picture("menu")
    ann.close()
    world.keepers[0].process.kill()
    bob.open(world.link)
    expect(bob.by_id("opening")).to_contain_text("cannot be reached")
    expect(bob.by_id("needs-sender")).to_be_hidden()
    world.keepers[0].start()
    bob.expect_titles("One")


@pytest.mark.nightly
def test_the_bench_stores_nothing_at_keepers(make_world: MakeWorld) -> None:
    world = make_world(app="bench", default_kind=True)
    bench = world.open(world.phones[0])
    bench.by_id("invite").click()
    bench.by_id("choose-devices").click()
    expect(bench.by_id("together")).to_be_visible()
    expect(bench.by_id("kind")).to_have_text("Only on our devices")
