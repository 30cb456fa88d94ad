"""A member stops when `localStorage` is full, and continues when there is room again."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.cluster.window import Window

if TYPE_CHECKING:
    from tests.browser.cluster.conftest import Cluster

pytestmark = pytest.mark.nightly

FILL = """() => {
    let size = 5 * 1024 * 1024;
    let text = "";
    while (size >= 1) {
        const longer = text + "x".repeat(size);
        try { localStorage.setItem("someone-else", longer); text = longer; }
        catch (error) { size = Math.floor(size / 2); }
    }
}"""
NOTHING_WAITS = "() => !Object.keys({...localStorage, ...sessionStorage}).join().includes('queue')"


def test_the_cluster_continues_without_a_leader_whose_storage_is_full(
    quick_cluster: Cluster,
) -> None:
    cluster = quick_cluster
    full, *others = cluster.by_role()
    full.add("before")
    full.add("also before")
    full.page.evaluate(FILL)
    others[0].type("the last straw")
    expect(full.by_id("problem")).to_contain_text("storage")
    cluster.wait_for_leader(others)
    others[0].expect_titles("before", "also before", "the last straw")
    others[1].add("without it")
    for window in others:
        window.expect_titles("before", "also before", "the last straw", "without it")
    expect(full.items.first).to_have_text("before")

    full.reload()
    full.wait_for("running")
    expect(full.by_id("problem")).to_contain_text("storage")
    expect(full.items.first).to_have_text("before")  # its last committed entry

    full.page.evaluate("() => localStorage.removeItem('someone-else')")
    full.reload()
    full.wait_for("running")
    full.expect_titles("before", "also before", "the last straw", "without it")
    full.add("with it again")
    for window in cluster.windows:
        window.expect_titles(
            "before", "also before", "the last straw", "without it", "with it again"
        )
    full.errors.clear()  # an error is logged for each refused write


@pytest.mark.parametrize(
    "app, field", [("todo", ".new-todo"), ("booking", "form input"), ("chat", "form input")]
)
def test_what_is_typed_while_the_storage_is_full_is_kept_and_saved_later(
    windows: list[Window], app: str, field: str
) -> None:
    window = windows[0]
    window.app = app
    window.start_cluster("browser")
    root = window.by_id("app-root")
    rows = root.locator("li:not(footer li)")

    def enter(text: str) -> None:
        root.locator(field).fill(text)
        root.locator(field).press("Enter")

    def reload_and_expect(*texts: str) -> None:
        window.reload()
        window.wait_for("running")
        expect(rows).to_contain_text(list(texts))
        expect(rows).to_have_count(len(texts))

    enter("tea")
    window.page.wait_for_function(NOTHING_WAITS)
    window.choose("overview")  # a clean stop stores that "tea" is committed
    window.by_id("continue").click()
    expect(rows).to_contain_text(["tea"])
    window.page.evaluate(FILL)
    enter("milk")
    expect(window.by_id("problem")).to_contain_text("full")
    enter("bread")
    expect(rows).to_contain_text(["tea", "milk", "bread"])
    reload_and_expect("tea", "milk", "bread")
    expect(window.by_id("message")).not_to_contain_text("cannot remember")
    expect(window.by_id("message")).to_contain_text("Only this tab has them")

    window.page.evaluate("() => localStorage.removeItem('someone-else')")
    reload_and_expect("tea", "milk", "bread")
    expect(window.by_id("problem")).to_be_hidden()
    window.page.wait_for_function(NOTHING_WAITS)
    expect(rows).to_have_count(3)
    window.errors.clear()  # an error is logged for each refused write
