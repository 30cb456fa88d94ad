"""A site whose introducer admits only its visitors gives each page a token."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import jwt
import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.shell.conftest import OpenPage, wait_for
from tests.browser.site import Site
from tools.harness.introducer import IntroducerProcess

pytestmark = pytest.mark.nightly

SECRET = "north" * 7


@pytest.fixture
def guard(tmp_path: Path) -> Iterator[IntroducerProcess]:
    """Such an introducer."""
    secret = tmp_path / "secret"
    secret.write_text(SECRET)
    introducer = IntroducerProcess()
    introducer.start("--token-secret-file", str(secret))
    yield introducer
    introducer.kill()


@pytest.fixture
def guarded(site: Site, guard: IntroducerProcess) -> Site:
    """The site with such an introducer. Its tokens have expired."""
    add_token(site, seconds=-300)
    site.settings(introducer=guard.page_url, token_url="/introducer-token", target_size=1)
    return site


def add_token(site: Site, seconds: float) -> None:
    token = jwt.encode({"exp": time.time() + seconds}, jwt.Key.load(SECRET, "HS256"))
    site.add("/introducer-token", token)


def test_a_page_connects_with_a_token_of_the_site(guarded: Site, open_page: OpenPage) -> None:
    page = open_page()
    wait_for(page, "running")
    page.get_by_test_id("invite").click()
    error = page.get_by_test_id("invite-error")
    expect(error).to_contain_text("refuses this device: This device's token has expired")
    add_token(guarded, seconds=300)
    page.reload()
    wait_for(page, "running")
    expect(page.get_by_test_id("introducer-state")).to_have_text("connected")


def test_the_details_say_what_each_introducer_does(
    guarded: Site, guard: IntroducerProcess, introducer: IntroducerProcess, open_page: OpenPage
) -> None:
    guarded.settings(introducer=[guard.page_url, introducer.page_url], target_size=1)
    page = open_page()
    wait_for(page, "running")
    page.get_by_test_id("panel-toggle").click()
    expect(page.get_by_test_id("introducer-state")).to_have_text("connected (one is enough)")
    expect(page.get_by_test_id("introducer-1")).to_contain_text("has no token for this site")
    expect(page.get_by_test_id("introducer-2")).to_contain_text(": connected")
    introducer.kill()
    expect(page.get_by_test_id("introducer-2")).to_contain_text(": cannot be reached")


def test_the_check_page_uses_one_too(guarded: Site, context: BrowserContext) -> None:
    page = context.new_page()
    page.goto(guarded.url(app="check"))
    expect(page.get_by_test_id("answer")).to_contain_text("device's token has expired")
    expect(page.get_by_test_id("report")).to_contain_text("`token_url` in site.json")
    add_token(guarded, seconds=300)
    page.reload()
    expect(page.get_by_test_id("answer")).to_contain_text("This device can connect to others")
    expect(page.get_by_test_id("report")).not_to_contain_text("token=")
