"""Stored clusters: one member for each browser, clearing, damaged data and a full storage."""

from __future__ import annotations

import pytest
from playwright.sync_api import Page, expect

from tests.browser.page_scripts import stored
from tests.browser.processes import frozen
from tests.browser.shell.conftest import OpenPage, fact, start, until, wait_for
from tests.browser.site import Site

pytestmark = pytest.mark.nightly

FILL = """() => {
    for (let size = 1 << 22; size >= 1; size >>= 1) {
        try {
            for (let n = 0; ; n++) localStorage.setItem(`filler${size}-${n}`, "x".repeat(size));
        } catch {}
    }
}"""
"""Fill local storage to the last code unit."""

REMOVE_FILLERS = """() => {
    for (const name of Object.keys(localStorage))
        if (name.startsWith("filler")) localStorage.removeItem(name);
}"""


DELETE_DATABASES = """async (suffix) => {
    for (const {name} of await indexedDB.databases())
        if (name.endsWith(suffix)) await new Promise((done, failed) => {
            const request = indexedDB.deleteDatabase(name);
            request.onsuccess = done;
            request.onerror = request.onblocked = failed;
        });
}"""

FLIP_A_CHARACTER = """() => {
    const [name] = Object.keys(localStorage).filter(key => /r0+2$/.test(key));
    const value = localStorage.getItem(name);
    const middle = value.length >> 1;
    const other = value[middle] === "x" ? "y" : "x";
    localStorage.setItem(name, value.slice(0, middle) + other + value.slice(middle + 1));
}"""
"""Damage the second record of the journal."""

DROPPABLE = """
const connections = new Set();
const { transaction } = IDBDatabase.prototype;
IDBDatabase.prototype.transaction = function (...given) {
    connections.add(this);
    return transaction.apply(this, given);
};
window.dropConnections = (withEvent) => {
    for (const connection of connections) {
        connection.close();
        if (withEvent) connection.dispatchEvent(new Event("close"));
    }
    return connections.size;
};
"""
"""Lets a test close all connections to IndexedDB, as Safari does in a background tab."""


def test_only_one_tab_runs_a_member_and_the_newest_one_takes_over(
    running: Page, open_page: OpenPage
) -> None:
    member = fact(running, "node-id")
    running.get_by_test_id("add-1").click()
    expect(running.get_by_test_id("total")).to_have_text("1")
    second = open_page("#" + running.url.partition("#")[2])
    for tab, other in ((second, running), (running, second)):
        if tab is running:
            tab.get_by_role("button", name="Use it here").click()
        wait_for(tab, "running")
        expect(tab.get_by_test_id("total")).to_have_text("1")
        assert fact(tab, "node-id") == member
        wait_for(other, "error")
        expect(other.get_by_test_id("error-text")).to_contain_text("open in another tab now")


def test_a_tab_that_opens_in_the_background_does_not_take_over(
    running: Page, open_page: OpenPage
) -> None:
    hidden = "Object.defineProperty(document, 'hidden', {get: () => true})"
    second = open_page("#" + running.url.partition("#")[2], script=hidden)
    expect(second.get_by_test_id("error-text")).to_contain_text("another tab of this browser")
    running.get_by_test_id("add-1").click()
    expect(running.get_by_test_id("total")).to_have_text("1")


def test_a_frozen_tab_keeps_a_journal_in_local_storage(
    running_in_browser: Page, open_page: OpenPage
) -> None:
    fragment = "#" + running_in_browser.url.partition("#")[2]
    with frozen(running_in_browser):
        second = open_page(fragment)
        expect(second.get_by_test_id("error-hint")).to_contain_text("close the other tab first")


def test_two_tabs_that_open_concurrently_create_one_member(open_page: OpenPage) -> None:
    key = "0123456789abcdef0123456789abcdef"
    pages = [open_page(f"#{key}/") for _ in range(2)]
    screen = "document.documentElement.dataset.raft"
    until(pages[0], lambda: {page.evaluate(screen) for page in pages} == {"error", "opening"})
    members = {name.split("/")[3] for name in stored(pages[0]) if name.startswith("raft/counter/")}
    assert len(members) == 1


