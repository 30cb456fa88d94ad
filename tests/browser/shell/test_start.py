"""The way to the app: front page, loading, a new or a stored document, the link of another one."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.browser.shell.conftest import OpenPage, python_held, until, wait_for
from tests.browser.site import Site

KEY = "0123456789abcdef0123456789abcdef"
COPY_TWICE = """button => new Promise((resolve) => {
    const labels = [];
    new MutationObserver(() => labels.push(button.textContent) === 2 && resolve(labels))
        .observe(button, { characterData: true, subtree: true });
    button.click();
    button.click();
})"""
"""Returns the next two labels. The first one is too brief to look for from outside."""
FOOT_IS_MEASURED = """() => document.documentElement.style.getPropertyValue("--raft-foot")
    === `${document.querySelector("#raft-shell .foot").offsetHeight}px`"""
"""The page makes room for its messages and its bar only with its next frame."""


@pytest.mark.nightly
def test_the_front_page_links_to_the_apps_and_the_licences(
    context: BrowserContext, site: Site
) -> None:
    page = context.new_page()
    page.goto(f"{site.origins[0]}/")
    expect(page.get_by_role("heading", level=1)).to_have_text("Shared apps")
    page.get_by_role("link", name="Licences").click()
    expect(page.locator("body")).to_contain_text("pyodide 314.0.8: MPL-2.0")
    page.go_back()
    page.get_by_role("link", name="counter").click()
    wait_for(page, "running")


@pytest.mark.nightly
def test_loading_shows_its_progress(context: BrowserContext, open_page: OpenPage) -> None:
    with python_held(context):
        with context.expect_event("request", lambda request: request.url.endswith(".wasm")):
            page = open_page()
        expect(page.get_by_role("heading", name="counter")).to_be_visible()
        expect(page.locator("[data-field=amount]")).to_have_text(re.compile(r"^[1-9]\d %$"))
    wait_for(page, "running")
    assert page.locator("progress").evaluate("element => element.value") == 1


def test_the_app_can_be_used_immediately_and_is_found_again(
    open_page: OpenPage, site: Site
) -> None:
    page = open_page()
    page.get_by_test_id("add-1").click()
    expect(page.get_by_test_id("total")).to_have_text("1")
    expect(page.get_by_test_id("saving")).to_have_text(
        "Saved on this device. To share it, keep it open."
    )
    key = page.url.partition("#")[2]
    assert re.fullmatch("[0-9a-f]{32}/", key)
    page.close()
    page = open_page()
    expect(page.get_by_test_id("total")).to_have_text("1")
    expect(page).to_have_url(site.url(f"#{key}"))  # the last view is shown before it has the key


@pytest.mark.nightly
def test_two_tabs_that_open_concurrently_share_what_they_start(open_page: OpenPage) -> None:
    pages = [open_page(), open_page()]
    screen = "document.documentElement.dataset.raft"
    until(pages[0], lambda: {page.evaluate(screen) for page in pages} == {"error", "running"})
    first, second = sorted(pages, key=lambda page: page.get_by_test_id("error-text").is_visible())
    first.get_by_test_id("add-1").click()
    expect(first.get_by_test_id("total")).to_have_text("1")
    second.get_by_role("button", name="Use it here").click()
    expect(second.get_by_test_id("total")).to_have_text("1")
    databases = second.evaluate("indexedDB.databases()")
    assert sum(database["name"].endswith("journal") for database in databases) == 1


@pytest.mark.nightly
def test_a_wrong_link_can_be_corrected(open_page: OpenPage, site: Site) -> None:
    page = open_page("#overview")
    field, message = page.get_by_test_id("join-input"), page.get_by_test_id("message")
    field.fill("hello")
    page.get_by_test_id("join").click()
    expect(message).to_contain_text("This is not the link of a document.")
    expect(field).to_be_focused()
    expect(field).to_have_attribute("aria-invalid", "true")
    field.fill(f"http://wraft1.localhost:8000/counter/#{KEY}/active")
    field.press("Enter")
    wait_for(page, "opening")
    expect(message).to_be_hidden()
    assert page.url == site.url(f"#{KEY}/")


def is_covered(page: Page) -> bool:
    """Whether the element with the focus is behind the elements fixed to the lower edge."""
    return bool(
        page.evaluate(
            "document.activeElement.getBoundingClientRect().bottom"
            " > document.querySelector('#raft-shell .foot').getBoundingClientRect().top"
        )
    )


@pytest.mark.nightly
def test_an_incomplete_address_leads_to_the_overview_with_a_message(open_page: OpenPage) -> None:
    page = open_page(f"#{KEY[:-1]}/")
    page.set_viewport_size({"width": 360, "height": 480})
    wait_for(page, "overview")
    message = page.get_by_test_id("message")
    expect(message).to_contain_text("This link is not complete")
    page.wait_for_function(FOOT_IS_MEASURED)
    page.get_by_test_id("join-input").focus()
    page.keyboard.press("Tab")
    expect(page.get_by_test_id("join")).to_be_focused()
    assert not is_covered(page)
    page.get_by_role("button", name="Dismiss").click()
    expect(message).to_be_hidden()


@pytest.mark.nightly
def test_the_status_bar_covers_no_focused_element_of_the_app(running: Page) -> None:
    running.evaluate(
        """() => {
            for (let n = 0; n < 60; n++) {
                const button = document.createElement("button");
                button.textContent = `button ${n}`;
                button.style.display = "block";
                document.getElementById("app-root").append(button);
            }
        }"""
    )
    expect(running.get_by_test_id("saving")).to_contain_text("Saved on this device.")
    running.wait_for_function(FOOT_IS_MEASURED)
    running.get_by_role("button", name="button 0", exact=True).focus()
    for number in range(1, 60):
        running.keyboard.press("Tab")
        expect(running.get_by_role("button", name=f"button {number}", exact=True)).to_be_focused()
        assert not is_covered(running), number


@pytest.mark.nightly
def test_the_link_can_be_copied_scanned_and_opened_in_another_window(
    context: BrowserContext, open_page: OpenPage, site: Site
) -> None:
    context.grant_permissions(["clipboard-read", "clipboard-write"])
    page = open_page()
    page.get_by_test_id("invite").click()
    copy = page.get_by_test_id("copy-link")
    assert copy.evaluate(COPY_TWICE) == ["Copied", "Copy"]
    expect(copy).to_have_text("Copy")
    assert page.evaluate("navigator.clipboard.readText()") == page.url
    expect(page.get_by_test_id("code")).to_have_attribute("src", re.compile("^data:image/svg"))
    assert page.get_by_test_id("code").evaluate("image => image.decode().then(() => image.width)")
    page.get_by_test_id("other-windows").click()
    fragment = "#" + page.url.partition("#")[2]
    links = page.get_by_test_id("member-link")
    expect(links.first).to_have_attribute("href", site.url(fragment, 1))
    expect(links.last).to_have_attribute("href", site.url(fragment, 2))
    page.keyboard.press("Escape")
    expect(page.get_by_test_id("invite-link")).to_be_hidden()
    expect(page.get_by_test_id("invite")).to_be_focused()
