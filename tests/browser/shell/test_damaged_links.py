"""A link that a messenger has damaged is repaired or explained."""

from __future__ import annotations

import pytest
from playwright.sync_api import Page, expect

from tests.browser.cluster.window import choose
from tests.browser.shell.conftest import wait_for

pytestmark = pytest.mark.nightly


def open_anew(page: Page, link: str) -> None:
    page.goto("about:blank")
    page.goto(link, wait_until="commit")


def test_a_damaged_link_is_repaired_or_explained(running: Page) -> None:
    page = running
    page.get_by_test_id("add-1").click()
    expect(page.get_by_test_id("total")).to_have_text("1")
    page.get_by_test_id("invite").click()
    link = page.get_by_test_id("invite-link").input_value()
    page.get_by_test_id("close-invite").click()
    assert link == page.url
    start, _, end = link.partition("#")
    choose(page, "overview")
    page.get_by_test_id("start").click()  # the plain address opens this one now
    expect(page.get_by_test_id("total")).to_have_text("0")
    page.go_back()
    wait_for(page, "overview")

    for cut in (start, f"{start}%23{end[:30]}"):
        open_anew(page, cut)
        wait_for(page, "overview")
        expect(page.get_by_test_id("message")).to_contain_text("its end was cut off")
        expect(page.get_by_test_id("continue")).to_have_count(2)

    requests: list[str] = []
    page.on("request", lambda request: requests.append(f"{request.url} {request.headers}"))
    for damaged in (f"{start}%23{end}", f"{start}%2523{end}", f"{link})."):
        requests.clear()
        open_anew(page, damaged)
        wait_for(page, "running")
        expect(page.get_by_test_id("total")).to_have_text("1")
        expect(page.get_by_test_id("route")).to_have_text("/")
        assert page.url == link
        if "%" in damaged:
            with_key = [request for request in requests if end[:32] in request]
            assert [line.partition(" ")[0] for line in with_key] == [damaged], "no referrer has it"
