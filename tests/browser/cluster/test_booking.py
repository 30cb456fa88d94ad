"""Two people use the booking app."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.cluster.booking import add, take
from tests.browser.cluster.window import Window
from tests.browser.site import Site

HOLDABLE = """
const { send } = RTCDataChannel.prototype;
let held;
RTCDataChannel.prototype.send = function (data) {
    if (held) held.push([this, data.slice()]);
    else send.call(this, data);
};
window.hold = () => { held = []; };
window.release = () => {
    for (const [channel, data] of held) if (channel.readyState === "open") send.call(channel, data);
    held = undefined;
};
"""
"""Between `hold()` and `release()`, what a window sends to the others waits."""

ENDS_AT_THE_LEFT = """({ firstChild: text }) => {
    const range = new Range();
    range.selectNodeContents(text);
    const { left } = range.getBoundingClientRect();
    range.setStart(text, text.length - 1);
    return range.getBoundingClientRect().left < left + 1;
}"""


@pytest.fixture
def two(context: BrowserContext, introduced: Site) -> Iterator[tuple[Window, Window]]:
    """Two windows with a plan that has a ladder."""
    one, other = (Window(context, origin, "booking") for origin in introduced.origins[:2])
    one.open(script=HOLDABLE)
    one.wait_for("running")
    add(one, "Ladder")
    expect(one.page.get_by_role("button", name="Take: Ladder")).to_be_visible()
    other.open(one.fragment, script=HOLDABLE)
    expect(other.page.get_by_role("button", name="Take: Ladder")).to_be_visible()
    yield one, other
    assert one.errors == other.errors == []


def test_of_two_who_take_a_slot_concurrently_one_gets_it_and_the_other_reads_who(
    two: tuple[Window, Window],
) -> None:
    people = dict(zip(("Ada", "Ben"), two, strict=True))
    for window in two:
        window.page.evaluate("hold()")  # so neither learns of the other's click before its own
    for name, window in people.items():
        take(window, "Ladder", name)
        expect(window.page.locator(".holder")).not_to_have_text("Free")
    for window in two:
        window.page.evaluate("release()")
    expect(two[0].page.locator(".holder")).to_contain_text(re.compile("Ada|Ben"))

    winner = two[0].page.locator(".holder").inner_text()[-3:]
    expect(people.pop(winner).page.locator(".holder")).to_have_text(f"Yours, as {winner}")
    (loser,) = people.values()
    expect(loser.page.get_by_text(f"{winner} was faster: Ladder is taken.")).to_be_visible()
    assert [violations(two[0].page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)


@pytest.mark.nightly
def test_a_phone_shows_eight_slots_and_all_of_a_long_title(two: tuple[Window, Window]) -> None:
    one, other = two
    other.page.set_viewport_size({"width": 390, "height": 664})  # an iPhone 14 in its browser
    for number in range(7):
        add(one, f"Tool {number}")
    one.page.get_by_label("Title").fill("The tools of all who live in Linden Street")
    one.page.get_by_label("Title").press("Enter")
    title = other.page.locator(".booking h1")
    expect(title).to_contain_text("Linden Street")
    assert title.evaluate("(title) => title.scrollWidth <= title.clientWidth")
    last, bar = other.page.locator(".slots li").nth(7).bounding_box(), other.by_id("saving")
    assert last is not None
    assert last["y"] + last["height"] <= bar.evaluate("(bar) => bar.getBoundingClientRect().top")


@pytest.mark.nightly
def test_the_organiser_corrects_and_reorders_slots_on_a_phone(two: tuple[Window, Window]) -> None:
    organiser, guest = two
    add(organiser, "Dril")
    organiser.page.set_viewport_size({"width": 360, "height": 664})
    organiser.page.get_by_role("button", name="Edit slots").click()
    organiser.page.get_by_label("Label: Dril").fill("Drill")
    organiser.page.keyboard.press("Enter")
    expect(organiser.page.get_by_label("Move down: Drill")).to_be_in_viewport(ratio=1)
    organiser.page.get_by_label("Move up: Drill").click()
    expect(guest.page.locator(".slots strong")).to_have_text(["Drill", "Ladder"])
    assert [violations(organiser.page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)


@pytest.mark.nightly
def test_the_focus_moves_on_when_somebody_else_removes_or_takes_a_slot(
    two: tuple[Window, Window],
) -> None:
    organiser, guest = two
    add(organiser, "Drill")

    guest.page.keyboard.press("Tab")
    guest.page.get_by_role("button", name="Take: Ladder").focus()
    expect(guest.page.get_by_role("button", name="Take: Drill")).to_be_visible()
    expect(guest.page).to_have_title("Ladder, Drill")
    organiser.page.get_by_role("button", name="Remove: Ladder").click()
    organiser.by_id("confirm").click()
    expect(guest.page.get_by_role("button", name="Take: Drill")).to_be_focused()
    add(organiser, "Saw")
    expect(guest.page.get_by_role("button", name="Take: Saw")).to_be_visible()
    take(organiser, "Drill", "Ada")
    expect(guest.page.get_by_role("button", name="Take: Saw")).to_be_focused()


@pytest.mark.nightly
def test_a_corrected_name_and_a_label_run_from_right_to_left(two: tuple[Window, Window]) -> None:
    one, other = two
    add(one, "סולם!")
    take(one, "Ladder", "Dana")
    expect(other.page.locator(".holder").first).to_have_text("Dana")
    one.by_id("own-person").click()
    one.by_id("own-name").fill("דנה!")
    one.by_id("save-person").click()
    for text in "סולם!", "דנה!":
        assert other.page.locator(".slots").get_by_text(text).evaluate(ENDS_AT_THE_LEFT)
