"""The browser of one member is killed. What the member loses depends on the durability mode."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import TIMEOUT
from tests.browser.cluster.conftest import Cluster
from tests.browser.cluster.window import Window
from tests.browser.killable import KillableBrowser
from tests.waiting import wait_until

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from playwright.sync_api import BrowserContext, BrowserType

    from tests.browser.site import Site
    from tools.harness.introducer import IntroducerProcess

REDO_LOG = """async () => {
    const result = (request) =>
        new Promise((done) => (request.onsuccess = () => done(request.result)));
    const database = await result(indexedDB.open("raft-web-redo"));
    const values = await result(database.transaction("journal").objectStore("journal").getAll());
    database.close();
    return values.slice(1).map((value) => new TextDecoder().decode(value)).join();
}"""


@pytest.fixture
def browser(
    browser_type: BrowserType, browser_type_launch_args: dict[str, Any], tmp_path: Path
) -> Iterator[KillableBrowser]:
    """A browser for the first window."""
    browser = KillableBrowser(
        lambda: browser_type.launch_persistent_context(tmp_path, **browser_type_launch_args)
    )
    browser.launch()
    yield browser
    browser.kill()


@pytest.fixture
def windows(
    browser: KillableBrowser, context: BrowserContext, introduced: Site
) -> Iterator[list[Window]]:
    """Three windows, not opened yet. The first one is in the browser that can be killed."""
    contexts = [browser.context, context, context]
    windows = [Window(*pair) for pair in zip(contexts, introduced.origins, strict=False)]
    yield windows
    assert [error for window in windows for error in window.errors] == []


def write_and_kill(cluster: Cluster, browser: KillableBrowser) -> list[str]:
    """Kill the browser of the first window while it writes; return the acknowledged titles."""
    window = cluster.windows[0]
    for number in range(12):
        window.type(f"item {number}")
    expect(window.items.filter(has_text="item 9")).to_have_count(1)
    acknowledged = window.acknowledged
    browser.kill()
    return acknowledged


def reopen_alone(cluster: Cluster, browser: KillableBrowser) -> Window:
    """Open the first window again, without an introducer to connect it to the others."""
    window = cluster.windows[0]
    cluster.introducer.kill()
    window.reopen(browser.launch(), cluster.fragment)
    # If it has lost all data, it waits for other members.
    window.page.wait_for_selector("html:is([data-raft=running], [data-raft=opening])")
    return window


def reconnect(cluster: Cluster, acknowledged: list[str]) -> None:
    """Connect the first window again. All members have all acknowledged writes."""
    cluster.introducer.start()
    for window in cluster.windows:
        window.expect_fault_tolerance()
    cluster.windows[0].add("back again")
    for window in cluster.windows:
        expect(window.items.filter(has_text="back again")).to_have_count(1)
    lists = [window.titles for window in cluster.windows]
    assert lists[0] == lists[1] == lists[2]
    assert set(acknowledged) <= set(lists[0])
    assert len(set(lists[0])) == len(lists[0])


def same_log(windows: list[Window]) -> str:
    """Wait until all logs have the same length; return it."""
    for _ in range(TIMEOUT // 100):
        ends = {window.fact("last-log-index") for window in windows}
        if len(ends) == 1:
            return ends.pop()
        windows[0].page.wait_for_timeout(100)
    pytest.fail("the logs have different lengths")


@pytest.mark.nightly
def test_in_mode_browser_a_killed_member_catches_up_with_the_others(
    windows: list[Window], browser: KillableBrowser, introducer: IntroducerProcess
) -> None:
    cluster = Cluster(windows, introducer)
    cluster.form("browser")
    # Closing the browser writes local storage to disk. Otherwise an early kill can lose the whole
    # journal, and the page would have no status bar.
    windows[0].close()
    browser.close()
    windows[0].reopen(browser.launch(), cluster.fragment)
    windows[0].wait_for("running")
    windows[0].expect_fault_tolerance()
    acknowledged = write_and_kill(cluster, browser)
    window = reopen_alone(cluster, browser)
    expect(window.by_id("fault-tolerance")).to_contain_text("may have lost its latest data")
    reconnect(cluster, acknowledged)

    windows[0].add("before it is closed")
    last = same_log(windows)
    windows[0].close()  # `browser.close` ends pages without notice
    browser.close()
    window = reopen_alone(cluster, browser)
    expect(window.by_id("fault-tolerance")).to_contain_text("1 of 3 members here")
    # Compare the log: the list has only entries that the member knows to be committed.
    assert window.fact("last-log-index") == last


def test_in_mode_disk_a_killed_member_loses_no_acknowledged_write(
    windows: list[Window], browser: KillableBrowser, introducer: IntroducerProcess
) -> None:
    cluster = Cluster(windows, introducer)
    cluster.form("disk")
    acknowledged = write_and_kill(cluster, browser)
    window = reopen_alone(cluster, browser)
    expect(window.by_id("fault-tolerance")).to_contain_text("1 of 3 members here")
    # Compare the log: the list has only entries that the member knows to be committed.
    assert int(window.fact("last-log-index")) >= len(acknowledged)
    reconnect(cluster, acknowledged)


def test_pending_changes_and_their_link_survive_a_killed_browser(
    windows: list[Window], browser: KillableBrowser, introducer: IntroducerProcess
) -> None:
    window, *others = windows
    cluster = Cluster(windows, introducer)
    cluster.form("disk")
    for other in others:
        other.close()
    titles = ["Milk", "Bread", "Tea", "Jam"]
    for title in titles:
        window.type(title)
    expect(window.pending).to_have_count(len(titles))
    wait_until(lambda: titles[-1] in window.page.evaluate(REDO_LOG), lambda: "the redo log")
    browser.kill()
    window.reopen(browser.launch(), "")
    expect(window.pending).to_have_count(len(titles))
    assert window.fragment == cluster.fragment
    for other in others:
        other.open(cluster.fragment)
    for window in windows:
        window.expect_titles(*titles)
