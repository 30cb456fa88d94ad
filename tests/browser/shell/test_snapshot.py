"""Pages start from a snapshot of Python's memory, and with only the modules that they import."""

from __future__ import annotations

import gzip
import json
from collections.abc import Iterator

import pytest
from playwright.sync_api import BrowserContext, ConsoleMessage, Page, Route

from tests.browser.page_scripts import from_snapshot
from tests.browser.shell.conftest import OpenPage, wait_for
from tests.browser.site import Site

pytestmark = pytest.mark.nightly

ZIPS = "**/packages/*/*.zip"
PAGE = """<!doctype html><title>python</title><script type="module">
import { startPython } from "/python.mjs";
window.python = await startPython("/nothing.py");
</script>"""
RANDOM_VALUES = """
import json, os, random, secrets, uuid
from wraft.transport.common import new_node_id
from wraft.transport.common import Durability, new_key

json.dumps([
    random.random(), random.getrandbits(64), random.Random().random(), os.urandom(8).hex(),
    secrets.token_hex(8), str(uuid.uuid4()), new_key(Durability.DISK), new_node_id(),
])
"""
NOT_PRELOADED = r"""
import dis, json, sys
ahead = set(sys.modules)
import wraft.web._shell.hosts.app_host

def imports(name):
    code = sys.modules[name].__loader__.get_code(name)
    return {op.argval for op in dis.get_instructions(code) if op.opname == "IMPORT_NAME"}

late = {name: imports(name) for name in sys.modules if name[:6] == "wraft." and name not in ahead}
found = {"js", "pyodide.code", "pyodide.ffi", "pyodide.ffi.wrappers", "pyodide.webloop"}
while found:  # modules that import JavaScript, and those that import them
    found = {name for name in late if late[name] & found}
    late = {name: late[name] for name in late if name not in found}
json.dumps(sorted(late))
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


@pytest.mark.both
def test_a_site_for_a_fast_network_brings_its_snapshot(open_page: OpenPage, site: Site) -> None:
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
    assert [value for value, other in zip(first, second, strict=True) if value == other] == []


def test_all_modules_that_need_no_javascript_are_in_the_snapshot(python_page: Page) -> None:
    assert json.loads(run(python_page, NOT_PRELOADED)) == [], (
        "missing in wraft.web._shell.preloaded"
    )


@pytest.mark.both
def test_a_module_that_was_left_out_is_downloaded(python_page: Page) -> None:
    assert run(python_page, "import tomllib; tomllib.loads('a = 1')['a']") == "1"
    assert run(python_page, "b'\\x80'.decode('cp1252')") == "€"
    assert run(python_page, "import idna; idna.encode('ö').decode()") == "xn--nda"


def test_without_a_network_tracebacks_work_and_an_import_says_how_to_include_its_module(
    python_page: Page,
) -> None:
    python_page.route(ZIPS, lambda route: route.abort())
    code = """
import traceback
try:
    {}
except (ImportError, LookupError):
    text = traceback.format_exc()
text
"""
    euro = "b'\\x80'.decode('cp1252')"
    assert "write `import tomllib` anywhere" in run(python_page, code.format("import tomllib"))
    assert "write `import encodings.cp1252` anywhere" in run(python_page, code.format(euro))
    python_page.unroute(ZIPS)
    assert run(python_page, "import tomllib; tomllib.__name__") == "tomllib"
    assert run(python_page, euro) == "€"


@pytest.mark.parametrize(
    "content", [b"garbage", gzip.compress(b"garbage " * 100)], ids=["plain", "gzip"]
)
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
