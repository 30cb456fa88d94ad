"""The interface for programs, `globalThis.bench`, in a cluster of one window."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, Page
from playwright.sync_api import Error as PlaywrightError

from tests.browser.console import collect_errors
from tests.browser.site import Site


@pytest.fixture
def page(context: BrowserContext, site: Site) -> Iterator[Page]:
    """The page of a member that is the whole cluster."""
    site.settings(target_size=1)
    errors: list[str] = []
    page = context.new_page()
    collect_errors(page, errors)
    page.goto(site.url(app="bench"), wait_until="commit")
    page.wait_for_selector("html[data-raft=running]", state="attached")
    run(page, iterations=1, warm_up=0, seconds=60)  # Its election can outlast a short run.
    yield page
    assert errors == []


def run(page: Page, **plan: Any) -> Any:
    """Run a plan; return its result."""
    return json.loads(page.evaluate("async (plan) => bench.run(plan)", json.dumps(plan)))


@pytest.mark.both
def test_a_result_matches_the_state_and_names_the_browser(page: Page) -> None:
    page.evaluate("bench.pictures(false)")
    result = run(page, outstanding=16, warm_up=0.1, seconds=0.5, reads=0.3)
    written = result["after"]["writes"] - result["before"]["writes"]
    assert written == result["writes"]["acknowledged"] + result["outside_writes"] > 0
    assert result["reads"]["acknowledged"] > 0
    assert (result["ended"], result["errors"], result["unknown"]) == ("time", {}, 0)
    assert result["verdict"]["result"] == "linearizable"
    assert result["environment"]["browser"] == page.evaluate("navigator.userAgent")
    assert result["environment"]["durability"] == "browser"
    assert {"wraft-bench", "wraft-core", "msgspec"} <= result["environment"]["versions"].keys()
    fetched = page.evaluate("performance.getEntriesByType('resource').map((e) => e.name)")
    assert [url for url in fetched if url.endswith(".zip")] == [], "the build left out a module"


def test_a_run_can_be_stopped_and_an_invalid_or_second_one_is_refused(page: Page) -> None:
    with pytest.raises(PlaywrightError, match="outstanding must be 1 to 4,096, not 0"):
        run(page, outstanding=0)
    page.evaluate('void (globalThis.running = bench.run(`{"outstanding": 4096, "seconds": 600}`))')
    page.wait_for_function("JSON.parse(bench.status()).phase === 'measuring'")
    with pytest.raises(PlaywrightError, match="a run is in progress: stop it first"):
        run(page)
    # This returns only if the page draws while 4096 writes are outstanding.
    page.evaluate("""async () => {
        for (let frame = 0; frame < 5; frame++) await new Promise(requestAnimationFrame);
    }""")
    page.evaluate("bench.stop()")
    result = json.loads(page.evaluate("running"))
    assert result["ended"] == "stopped"
    assert result["plan"]["outstanding"] == 4096
    assert result["writes"]["acknowledged"] + result["outside_writes"] > 0
    assert json.loads(page.evaluate("bench.status()"))["running"] is False
