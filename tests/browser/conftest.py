"""One browser and one site for all browser tests.

Each test runs in Chromium. If it is marked `both`, it runs in Firefox as well, nightly.
`--browser firefox` runs all tests in Firefox; the option can be given twice.

The browser has a profile on disk, as users have, so that only the first page downloads and compiles
Python. Before each test its storage is cleared.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, NoReturn

import pytest
from playwright.sync_api import BrowserContext, BrowserType, expect

from tests.browser.browsers import TIMEOUT, browser_options, clear_storage
from tests.browser.cluster.keepers import Keeper, MakeWorld, World
from tests.browser.cluster.window import Window
from tests.browser.site import Site, build_all, serve
from tools.harness.display import XVFB, x_display
from tools.harness.introducer import IntroducerProcess
from tools.harness.repository import ROOT

expect.set_options(timeout=TIMEOUT)


@pytest.hookimpl(wrapper=True)
def pytest_generate_tests(metafunc: pytest.Metafunc) -> Iterator[None]:
    """Choose the browsers of a test, unless the command line has chosen them."""
    option = metafunc.config.option
    chosen = option.browser
    if not chosen:
        in_both = metafunc.definition.get_closest_marker("both")
        option.browser = ["chromium", "firefox"] if in_both else ["chromium"]
    try:
        yield
    finally:
        option.browser = chosen


@pytest.fixture(scope="session")
def browser_type_launch_args(
    browser_type_launch_args: dict[str, Any], browser_name: str, browser_type: BrowserType
) -> dict[str, Any]:
    if not (ROOT / "node_modules").is_dir():
        pytest.skip("the npm packages of the pages are not installed: run `make npm`")
    options = browser_options(browser_name)
    if "executable_path" not in options and not Path(browser_type.executable_path).exists():
        pytest.skip("Chromium is not installed: run `make chromium`")
    return {**browser_type_launch_args, **options}


@pytest.fixture(scope="session")
def profile(
    browser_type: BrowserType, browser_type_launch_args: dict[str, Any]
) -> Iterator[BrowserContext]:
    """The browser of all tests. Its first page stays open and empty.

    It runs no service workers: a test could not change what they answer.
    """
    context = browser_type.launch_persistent_context(
        "", service_workers="block", **browser_type_launch_args
    )
    context.set_default_timeout(TIMEOUT)
    # mypy does not allow replacing a method, but that is the purpose here.
    context.add_init_script = _refuse_script  # type: ignore[method-assign]
    yield context
    context.close()


@pytest.fixture
def browser_with_workers(
    browser_type: BrowserType, browser_type_launch_args: dict[str, Any]
) -> Iterator[BrowserContext]:
    """A new browser that runs service workers. `profile` does not."""
    with browser_type.launch_persistent_context("", **browser_type_launch_args) as context:
        context.set_default_timeout(TIMEOUT)
        yield context


def _refuse_script(*_: object, **__: object) -> NoReturn:
    raise RuntimeError("the script would run in the pages of all later tests: add it to a page")


@pytest.fixture(scope="session")
def display() -> Iterator[str]:
    """The name of an X display. Without Xvfb the test is skipped."""
    if XVFB is None:
        pytest.skip("Xvfb is not installed: run `make browser`")
    with x_display() as name:
        yield name


@pytest.fixture(scope="session")
def served() -> Iterator[Site]:
    """The site, served until the end of the run."""
    with serve(build_all()) as site:
        yield site


@pytest.fixture(scope="session")
def kit(served: Site, tmp_path_factory: pytest.TempPathFactory) -> None:
    """Serve wraft.testing, which no site has, as /kit.zip."""
    name = str(tmp_path_factory.mktemp("kit") / "kit")
    archive = shutil.make_archive(name, "zip", ROOT / "packages/raft-testing/src")
    served.add("/kit.zip", Path(archive).read_bytes())


@pytest.fixture
def site(served: Site) -> Site:
    """The site with its default settings."""
    served.settings()
    return served


@pytest.fixture
def introducer() -> Iterator[IntroducerProcess]:
    """A new introducer, which the test may kill."""
    process = IntroducerProcess()
    try:
        process.start()
        yield process
    finally:
        process.kill()


@pytest.fixture
def introduced(site: Site, introducer: IntroducerProcess) -> Site:
    """The site, with this introducer in its settings."""
    site.settings(introducer=introducer.page_url)
    return site


@pytest.fixture
def windows(context: BrowserContext, introduced: Site) -> Iterator[list[Window]]:
    """Three windows of the todo app, not opened yet. An error in one of them fails the test."""
    windows = [Window(context, origin) for origin in introduced.origins[:3]]
    yield windows
    assert [error for window in windows for error in window.errors] == []


@pytest.fixture
def context(profile: BrowserContext, browser_name: str, site: Site) -> Iterator[BrowserContext]:
    """The browser with empty storage. Pages that the test opens are closed after it.

    Do not change the context in a way that cannot be undone: do that with a page.
    """
    with _clean(profile, browser_name, site):
        yield profile
    profile.unroute_all(behavior="ignoreErrors")
    if browser_name == "chromium":  # Playwright cannot change permissions of a stock Firefox
        profile.clear_permissions()


@contextmanager
def new_windows(
    profile: BrowserContext, browser: str, site: Site
) -> Iterator[tuple[IntroducerProcess, list[Window]]]:
    """Provide an introducer and three windows that several tests share.

    A single test uses the fixtures `introducer` and `windows` instead.
    """
    introducer = IntroducerProcess()
    try:
        with _clean(profile, browser, site):
            introducer.start()
            site.settings(introducer=introducer.page_url)
            yield introducer, [Window(profile, origin) for origin in site.origins[:3]]
    finally:
        introducer.kill()


@contextmanager
def _clean(profile: BrowserContext, browser: str, site: Site) -> Iterator[None]:
    """Clear the storage before the block, and close all new pages after it."""
    before = profile.pages
    clear_storage(before[0], browser, site.origins)
    try:
        yield
    finally:
        for page in profile.pages:
            if page not in before:
                page.close()


@pytest.fixture
def make_world(context: BrowserContext, site: Site, tmp_path: Path) -> Iterator[MakeWorld]:
    with ExitStack() as stack:

        def make(
            count: int = 1, app: str = "todo", *, default_kind: bool = False, **settings: object
        ) -> World:
            """Open windows. With `default_kind`, the app chooses whether a new list is kept."""
            keepers = [Keeper(tmp_path / str(number)) for number in range(count)]
            for keeper in keepers:
                stack.callback(keeper.process.kill)
                keeper.start()
            site.settings(
                **{
                    "introducer": [keeper.process.page_url for keeper in keepers],
                    "keepers": [keeper.process.page_keeper_url for keeper in keepers],
                    **({} if default_kind else {"kind": "kept"}),
                    **settings,
                }
            )
            world = World(context, site, keepers, app)
            stack.callback(check_errors, world.phones)
            return world

        yield make


def check_errors(phones: list[Window]) -> None:
    assert [error for phone in phones for error in phone.errors] == []
