"""A cloned browser profile, for example on another machine: both copies stop and join again."""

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


def test_both_copies_join_again_as_new_members(
    open_profile: OpenProfile, site: Site, introducer: IntroducerProcess, tmp_path: Path
) -> None:
    site.settings(introducer=introducer.page_url, target_size=1)
    leader = open_profile(tmp_path / "leader").new_page()
    leader.goto(site.url(), wait_until="commit")
    wait_for(leader, "running")
    original, clone = tmp_path / "original", tmp_path / "clone"
    browser = open_profile(original)
    page = browser.new_page()
    page.goto(leader.url, wait_until="commit")
    wait_for(page, "running")
    before = member_of(page)
    browser.close()
    shutil.copytree(original, clone, ignore=shutil.ignore_patterns(*LOCKS))

    pages = []
    for folder in (original, clone):
        pages.append(page := open_profile(folder).new_page())
        page.goto(leader.url, wait_until="commit")
        wait_for(page, "running")
    wait_until(lambda: before not in map(member_of, pages), "both copies to get new ids")
    for page in pages:
        wait_for(page, "running")
        expect(page.get_by_test_id("role")).to_have_text("learner")
        expect(page.get_by_test_id("problem")).to_be_hidden()


def member_of(page: Page) -> str:
    return page.get_by_test_id("node-id").text_content() or ""
