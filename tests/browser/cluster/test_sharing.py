"""People on phones take todo's defaults, tap only what is in view, and end up with one list."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.cluster.keepers import MakeWorld
from tools.harness.repository import ROOT
from wraft.web._tools.builder.inspection import empty_view
from wraft.web._tools.builder.project import read_app

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window
    from tests.browser.site import Site


def visit(phone: Window, link: str = "") -> Window:
    phone.open(link)
    phone.page.set_viewport_size({"width": 375, "height": 667})
    return phone


def tap(phone: Window, label: str) -> None:
    button = phone.page.get_by_role("button", name=label, exact=True)
    expect(button).to_be_in_viewport(ratio=1)
    phone.picture(label)
    button.click()


def send_new_link(phone: Window, *, is_first: bool = False) -> str:
    """Read the link that the page announces, and leave."""
    expect(phone.by_id("invite-link")).to_be_in_viewport(ratio=1)
    if is_first:
        expect(phone.by_id("link-is-new")).to_be_hidden()
    else:
        expect(phone.by_id("link-is-new")).to_be_in_viewport(ratio=1)
    phone.picture("announced")
    link = phone.by_id("invite-link").input_value()
    phone.close()
    return link[link.index("?") :]


def add_and_leave(phone: Window, title: str) -> None:
    phone.add(title)
    expect(phone.by_id("saving")).to_contain_text("You can close this page.")
    phone.close()


def add_empty_view(site: Site) -> None:
    """Let a newcomer type while waiting, as on a site that was built without `--local`."""
    page, end = (site.folder / "todo/index.html").read_text(), 'id="raft-empty-view">'
    site.add("/todo/", page.replace(end, end + empty_view(read_app(ROOT / "apps/todo"), print)))


def test_a_couple_shares_a_list_although_she_first_sends_the_address(
    make_world: MakeWorld, site: Site
) -> None:
    add_empty_view(site)
    ann, bob, *_ = make_world(default_kind=True).phones
    visit(ann).wait_for("running")
    ann.add("Milk")
    address = ann.fragment
    ann.close()

    visit(bob, address).wait_for("opening")
    bob.type("Bread")
    expect(bob.by_id("needs-sender")).to_contain_text("tap “Invite” for a link that always works")
    expect(bob.by_id("needs-sender")).to_be_in_viewport(ratio=1)
    bob.picture("waiting")
    bob.close()

    visit(ann).wait_for("running")
    tap(ann, "Invite")
    tap(ann, "Yes, always")
    link = send_new_link(ann)

    visit(bob, link)
    tap(bob, "Add them")
    bob.expect_titles("Milk", "Bread")
    add_and_leave(bob, "Eggs")
    visit(ann).expect_titles("Milk", "Bread", "Eggs")


@pytest.mark.nightly
def test_a_family_that_is_never_online_together_shares_a_list(make_world: MakeWorld) -> None:
    ann, bob, eve, *_ = make_world(default_kind=True).phones
    visit(ann).wait_for("running")
    ann.add("Milk")
    tap(ann, "Invite")
    assert [violations(ann.page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)
    ann.page.set_viewport_size({"width": 375, "height": 667})
    tap(ann, "Yes, always")
    link, titles = send_new_link(ann, is_first=True), ["Milk"]
    for phone, title in (bob, "Bread"), (eve, "Jam"), (bob, "Eggs"):
        visit(phone, link).expect_titles(*titles)
        add_and_leave(phone, title)
        titles.append(title)
    visit(ann).expect_titles(*titles)


@pytest.mark.nightly
def test_a_family_whose_list_is_paused_continues_under_a_new_link(make_world: MakeWorld) -> None:
    ann, bob, eve, *_ = make_world(default_kind=True).phones
    visit(ann).wait_for("running")
    tap(ann, "Invite")
    tap(ann, "No, only on our devices")
    tap(ann, "Done")
    old = ann.fragment
    for phone in visit(bob, old), visit(eve, old), ann:
        phone.expect_fault_tolerance()
    ann.add("Milk")
    ann.close()
    eve.add("Jam")
    eve.close()
    bob.type("Bread")
    expect(bob.by_id("paused")).to_contain_text("Its creator can make a link that always works.")
    bob.picture("paused")
    bob.close()

    visit(ann)
    tap(ann, "Continue without them…")
    tap(ann, "Make a new link")
    link = send_new_link(ann)

    visit(bob, old).wait_for("running")  # On a phone, the old tab stays open.
    old_tab = bob.page
    bob.reopen(old_tab.context, link)
    bob.page.set_viewport_size({"width": 375, "height": 667})
    tap(bob, "Add them")
    expect(bob.by_id("left-behind")).to_contain_text("first add what is missing")
    bob.picture("old-version-first")
    tap(bob, "Add what is missing…")
    tap(bob, "Add it")
    # If Bob was the leader, the old version had his bread, so the titles match before this reload.
    with bob.page.expect_event("domcontentloaded"):
        tap(bob, "Add them")
    bob.wait_for("running")
    bob.expect_titles("Milk", "Jam", "Bread")
    add_and_leave(bob, "Eggs")
    for phone in eve, ann:
        visit(phone, link).expect_titles("Milk", "Jam", "Bread", "Eggs")
        expect(phone.page.locator(".banner:visible")).to_have_count(0)
        phone.close()
