"""Filters, after the section "Routing" of the TodoMVC specification.

The cluster key is in front of every route.
"""

import pytest
from playwright.sync_api import expect

from tests.browser.todo.window import KEY, TodoWindow

pytestmark = pytest.mark.slow

FILTERS = {
    "All": ("/", ("buy milk", "feed the cat", "write a letter")),
    "Active": ("/active", ("buy milk", "write a letter")),
    "Completed": ("/completed", ("feed the cat",)),
}
"""Route and titles of each filter."""


def expect_filter(window: TodoWindow, name: str) -> None:
    """Expect that this filter is selected, and that the URL has its route."""
    route, titles = FILTERS[name]
    window.expect_titles(*titles)
    expect(window.page.locator(".filters a.selected")).to_have_text([name])
    expect(window.page.locator(".filters a[aria-current=page]")).to_have_text([name])
    assert window.page.evaluate("location.hash") == f"#{KEY}{route}"


def test_each_filter_shows_its_items(window: TodoWindow) -> None:
    window.three_items()
    expect_filter(window, "All")
    for name in ("Active", "Completed", "All"):
        expect(window.filter(name)).to_have_attribute("href", f"#{KEY}{FILTERS[name][0]}")
        window.filter(name).click()
        expect_filter(window, name)
        expect(window.count).to_have_text("2 items left")


def test_an_address_without_a_route_shows_all_items(window: TodoWindow) -> None:
    window.three_items()
    window.filter("Active").click()
    window.page.evaluate(f"location.hash = '{KEY}'")
    window.expect_titles("buy milk", "feed the cat", "write a letter")


def test_back_and_forward_change_the_filter(window: TodoWindow) -> None:
    window.three_items()
    for name in ("Active", "Completed"):
        window.filter(name).click()
        expect_filter(window, name)
    window.page.go_back()
    expect_filter(window, "Active")
    window.page.go_back()
    expect_filter(window, "All")
    window.page.go_forward()
    expect_filter(window, "Active")


def test_a_reload_keeps_the_filter(window: TodoWindow) -> None:
    window.three_items()
    window.filter("Completed").click()
    window.expect_titles("feed the cat")
    window.reload()
    window.remote(
        {"type": "add", "id": "0" * 16, "title": "buy milk"},
        {"type": "add", "id": "1" * 16, "title": "feed the cat"},
        {"type": "set_completed", "id": "1" * 16, "completed": True},
    )
    expect_filter(window, "Completed")


@pytest.mark.parametrize(
    "name, left", [("Active", ["write a letter"]), ("Completed", [])], ids=["Active", "Completed"]
)
def test_an_item_disappears_when_it_no_longer_matches(
    window: TodoWindow, name: str, left: list[str]
) -> None:
    window.three_items()
    window.filter(name).click()
    window.expect_titles(*FILTERS[name][1])
    window.toggle(0).click(force=True)
    window.expect_titles(*left)
    expect(window.main).to_be_visible()


def test_mark_all_as_complete_affects_hidden_items(window: TodoWindow) -> None:
    window.three_items()
    window.filter("Completed").click()
    window.expect_titles("feed the cat")
    window.page.get_by_text("Mark all as complete").click()
    window.expect_titles("buy milk", "feed the cat", "write a letter")
