"""Pages start from a snapshot of Python's memory."""

from __future__ import annotations

import json
import zlib
from collections.abc import Iterator
from contextlib import nullcontext

import pytest
from playwright.sync_api import BrowserContext, ConsoleMessage, Page, Request, Route

from tests.browser.shell.conftest import OpenPage, wait_for
from tests.browser.site import Site

pytestmark = pytest.mark.slow

LIBRARY = "**/python_stdlib.zip"
PAGE = """<!doctype html><title>python</title><script type="module">
import { startPython } from "/python.mjs";
window.python = await startPython("/nothing.py");
</script>"""
RANDOM_VALUES = """
import json, os, random, secrets, uuid
from wraft.transport.common.member_id import new_member_id
from wraft.transport.common.cluster_key import Durability, new_key

json.dumps([
    random.random(), random.getrandbits(64), random.Random().random(), os.urandom(8).hex(),
    secrets.token_hex(8), str(uuid.uuid4()), new_key(Durability.DISK), new_member_id(),
])
"""
NOT_PRELOADED = r"""
import json, re, sys
ahead = set(sys.modules)
import wraft.web.shell.shell

sources = {
    name: sys.modules[name].__loader__.get_source(name)
    for name in sys.modules if name.startswith("wraft.") and name not in ahead
}
found = {"js", "pyodide"}
while found:  # modules that import JavaScript, and those that import them
    need = re.compile(rf"^(from|import) ({'|'.join(map(re.escape, found))})\b", re.MULTILINE)
    found = {name for name in sources if need.search(sources[name])}
    sources = {name: sources[name] for name in sources if name not in found}
json.dumps(sorted(sources))
"""


@pytest.fixture
def python_page(context: BrowserContext, site: Site) -> Iterator[Page]:
    """A page with Python and without the shell."""
    site.add("/python.html", PAGE)
    site.add("/nothing.py", "")
    page = context.new_page()
    page.goto(f"{site.origins[0]}/python.html")
    page.wait_for_function("window.python")
    yield page
    page.close()


def run(page: Page, code: str) -> str:
    return str(page.evaluate("code => python.runPython(code)", code))


def from_snapshot(page: Page) -> bool:
    return bool(page.evaluate("performance.getEntriesByName('raft-snapshot').length"))


@pytest.mark.both
def test_the_first_visit_and_a_reload_use_the_snapshot(open_page: OpenPage, site: Site) -> None:
    site.settings(target_size=1)
    page = open_page()
    wait_for(page, "running")
    assert from_snapshot(page)
    page.reload()
    wait_for(page, "running")
    assert from_snapshot(page)


def test_random_numbers_differ_in_each_page(python_page: Page) -> None:
    first = json.loads(run(python_page, RANDOM_VALUES))
    python_page.reload()
    python_page.wait_for_function("window.python")
    second = json.loads(run(python_page, RANDOM_VALUES))
    assert from_snapshot(python_page)
    assert len(first) == len(second)
    assert [one for one, other in zip(first, second, strict=True) if one == other] == []


def test_all_modules_that_need_no_javascript_are_in_the_snapshot(python_page: Page) -> None:
    assert json.loads(run(python_page, NOT_PRELOADED)) == [], "missing in wraft.web.preloaded"


def test_a_member_runs_without_the_standard_library(
    context: BrowserContext, open_page: OpenPage, site: Site
) -> None:
    site.settings(target_size=1)
    context.route(LIBRARY, lambda route: route.abort())
    page = open_page(allow_errors=True)
    wait_for(page, "running")
    context.unroute(LIBRARY)


def test_an_import_waits_for_the_standard_library(python_page: Page) -> None:
    assert run(python_page, "import csv; csv.__name__") == "csv"
    assert run(python_page, "import tomllib; tomllib.loads('a = 1')['a']") == "1"


def test_an_import_during_the_download_of_the_library_downloads_it_again(
    context: BrowserContext, browser_name: str, site: Site
) -> None:
    """A browser may not answer the second request for a file before the first has ended."""
    held: list[Route] = []

    def hold_the_first(route: Route) -> None:
        if held:
            route.continue_()
        else:
            held.append(route)

    def is_library(request: Request) -> bool:
        return request.url.endswith(LIBRARY.removeprefix("**"))

    site.add("/python.html", PAGE)
    site.add("/nothing.py", "")
    context.route(LIBRARY, hold_the_first)
    page = context.new_page()
    with page.expect_event("request", is_library):
        page.goto(f"{site.origins[0]}/python.html")
    page.wait_for_function("window.python")
    # Firefox does not report an aborted request that the test had held.
    in_firefox = browser_name == "firefox"
    with nullcontext() if in_firefox else page.expect_event("requestfailed", is_library):
        assert run(page, "import csv; csv.__name__") == "csv"
    page.close()
    context.unroute(LIBRARY)


@pytest.mark.parametrize("content", [b"garbage", zlib.compress(b"garbage " * 100)])
def test_python_starts_without_a_damaged_snapshot(
    context: BrowserContext, open_page: OpenPage, site: Site, content: bytes
) -> None:
    def replace(route: Route) -> None:
        route.fulfill(body=content)

    warnings: list[str] = []

    def on_console(message: ConsoleMessage) -> None:
        if message.type == "warning":
            warnings.append(message.text)

    site.settings(target_size=1)
    context.route("**/python.snapshot", replace)
    page = open_page(allow_errors=True)  # Firefox logs that it cannot decompress it
    page.on("console", on_console)
    wait_for(page, "running")
    assert not from_snapshot(page)
    assert [text for text in warnings if "starts without its snapshot" in text]
    context.unroute("**/python.snapshot")
