"""A running app and the shell around it."""

from __future__ import annotations

from functools import partial

import pytest
from playwright.sync_api import Page, expect

from tests.browser.cluster.window import choose
from tests.browser.shell.conftest import OpenPage, fact, wait_for
from tests.browser.site import Site

pytestmark = pytest.mark.nightly


def test_the_app_runs_and_the_status_panel_follows_it(running: Page) -> None:
    expect(running.get_by_test_id("writable")).to_have_text("True")
    # The app is shown before the first entries are committed. They come before this command.
    running.get_by_test_id("add-1").click()
    expect(running.get_by_test_id("total")).to_have_text("1")
    for hidden in ("connection-error", "problem", "message", "term"):
        expect(running.get_by_test_id(hidden)).to_be_hidden()
    toggle = running.get_by_test_id("panel-toggle")
    expect(toggle).to_have_attribute("aria-expanded", "false")
    toggle.click()
    expect(toggle).to_have_attribute("aria-expanded", "true")
    expect(running.get_by_test_id("save-file")).to_be_visible()
    for internal in ("members", "term"):
        expect(running.get_by_test_id(internal)).to_be_hidden()
    running.get_by_test_id("developers").click()
    expect(running.get_by_test_id("term")).to_be_visible()
    before = int(fact(running, "commit-index"))
    toggle.click()
    running.get_by_test_id("add-1").click()
    expect(running.get_by_test_id("total")).to_have_text("2")
    toggle.click()
    # The index can grow by more than one, because the leader also appends entries of its own.
    expect(running.get_by_test_id("commit-index")).not_to_have_text(str(before))
    assert int(fact(running, "commit-index")) > before
    expect(running.get_by_test_id("leader")).to_have_text(fact(running, "node-id"))


def test_escape_an_outside_tap_and_back_close_the_menu_and_dialogs(running: Page) -> None:
    running.get_by_test_id("panel-toggle").click()
    expect(running.get_by_test_id("save-file")).to_be_visible()
    running.go_back()
    expect(running.get_by_test_id("save-file")).to_be_hidden()
    running.get_by_test_id("keyed").click()
    escape, tap = partial(running.keyboard.press, "Escape"), partial(running.mouse.click, 2, 2)
    for opener, content in ("panel-toggle", "save-file"), ("invite", "copy-link"):
        for close in escape, running.go_back, tap:
            running.get_by_test_id(opener).click()
            expect(running.get_by_test_id(content)).to_be_visible()
            close()
            expect(running.get_by_test_id(content)).to_be_hidden()
            expect(running.get_by_test_id("route")).to_have_text("/keyed")
    running.go_back()
    expect(running.get_by_test_id("route")).to_have_text("/")


def test_every_route_keeps_the_cluster_key_in_the_address(running: Page, site: Site) -> None:
    key = running.url.partition("#")[2].partition("/")[0]
    route = running.get_by_test_id("route")
    expect(route).to_have_text("/")
    running.get_by_test_id("keyed").click()
    expect(route).to_have_text("/keyed")
    assert running.url == site.url(f"#{key}/keyed")
    running.get_by_test_id("bare").click()
    expect(route).to_have_text("/bare")
    assert running.url == site.url(f"#{key}/bare")
    running.go_back()
    expect(route).to_have_text("/keyed")
    running.go_forward()
    expect(route).to_have_text("/bare")
    running.get_by_test_id("navigate").click()
    expect(route).to_have_text("/Zo%C3%AB%201")
    assert running.url == site.url(f"#{key}/Zo%C3%AB%201")
    running.go_back()
    expect(route).to_have_text("/bare")
    running.evaluate("location.hash = '#'")
    expect(route).to_have_text("/")
    assert running.url == site.url(f"#{key}/")
    running.evaluate("location.hash = 'nonsense'")
    expect(running.get_by_test_id("message")).to_contain_text("no page with the address")
    assert running.url == site.url(f"#{key}/")


def test_the_bar_leads_to_the_stored_documents_and_one_of_them_back(running: Page) -> None:
    running.get_by_test_id("add-1").click()
    expect(running.get_by_test_id("total")).to_have_text("1")
    url = running.url
    running.evaluate("window.sameDocument = true")
    choose(running, "overview")
    wait_for(running, "overview")
    expect(running.get_by_role("heading", name="Your documents")).to_be_focused()
    running.get_by_test_id("continue").click()
    wait_for(running, "running")
    expect(running.get_by_test_id("total")).to_have_text("1")
    assert running.url == url
    assert running.evaluate("window.sameDocument"), "Python need not start again"


def test_another_key_in_the_address_opens_another_cluster(running: Page, site: Site) -> None:
    running.evaluate("location.hash = '#' + 'ab'.repeat(16) + '/'")
    wait_for(running, "opening")
    assert running.url == site.url(f"#{'ab' * 16}/")


def test_the_styles_of_app_and_shell_do_not_affect_each_other(running: Page) -> None:
    body = running.locator("body")
    expect(body).to_have_css("max-width", "400px")
    expect(body).to_have_css("background-color", "rgb(255, 251, 230)")
    expect(running.get_by_test_id("add-1")).to_have_css("border-top-style", "dotted")

    toggle = running.get_by_test_id("panel-toggle")
    toggle.click()
    toggle.focus()
    for name, value in {
        "border-top-style": "solid",
        "font-size": "14px",
        "text-transform": "none",
        "letter-spacing": "normal",
        "box-shadow": "none",
        "font-weight": "500",
    }.items():
        expect(toggle).to_have_css(name, value)
    for testid in ("saving", "role", "term"):
        element = running.get_by_test_id(testid)
        for name, value in {
            "float": "none",
            "transform": "none",
            "opacity": "1",
            "border-top-width": "0px",
        }.items():
            expect(element).to_have_css(name, value)
    expect(running.get_by_test_id("saving")).not_to_have_css("color", "rgb(255, 255, 0)")
    width = running.evaluate("innerWidth")
    bar = running.locator("[data-part=bar]")
    assert bar.evaluate("bar => bar.getBoundingClientRect().width") == width


def test_the_apps_styles_are_off_before_it_runs(open_page: OpenPage) -> None:
    page = open_page("#overview")
    wait_for(page, "overview")
    expect(page.locator("body")).to_have_css("max-width", "none")
    expect(page.get_by_test_id("start")).to_have_css("border-top-style", "solid")
