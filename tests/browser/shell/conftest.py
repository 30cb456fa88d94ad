"""Pages of the counter app."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import BrowserContext, Page, Request, Route

from tests.browser.console import collect_errors
from tests.browser.site import Site
from tests.waiting import wait_until

OpenPage = Callable[..., Page]


@pytest.fixture
def open_page(context: BrowserContext, site: Site) -> Iterator[OpenPage]:
    """Opens pages. The test fails if one logs an error, or sends a request to another host.

    `allow_errors=True` permits errors. `script` runs before the page's own scripts.
    """
    errors: list[str] = []
    foreign: list[str] = []
    own_hosts = {host.partition(":")[0] for host in site.hosts}

    def on_request(request: Request) -> None:
        # Only host names: Firefox reports the handshake with the introducer, at another port.
        if urlsplit(request.url.removeprefix("blob:")).hostname not in own_hosts:
            foreign.append(request.url)

    def open_one(
        fragment: str = "", number: int = 0, *, allow_errors: bool = False, script: str = ""
    ) -> Page:
        page = context.new_page()
        page.add_init_script(script)
        page.on("request", on_request)
        if not allow_errors:
            collect_errors(page, errors)
        page.goto(site.url(fragment, number), wait_until="commit")
        return page

    yield open_one
    assert errors == []
    assert foreign == []


def wait_for(page: Page, screen: str) -> None:
    """Wait until the shell shows this screen."""
    page.wait_for_selector(f"html[data-raft={screen}]", state="attached")


def until(page: Page, condition: Callable[[], object]) -> None:
    """Wait for a condition. `wait_for_function` does not try a promise again that gives false."""
    wait_until(condition, sleep=lambda seconds: page.wait_for_timeout(1000 * seconds))


@contextmanager
def python_held(where: Page | BrowserContext) -> Iterator[None]:
    """Python does not arrive during the block.

    Hold requests only with this. One that is never let go leaves a task in Playwright, and the
    warning about that fails whichever test runs when it is collected.
    """
    held: list[Route] = []

    def hold(route: Route) -> None:
        held.append(route)

    where.route("**/*.wasm", hold)
    try:
        yield
    finally:
        where.unroute("**/*.wasm", hold)
        for route in held:
            route.fallback()  # Unlike `continue_`, this also works if its page is gone.


def fact(page: Page, name: str) -> str:
    """The text of an element, even of a hidden one."""
    return page.get_by_test_id(name).text_content() or ""


def start(page: Page, durability: str = "") -> None:
    """Start a document in the overview, with the default durability unless one is given."""
    if durability:
        page.get_by_test_id("options").click()
        page.get_by_test_id(f"durability-{durability}").check()
    page.get_by_test_id("start").click()


@pytest.fixture
def running(site: Site, open_page: OpenPage) -> Page:
    """A cluster of one member that stores its data on disk."""
    site.settings(target_size=1)
    page = open_page()
    wait_for(page, "running")
    return page


@pytest.fixture
def running_in_browser(site: Site, open_page: OpenPage) -> Page:
    """A cluster of one member with the durability "browser"."""
    site.settings(target_size=1)
    page = open_page("#overview")
    start(page, "browser")
    wait_for(page, "running")
    return page
