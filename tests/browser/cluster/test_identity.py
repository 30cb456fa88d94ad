"""People are recognized on new devices, and only owners can lock the others out."""

from __future__ import annotations

from pathlib import Path

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.cluster.booking import add, take
from tests.browser.cluster.keepers import MakeWorld, World
from tests.browser.cluster.window import Window

pytestmark = pytest.mark.nightly


def pick(window: Window, name: str) -> None:
    window.by_id("known-person").filter(has_text=name).click()
    window.by_id("confirm-person").click()


def inspect(window: Window, step: str) -> None:
    """Check a dialog at the size of a laptop and of a phone."""
    for width, height in (1280, 720), (390, 844):
        window.page.set_viewport_size({"width": width, "height": height})
        for control in window.page.locator("dialog[open] button").all():
            expect(control).to_be_in_viewport(ratio=1)
        window.picture(f"{step}-{width}")


def allow_later(world: World, new: Window, known: Window, name: str) -> None:
    """Let a new device continue as the person of a known one, which is away when it asks."""
    known.close()
    pick(world.open(new), name)
    code = new.by_id("request-code").inner_text()
    inspect(new, "code")
    assert [violations(new.page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)
    new.by_id("cancel-person").click()
    inspect(new, "waiting")
    new.close()
    expect(world.open(known).by_id("person-request")).to_be_visible()
    inspect(known, "asked")
    known.by_id("answer-request").click()
    known.by_id("typed-code").fill("12345")
    known.by_id("allow-request").click()
    expect(known.by_id("wrong-code")).to_be_visible()
    inspect(known, "answer")
    assert [violations(known.page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)
    known.by_id("typed-code").fill(code)
    known.by_id("allow-request").click()
    expect(known.by_id("person-request")).to_be_hidden()
    world.open(new)


def arrive_and_take(window: Window, name: str, label: str) -> None:
    window.by_id("own-name").fill(name)
    window.by_id("save-person").click()
    window.page.get_by_role("button", name=f"Take: {label}").click()


def keep_owner_link(window: Window) -> str:
    window.by_id("keep-owner-link").click()
    link = window.by_id("owner-link").input_value()
    window.by_id("close-owner-link").click()
    expect(window.by_id("owner-notice")).to_be_hidden()
    return link


def keep_personal_link(window: Window) -> str:
    window.by_id("own-person").click()
    inspect(window, "profile")
    window.by_id("show-personal-link").click()
    link = window.by_id("personal-link").input_value()
    inspect(window, "personal-link")
    return link


def leave(window: Window) -> None:
    for name in "own-person", "other-person":
        window.by_id(name).click()
    inspect(window, "leaving")
    window.by_id("confirm-leaving").click()


def expect_holders(window: Window, *holders: str) -> None:
    expect(window.page.locator(".holder")).to_have_text(list(holders))


def close_and_clear_storage(window: Window) -> None:
    context = window.page.context
    window.close()
    page = context.new_page()
    request = {"origin": window.origin, "storageTypes": "local_storage,indexeddb"}
    context.new_cdp_session(page).send("Storage.clearDataForOrigin", request)
    page.close()


def test_a_booking_follows_the_person_and_the_organisers_role_the_owner_link(
    make_world: MakeWorld,
    tmp_path: Path,
) -> None:
    world = make_world(app="booking", default_kind=True)
    ola, ada, tablet, *_ = world.phones
    world.open(ola)
    for label in "Ladder", "Drill", "Saw":
        add(ola, label)
    take(ola, "Ladder", "Ola")
    world.share(ola)
    owner_link = keep_owner_link(ola)
    arrive_and_take(world.open(ada), "Ada", "Drill")
    expect_holders(ola, "Yours, as Ola", "Ada", "Free")
    close_and_clear_storage(ola)
    personal_link = keep_personal_link(ada)
    ada.close()

    # A second device, while only the keeper is there.
    expect(world.open(tablet).by_id("known-person")).to_have_text(["Ada", "Ola"])
    expect(tablet.by_id("own-name")).to_be_focused()
    tablet.picture("who")
    assert [violations(tablet.page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)
    tablet.page.goto(personal_link.replace(ada.origin, tablet.origin))
    tablet.by_id("confirm-person").click()
    expect_holders(tablet, "Ola", "Yours, as Ada", "Free")
    assert "personal" not in tablet.page.url
    expect(tablet.page.get_by_role("button", name="Remove: Saw")).to_be_hidden()
    tablet.close()

    # After clearing storage.
    pick(world.open(ola), "Ola")
    expect(ola.by_id("request-code")).to_be_visible()
    expect_holders(ola, "Ola", "Ada", "Free")
    ola.page.goto(owner_link)  # Only the fragment changes.
    ola.page.get_by_role("button", name="Remove: Saw").click()
    ola.by_id("confirm").click()
    expect_holders(ola, "Yours, as Ola", "Ada")

    # Under a new link, a known device is not asked.
    for name in "invite", "invite-options", "new-link", "make-link":
        ola.by_id(name).click()
    expect(ola.by_id("link-is-new")).to_be_visible()
    ola.by_id("close-invite").click()
    world.link = ola.fragment
    expect_holders(world.open(tablet), "Ola", "Yours, as Ada")
    tablet.close()
    ola.close()

    # Whoever opens a file owns the new plan, and keeps their booking.
    world.open(tablet).by_id("panel-toggle").click()
    (file := tmp_path / "plan.json").write_text(tablet.save_file("save-file"), encoding="utf-8")
    tablet.choose("overview")
    tablet.open_file(file)
    pick(tablet, "Ada")
    expect_holders(tablet, "Ola", "Yours, as Ada")
    add(tablet, "Rake")
    expect(tablet.page.get_by_role("button", name="Remove: Rake")).to_be_visible()


def test_a_request_reaches_its_person_when_they_return(make_world: MakeWorld) -> None:
    world = make_world(app="booking", default_kind=True)
    ola, laptop, *_ = world.phones
    add(world.open(ola), "Ladder")
    take(ola, "Ladder", "Ola")
    keep_owner_link(ola)
    world.share(ola)
    allow_later(world, laptop, ola, "Ola")
    expect_holders(laptop, "Yours, as Ola")
    leave(laptop)
    expect_holders(laptop, "Ola")


def test_a_guest_who_taps_everything_leaves_the_right_names_on_the_right_slots(
    make_world: MakeWorld,
) -> None:
    world = make_world(app="booking", default_kind=True)
    ola, ada, ben, mia, _ = world.phones
    world.open(ola)
    for label in "Cake", "Drinks", "Games", "Music":
        add(ola, label)
    take(ola, "Cake", "Ola")
    ola.picture("owner-banner")
    keep_owner_link(ola)
    world.share(ola)
    arrive_and_take(world.open(ada), "Ada", "Drinks")
    arrive_and_take(world.open(ben), "Ben", "Games")
    expect_holders(ola, "Yours, as Ola", "Ada", "Ben", "Free")

    # Mia edits the address, and tries every name.
    mia.open(f"?shared&owner{world.link}owner={'0' * 24}")
    mia.page.set_viewport_size({"width": 390, "height": 844})
    mia.wait_for("running")
    mia.by_id("known-person").filter(has_text="Ben").click()
    expect(mia.by_id("reject-person")).to_be_focused()
    inspect(mia, "confirm")
    mia.by_id("reject-person").click()
    expect(mia.by_id("own-name")).to_be_focused()
    buttons = mia.page.locator(".slots button")
    for name in "Ada", "Ben", "Ola":
        pick(mia, name)
        expect(mia.by_id("request-code")).to_be_visible()
        expect(buttons).to_have_text(["Take"])
        mia.by_id("cancel-person").click()
        ola.by_id("answer-request").click()
        inspect(ola, "decline")
        ola.by_id("decline-request").click()
        expect(mia.by_id("own-request")).to_contain_text("declined")
        mia.by_id("dismiss-request").click()
        mia.by_id("own-person").click()
    arrive_and_take(mia, "Mia", "Music")
    expect(buttons).to_have_text(["Give back"])
    expect(mia.by_id("owner-notice")).to_contain_text("you are a guest")
    mia.choose("for-owners")
    expect(mia.by_id("close-owner-link")).to_be_visible()
    expect(mia.by_id("owner-link")).to_have_count(0)
    for control in "close-owner-link", "invite", "invite-options":
        mia.by_id(control).click()
    expect(mia.by_id("new-link")).to_have_count(0)

    people = {"Ola": ola, "Ada": ada, "Ben": ben, "Mia": mia}
    for own, window in people.items():
        expect_holders(window, *(f"Yours, as {name}" if name == own else name for name in people))
    ola.page.get_by_role("button", name="Free it: Music").click()
    ola.by_id("confirm").click()
    expect_holders(ben, "Ola", "Ada", "Yours, as Ben", "Free")


def test_only_owners_see_the_storage_choice_and_make_a_new_link(make_world: MakeWorld) -> None:
    world = make_world()
    ann, laptop, guest, pasted, _ = world.phones
    world.open(ann).add("Milk")
    world.share(ann)
    ann.by_id("invite").click()
    expect(ann.by_id("copy-link")).to_be_in_viewport(ratio=1)
    ann.by_id("invite-options").click()
    expect(ann.by_id("new-link")).to_be_in_viewport(ratio=1)
    ann.by_id("close-invite").click()
    ann.choose("for-owners")
    link = ann.by_id("owner-link").input_value()
    ann.picture("owner-link")
    assert [violations(ann.page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)
    ann.close()

    laptop.open(link.partition("/todo/")[2])
    laptop.expect_titles("Milk")
    laptop.reload()
    pasted.open("#overview")
    pasted.by_id("join-input").fill(link)
    pasted.by_id("join").click()
    for owner in laptop, pasted:
        owner.by_id("invite").click()
        owner.by_id("invite-options").click()
        for name in "change-kind", "new-link":
            expect(owner.by_id(name)).to_be_visible()
        assert "owner" not in owner.page.url + owner.by_id("invite-link").input_value()
    pasted.close()

    guest.open(laptop.page.url.partition("/todo/")[2])
    guest.page.set_viewport_size({"width": 390, "height": 760})
    guest.by_id("invite").click()
    expect(guest.by_id("invite-link")).to_be_visible()
    guest.picture("guest")
    for name in "change-kind", "new-link":
        expect(guest.by_id(name)).to_have_count(0)
