"""What the page says is true and can be seen: refused edits, a wrong clock, the view of a guest."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.cluster import booking
from tools.harness.repository import ROOT
from wraft.web._tools.builder.inspection import empty_view
from wraft.web._tools.builder.project import read_app

if TYPE_CHECKING:
    from tests.browser.cluster.keepers import MakeWorld
    from tests.browser.cluster.window import Window
    from tests.browser.site import Site

pytestmark = pytest.mark.nightly

TOMORROW = "const { now } = Date; Date.now = () => now() + 24 * 3600 * 1000;"
LATE_KEEPER = """{
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (data) {
    const wait = Math.max(0, (window.firstSend ??= performance.now()) + 4000 - performance.now());
    const copy = data.slice(0);
    window.sending = (window.sending ?? Promise.resolve())
      .then(() => new Promise((done) => setTimeout(done, wait && 1500)))
      .then(() => this.readyState === 1 && send.call(this, copy));
  };
}"""
"""The first change is made before the keeper votes."""
NO_SITE_CLOCK = """{
  const real = fetch;
  window.fetch = (url, options) =>
    options?.method === "HEAD" ? Promise.reject(new TypeError()) : real(url, options);
}"""
NOTE_EARLY_FIELDS = """
delete Element.prototype.setHTML;  // so that the empty view is shown instead of the last one
new MutationObserver(() => {
    window.early ??= { fields: document.querySelectorAll("#app-root form input").length };
}).observe(document, { subtree: true, attributeFilter: ["data-last-view"] });
"""


def begin_edit(window: Window, old: str, new: str) -> None:
    window.items.filter(has_text=old).dblclick()
    window.page.locator(".edit").fill(new)


def test_the_bar_leads_to_refused_edits_outside_the_screen(make_world: MakeWorld) -> None:
    world = make_world()
    ann, bob, *_ = world.phones
    world.open(ann).add("Milk")
    ann.add("A very long item. " * 25)
    ann.add("Tea")
    ann.page.set_viewport_size({"width": 320, "height": 480})
    world.open(bob)
    for title in "Milk", "Tea":
        begin_edit(ann, title, f"Ann's {title}")
        begin_edit(bob, title, f"Bob's {title}")
        bob.page.keyboard.press("Enter")
        expect(bob.pending).to_have_count(0)
        ann.page.keyboard.press("Enter")
    expect(ann.by_id("saving")).to_have_text("Saved on a server. Except for 2 changes.")
    rows = ann.page.locator(".failed")
    for row in rows.first, rows.last:
        expect(row).not_to_be_in_viewport()
        ann.by_id("show-refused").click()
        expect(row).to_be_in_viewport(ratio=0.9)
        expect(row).to_be_focused()
        ann.picture("refused")
    for _ in range(2):
        rows.last.locator(".discard").click()
    expect(ann.by_id("saving")).to_contain_text("You can close this page.")


def test_a_wrong_clock_is_reported_on_that_device(make_world: MakeWorld) -> None:
    world = make_world()
    _, bob, *_ = world.begin("Milk")
    world.open(bob, TOMORROW).add("Tea")
    expect(bob.by_id("wrong-clock")).to_contain_text("ahead of the server's")
    expect(bob.by_id("wrong-clock")).to_be_in_viewport(ratio=1)
    bob.picture("clock")


def test_a_wrong_clock_does_not_move_the_time_of_a_new_list(make_world: MakeWorld) -> None:
    world = make_world()
    ann, bob, *_ = world.phones
    world.open(ann, TOMORROW + LATE_KEEPER).add("Milk")
    expect(ann.by_id("wrong-clock")).to_contain_text("ahead of the server's")
    expect(ann.by_id("saving")).to_contain_text("You can close this page.")
    ann.close()
    world.open(bob).add("Tea")
    expect(bob.by_id("saving")).to_contain_text("You can close this page.")
    expect(bob.by_id("wrong-time")).to_be_hidden()


def test_an_owner_sets_back_a_time_that_nothing_could_check(make_world: MakeWorld) -> None:
    world = make_world()
    ann, bob, *_ = world.phones
    world.open(ann, TOMORROW + LATE_KEEPER + NO_SITE_CLOCK).add("Milk")
    expect(ann.by_id("saving")).to_contain_text("You can close this page.")
    ann.close()
    expect(world.open(bob).by_id("wrong-time")).to_contain_text("An owner can set it back.")
    expect(world.open(ann).by_id("wrong-time")).to_contain_text("24 hours ahead")
    ann.by_id("set-time-back").click()
    ann.picture("set-time-back")
    ann.by_id("confirm").click()
    for window in ann, bob:
        expect(window.by_id("wrong-time")).to_be_hidden()


def test_only_an_owner_sees_the_owners_view_while_the_page_loads(
    make_world: MakeWorld, site: Site, request: pytest.FixtureRequest
) -> None:
    page, end = (site.folder / "booking/index.html").read_text(), 'id="raft-empty-view">'
    view = empty_view(read_app(ROOT / "apps/booking"), print)
    site.add("/booking/", page.replace(end, end + view))
    request.addfinalizer(lambda: site.add("/booking/", page))
    world = make_world(app="booking")
    ann, bob, eve, *_ = world.phones
    booking.add(world.open(ann), "Drill")
    ann.close()
    for window, link, fields in (bob, world.link, 0), (ann, world.link, 1), (eve, "", 1):
        window.open(link, script=NOTE_EARLY_FIELDS)
        assert window.page.wait_for_function("window.early").json_value() == {"fields": fields}
        window.close()
