"""A cloned browser profile, for example on another machine: only one clone of the member runs."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, BrowserType, Page, expect

from tests.browser.browsers import TIMEOUT
from tests.browser.shell.conftest import wait_for
from tests.browser.site import Site
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess

pytestmark = pytest.mark.nightly

LOCKS = ("Singleton*", "lock", ".parentlock")
"""The lock files of Chromium and Firefox in the folder of a profile."""

OpenProfile = Callable[[Path], BrowserContext]


@pytest.fixture
def open_profile(
    browser_type: BrowserType, browser_type_launch_args: dict[str, Any]
) -> Iterator[OpenProfile]:
    """Starts a browser with the profile in a folder."""
    with ExitStack() as stack:

        def open_one(folder: Path) -> BrowserContext:
            context = browser_type.launch_persistent_context(folder, **browser_type_launch_args)
            stack.callback(context.close)
            context.set_default_timeout(TIMEOUT)
            return context

        yield open_one


def test_one_clone_stops_and_the_user_can_force_a_new_cluster_from_the_other(
    open_profile: OpenProfile, site: Site, introducer: IntroducerProcess, tmp_path: Path
) -> None:
    site.settings(introducer=introducer.page_url, target_size=1)
    original, clone = tmp_path / "original", tmp_path / "clone"
    browser = open_profile(original)
    page = browser.new_page()
    page.goto(site.url(), wait_until="commit")
    wait_for(page, "running")
    address = page.url
    browser.close()
    shutil.copytree(original, clone, ignore=shutil.ignore_patterns(*LOCKS))

    # Both start the same incarnation, so a random nonce decides which one continues.
    pages = [open_profile(folder).new_page() for folder in (original, clone)]
    for page in pages:
        page.goto(address, wait_until="commit")
    for page in pages:
        wait_for(page, "running")
    # The introducer's word stops neither. A third device links to both, and tells the older one.
    for page in pages:
        expect(page.get_by_test_id("message")).to_contain_text("has seen this device twice")
        expect(page.get_by_test_id("problem")).to_be_hidden()
    open_profile(tmp_path / "third").new_page().goto(address, wait_until="commit")
    stopped, running = _sorted(pages)
    expect(stopped.get_by_test_id("problem")).to_contain_text("was started later in another place")
    expect(stopped.get_by_test_id("message")).to_contain_text("This device has stopped")
    expect(running.get_by_test_id("message")).to_contain_text("nly one copy")
    expect(running.get_by_test_id("problem")).to_be_hidden()

    stopped.reload(wait_until="commit")
    wait_for(stopped, "error")
    expect(stopped.get_by_test_id("error-text")).to_contain_text("an old copy of a device")
    expect(stopped.get_by_test_id("error-hint")).to_contain_text("Delete this copy")

    # The other clone may have added members meanwhile, so this one must not lead by itself.
    expect(running.get_by_test_id("role")).to_have_text("follower")
    expect(running.get_by_test_id("fault-tolerance")).to_contain_text("a person must choose")
    running.get_by_test_id("new-cluster-options").click()
    running.get_by_test_id("force-new-cluster").click()
    running.get_by_test_id("confirm").click()
    expect(running.get_by_test_id("role")).to_have_text("leader")
    expect(running.get_by_test_id("problem")).to_be_hidden()


def _sorted(pages: list[Page]) -> list[Page]:
    """The stopped one first."""
    stopped = wait_until(
        lambda: [page for page in pages if page.get_by_test_id("problem").is_visible()],
        "a clone to stop",
    )
    return sorted(pages, key=lambda page: page is not stopped[0])
