"""Both front pages open todo and bench in three real windows, one on each host."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

from playwright.sync_api import BrowserContext, Locator, Page, expect

from tests.browser.site import Site
from tools.harness.demo import Server, serve


def open_three_windows(link: Locator, stored: str = "") -> list[Page]:
    """Click a front page's link, and then what the first window offers.

    :param stored: the title of the list to continue with
    """

    def open_with(control: Locator, stored: str = "") -> Page:
        with link.page.context.expect_page() as opened:
            control.click()
        if stored:
            opened.value.get_by_role("button", name=f"Open {stored}").click()
        expect(opened.value.locator("html")).to_have_attribute("data-raft", "running")
        return opened.value

    first = open_with(link, stored)
    buttons = (first.get_by_role("button", name=f"Open window {number}") for number in (2, 3))
    windows = [first, *map(open_with, buttons)]
    expect(first.get_by_role("dialog")).to_have_count(0)
    assert len({urlsplit(window.url).hostname for window in windows}) == 3
    return windows


def test_the_demo_opens_bench_in_three_windows(context: BrowserContext, server: Server) -> None:
    page = context.new_page()
    page.goto(server.url)
    windows = open_three_windows(page.get_by_role("link", name="bench", exact=True))
    page.close()
    windows[2].get_by_test_id("standard-start").click()
    expect(windows[0].get_by_test_id("score-single")).to_contain_text("/s")
    scores = windows[0].get_by_test_id("score-single").inner_text()

    for window in windows[1:]:
        window.close()
    expect(windows[0].get_by_test_id("bench-state")).to_contain_text("A run needs a majority.")
    expect(windows[0].get_by_test_id("standard-start")).to_be_disabled()
    assert windows[0].get_by_test_id("score-single").inner_text() == scores


def test_a_site_with_three_hosts_opens_one_list_in_three_windows_and_continues_it(
    context: BrowserContext, site: Site
) -> None:
    with serve(site.folder) as server:
        page = context.new_page()
        page.goto(server.url)
        entry = page.get_by_role("listitem").filter(has_text="todos")
        link = entry.get_by_role("link", name="Open in three windows")
        windows = open_three_windows(link)
        windows[2].locator(".new-todo").fill("milk")
        windows[2].locator(".new-todo").press("Enter")
        for window in windows:
            expect(window.locator(".todo-list li:not(.pending) label")).to_have_text(["milk"])
        expect(windows[0]).to_have_title(re.compile("milk"))
        for window in windows:
            window.close()

        windows = open_three_windows(link, "milk")
        windows[0].locator(".new-todo").fill("tea")
        windows[0].locator(".new-todo").press("Enter")
        for window in windows:
            saved = window.locator(".todo-list li:not(.pending) label")
            expect(saved).to_have_text(["milk", "tea"])


def test_a_site_with_one_host_offers_no_windows(context: BrowserContext, site: Site) -> None:
    site.settings(hosts=site.hosts[:1])
    page = context.new_page()
    page.goto(site.origins[0], wait_until="networkidle")
    expect(page.get_by_role("link", name="todos")).to_be_visible()
    expect(page.get_by_role("link", name="Open in three windows")).to_have_count(0)