@pytest.mark.both
@pytest.mark.parametrize("durability", ["disk", "browser"])
def test_a_member_reconnects_to_its_database(
    open_page: OpenPage, site: Site, durability: str
) -> None:
    site.settings(target_size=1)
    page = open_page("#overview", script=DROPPABLE)
    start(page, durability)
    wait_for(page, "running")
    for total, with_event in ("1", True), ("2", False), ("3", True):
        assert page.evaluate("withEvent => dropConnections(withEvent)", with_event)
        page.get_by_test_id("add-1").click()
        expect(page.get_by_test_id("total")).to_have_text(total)
        expect(page.get_by_test_id("saving")).to_contain_text("Saved on this device.")
    expect(page.get_by_test_id("problem")).to_be_hidden()
    page.reload(wait_until="commit")
    wait_for(page, "running")
    expect(page.get_by_test_id("total")).to_have_text("3")


@pytest.mark.parametrize("fixture", ["running", "running_in_browser"])
def test_a_member_does_not_reconnect_after_the_sites_data_was_cleared(
    request: pytest.FixtureRequest, site: Site, fixture: str
) -> None:
    page: Page = request.getfixturevalue(fixture)
    options = {"origin": site.origins[0], "storageTypes": "indexeddb"}
    page.context.new_cdp_session(page).send("Storage.clearDataForOrigin", options)
    expect(page.get_by_test_id("problem")).to_contain_text("the site's data was deleted")
    assert "database" not in stored(page).values()


def test_a_cluster_in_another_tab_is_not_cleared(running: Page, open_page: OpenPage) -> None:
    running.wait_for_function(r"() => /has_arrived\W+true/.test(JSON.stringify(localStorage))")
    before = stored(running)
    other = open_page("#overview")
    other.get_by_test_id("clear-storage").click()
    other.get_by_test_id("confirm").click()
    expect(other.get_by_test_id("message")).to_contain_text(
        "was not deleted, because it is open in another tab"
    )
    assert before.items() <= stored(running).items()


@pytest.mark.parametrize(
    "fixture, database", [("running", "journal"), ("running_in_browser", "vital")]
)
def test_a_member_stops_when_its_database_is_deleted(
    request: pytest.FixtureRequest, open_page: OpenPage, site: Site, fixture: str, database: str
) -> None:
    page: Page = request.getfixturevalue(fixture)
    page.get_by_test_id("add-1").click()
    expect(page.get_by_test_id("total")).to_have_text("1")
    other = open_page(allow_errors=True)  # Firefox logs the files that it stops loading
    other.goto(f"{site.origins[0]}/licences.txt")
    other.evaluate(DELETE_DATABASES, database)
    expect(page.get_by_test_id("problem")).to_contain_text("deleted the database of this page")
    expect(page.get_by_test_id("fault-tolerance")).to_contain_text("has stopped")
    expect(page.get_by_test_id("total")).to_have_text("1")


def test_damaged_data_is_reported_and_can_be_cleared(site: Site, open_page: OpenPage) -> None:
    site.settings(target_size=1)
    page = open_page("#overview", allow_errors=True)
    start(page, "browser")
    wait_for(page, "running")
    page.get_by_test_id("add-1").click()
    expect(page.get_by_test_id("total")).to_have_text("1")
    fragment = "#" + page.url.partition("#")[2]
    page.goto(f"{site.origins[0]}/licences.txt")
    page.evaluate(FLIP_A_CHARACTER)
    damaged = {name: value for name, value in stored(page).items() if "/owner" not in name}
    page.goto(site.url(fragment))
    wait_for(page, "error")
    expect(page.get_by_test_id("error-text")).to_contain_text("is damaged.")
    assert damaged.items() <= stored(page).items(), "the data is not changed"
    page.get_by_role("link", name="Your documents").click()
    page.get_by_test_id("clear-storage").click()
    page.get_by_test_id("confirm").click()
    expect(page.get_by_test_id("clear-storage")).to_be_hidden()
    assert stored(page) == {}


def test_no_cluster_is_started_with_a_full_storage(open_page: OpenPage, site: Site) -> None:
    page = open_page("#overview", allow_errors=True)
    wait_for(page, "overview")
    page.evaluate(FILL)
    start(page, "browser")
    wait_for(page, "error")
    expect(page.get_by_test_id("error-text")).to_contain_text("full")
    assert page.url == site.url("#overview"), "trying again leads to the overview"
    page.evaluate(REMOVE_FILLERS)
    page.get_by_test_id("try-again").click()
    start(page, "browser")
    wait_for(page, "running")
