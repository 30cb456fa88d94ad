"""The storages in real browsers: conformance, deleted data, several windows and killed browsers.

There is one test for each browser, because a page with Python starts slowly. `--kill-rounds 50`
kills the browser more often.
"""

from __future__ import annotations

import random
from typing import Any

import pytest
from playwright.sync_api import Page

from tests.browser.site import Site
from tests.browser.storage.conftest import QUOTA, StorageBrowser

SUITES = ("IndexedDbSuite", "LocalSuite")
MIN_TESTS = 20
"""The lowest number of tests in a suite."""

START = """
member = Member(secrets.token_hex(8))
await member.load()
member.append_forever()
while member.acknowledged < 10:
    await asyncio.sleep(0.01)
json.dumps(member.acknowledged)
"""
WAIT_FOR_REFUSAL = """
async def wait_for_refusal():
    async with asyncio.timeout(60):
        while member.refused is None:
            await asyncio.sleep(0.01)
    await member.storage.close()
    return json.dumps([member.lost, member.refused])
await wait_for_refusal()
"""
CLEAR = """
from wraft.storage.indexeddb import clear
await clear(this_browser(), APP, CLUSTER_NAME)
"""
CLUSTERS = """
from wraft.storage.indexeddb._stored_clusters import _databases
databases = await _databases(this_browser(), f"raft/{APP}/")
json.dumps({db.cluster_name: db.member for db in databases if db.purpose == "journal"})
"""
TWO_JOURNALS = """
name = secrets.token_hex(8)
one, other = Member(name), Member(name)
await one.load()
await other.load()
one.append()
other.append()
async with asyncio.timeout(60):
    while one.acknowledged + (other.refused is not None) < 2:
        await asyncio.sleep(0.01)
await one.storage.close()
await other.storage.close()
third = Member(name)
found = await third.load()
await third.storage.close()
json.dumps([found, other.refused])
"""
TWO_SYNCED_STORES = """
from wraft.core import StorageError
from wraft.storage.indexeddb.unstable import SyncedRecordStore, synced_name
name = synced_name(APP, CLUSTER_NAME, secrets.token_hex(8))
one, other = SyncedRecordStore(this_browser(), name), SyncedRecordStore(this_browser(), name)
await one.load()
await other.load()
await one.start_incarnation(1)
errors = []
one.put(b"vote", errors.append)
await one.close()
try:
    await other.start_incarnation(2)
    refused = None
except StorageError as error:
    refused = str(error)
await other.close()
third = SyncedRecordStore(this_browser(), name)
found = await third.load()
await third.close()
json.dumps([errors, refused, found.incarnation, found.record.decode()])
"""
LOAD = """
member = Member("00000000000000aa")
json.dumps(await member.load())
"""
APPEND_FOREVER = """
member.append_forever()
json.dumps(None)
"""
CLOSE = """
await member.storage.close()
json.dumps(None)
"""
PROGRESS = "json.dumps([member.acknowledged, member.refused])"


def run(page: Page, code: str) -> Any:
    """Run Python code in the page. Return its last value, which must be JSON."""
    return page.evaluate("code => evaluatePython(code)", code)


def check_conformance(page: Page) -> None:
    for suite in SUITES:
        results = run(page, f"await run_suite({suite})")
        assert len(results) >= MIN_TESTS
        assert {name: error for name, error in results.items() if error is not None} == {}, suite


def check_clear(page: Page) -> None:
    """A window can remove a cluster while its member runs. The member then stops."""
    assert run(page, START) >= 10
    assert run(page, CLUSTERS) != {}
    lost, refused = run(page, CLEAR + WAIT_FOR_REFUSAL)
    assert "Another window has deleted" in lost
    assert refused.startswith("Storage")
    assert run(page, CLUSTERS) == {}


def check_two_writers(page: Page) -> None:
    """If two windows have loaded the same data, the second one to write fails."""
    found, refused = run(page, TWO_JOURNALS)
    assert found == [1]
    assert refused.startswith("StorageError: Another window has written")
    errors, refused, incarnation, record = run(page, TWO_SYNCED_STORES)
    assert (errors, incarnation, record) == ([None], 1, "vote")
    assert refused.startswith("Another window has written")


def check_cleared_site_data(page: Page, origin: str) -> None:
    """The member stops if the user clears the site's data."""
    assert run(page, START) >= 10
    cleared = {"origin": origin, "storageTypes": "indexeddb"}
    page.context.new_cdp_session(page).send("Storage.clearDataForOrigin", cleared)
    lost, refused = run(page, WAIT_FOR_REFUSAL)
    assert "the site's data was deleted" in lost
    assert refused == lost, "the write that fails first must say it too"


def check_killed_browser(browser: StorageBrowser, page: Page, rounds: int) -> None:
    """Every acknowledged record is there after the browser was killed."""
    for _ in range(rounds):
        found = run(page, LOAD)
        assert found == list(range(1, len(found) + 1)), "a record is missing"
        run(page, APPEND_FOREVER)
        acknowledged, polls = 0, random.randint(2, 20)
        while polls > 0 or acknowledged <= len(found):
            acknowledged, refused = run(page, PROGRESS)
            assert refused is None
            polls -= 1
        browser.kill()
        page = browser.start()
        found = run(page, LOAD)
        assert len(found) >= acknowledged, f"{acknowledged} acknowledged, {len(found)} stored"
        run(page, CLOSE)


@pytest.fixture
def rounds(request: pytest.FixtureRequest) -> int:
    count: int = request.config.getoption("--kill-rounds")
    return count


@pytest.mark.both
def test_storages_keep_acknowledged_data_and_detect_its_loss(
    own_browser: StorageBrowser, browser_name: str, site: Site, rounds: int
) -> None:
    page = own_browser.start()
    if browser_name == "chromium":
        quota = {"origin": site.origins[0], "quotaSize": QUOTA}
        page.context.new_cdp_session(page).send("Storage.overrideQuotaForOrigin", quota)
    check_conformance(page)
    check_clear(page)
    check_two_writers(page)
    if browser_name == "chromium":  # Playwright cannot clear the site's data in Firefox
        check_cleared_site_data(page, site.origins[0])
    check_killed_browser(own_browser, page, rounds)
