"""Tests the view in a browser, against the real State."""

import signal
import subprocess
import sys
from collections.abc import Iterator

import pytest
from playwright.sync_api import Page, expect


@pytest.fixture(scope="session")
def app_url() -> Iterator[str]:
    """Run `wraft web dev` on a free port."""
    command = [sys.executable, "-m", "wraft", "web", "dev", "--no-open", "--port", "0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        assert server.stdout
        try:
            yield next(line for line in server.stdout if "One window alone" in line).split()[-1]
        finally:
            server.send_signal(signal.SIGINT)
            server.communicate()


def test_an_expense_counts_towards_the_total(page: Page, app_url: str) -> None:
    """Each test has a new browser profile, so it starts with an empty State."""
    page.goto(app_url)
    page.get_by_label("What for").fill("Taxi")
    page.get_by_label("Amount").fill("12,5")
    page.get_by_role("button", name="Add").click()
    page.get_by_role("textbox", name="Your name").fill("Ann")
    page.get_by_role("button", name="Save", exact=True).click()
    expect(page.get_by_text("€12.50 in total")).to_be_visible()
