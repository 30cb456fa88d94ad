"""Opens pages in a browser, and measures how long it takes until they can be used."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from msgspec import Struct
from playwright.sync_api import Browser, BrowserContext, BrowserType, CDPSession, Page

from tools.harness.browsers import launch_options
from tools.harness.repository import ROOT
from tools.harness.site import member_hosts, serve_folder

TIMEOUT = 240_000  # milliseconds
CACHE_TIME = 3_000  # milliseconds until a browser has cached the machine code of a page

BARE = """<!doctype html><html><head><meta charset="utf-8"><title>bare</title></head><body>
<script type="module">
import { loadPyodide } from "/pyodide/VERSION/pyodide.mjs";
const lockFileURL = location.origin + "/bare-lock.json";
const stdLibURL = location.origin + "/python_stdlib.zip";
const python = await loadPyodide({ lockFileURL, stdLibURL, packages: [] });
if (python.runPython("1 + 1") === 2) document.documentElement.dataset.raft = "ready";
</script></body></html>
"""
"""A page with Pyodide and nothing else, as the reference."""

BARE_LOCK = (
    '{"info": {"arch": "wasm32", "platform": "pyemscripten_2026_0", "version": "VERSION", '
    '"python": "3.14.2", "abi_version": "2026_0"}, "packages": {}}'
)

WATCH = """
new MutationObserver(() => {
  const state = document.documentElement?.dataset.raft;
  if (state && state !== "loading" && !window.reached) window.reached = [state, performance.now()];
}).observe(document, { attributes: true, childList: true, subtree: true });
new PerformanceObserver((list) => {
  for (const { element, startTime } of list.getEntries())
    if (element?.closest("#app-root")) window.painted ??= startTime;
}).observe({ type: "largest-contentful-paint", buffered: true });
"""

KEPT = "document.documentElement.dataset.version && navigator.serviceWorker.ready.then(() => 0)"
"""Resolves when the browser has the site; a page without the shell does not keep it."""

HAS_SNAPSHOT = """!document.documentElement.dataset.version ||
  performance.getEntriesByType("mark").some(({ name }) => name.startsWith("raft-snapshot"))"""

TAKE = """() => [window.reached[0], window.reached[1], {
    ...Object.fromEntries(performance.getEntriesByType("mark").map(e => [e.name, e.startTime])),
    ...(window.painted && { "app-painted": window.painted }) },
  performance.getEntriesByType("resource").length + 1]"""


class Visit(Struct, frozen=True):
    """One visit of a page."""

    wall: float
    """Seconds until the page can be used."""
    processor: float
    """Processor seconds of the browser's pages."""
    bytes: int
    """Bytes loaded."""
    files: int
    marks: dict[str, float]
    """The page's own `performance` marks, in seconds. `app-painted`: the app, or its last view."""
    main_thread: float = 0
    """Processor seconds of the page's main thread."""


@dataclass(frozen=True)
class Served:
    """A served site, and the emulated rate of the network; None: no limit."""

    origin: str
    megabits: float | None
    slowdown: float = 1
    """How many times slower the emulated processor is."""


@contextmanager
def serve(folder: Path, megabits: float | None, slowdown: float = 1) -> Iterator[Served]:
    """Serve a built site and the page with bare Pyodide during the block."""
    (pyodide,) = (folder / "pyodide").iterdir()
    bare = BARE.replace("VERSION", pyodide.name)
    files = {
        "/bare.html": bare.encode(),
        "/python_stdlib.zip": (ROOT / "node_modules/pyodide/python_stdlib.zip").read_bytes(),
        "/bare-lock.json": BARE_LOCK.replace("VERSION", pyodide.name).encode(),
        # A cluster of one starts without an introducer.
        "/site.json": b'{"introducer": "/v1", "hosts": [], "target_size": 1}',
    }
    with serve_folder(folder, files) as port:
        yield Served(f"http://{member_hosts(port)[0]}", megabits, slowdown)


@contextmanager
def browser(chromium: BrowserType, profile: Path) -> Iterator[BrowserContext]:
    """Run Chromium with a profile during the block."""
    context = chromium.launch_persistent_context(str(profile), **launch_options("chromium"))
    context.set_default_timeout(TIMEOUT)
    try:
        yield context
    finally:
        context.close()


def visit(context: BrowserContext, served: Served, path: str, state: str) -> tuple[Visit, Page]:
    """Open a page and wait until it is in `state`.

    :raises RuntimeError: it is in another state
    """
    page = context.new_page()
    page.add_init_script(WATCH)
    network = context.new_cdp_session(page)
    amounts: list[float] = []
    network.on("Network.loadingFinished", lambda event: amounts.append(event["encodedDataLength"]))
    network.send("Network.enable")
    if served.megabits is not None:
        rate = served.megabits * 1e6 / 8
        conditions = {"offline": False, "latency": 20}
        network.send(
            "Network.emulateNetworkConditions",
            {**conditions, "downloadThroughput": rate, "uploadThroughput": rate},
        )
    network.send("Emulation.setCPUThrottlingRate", {"rate": served.slowdown})
    network.send("Performance.enable")
    before = _processor(context)
    page.goto(served.origin + path, wait_until="commit")
    page.wait_for_function("window.reached")
    main_thread = main_thread_time(network)
    processor = _processor(context) - before
    page.wait_for_function("window.reached[0] !== 'running' || window.painted")
    reached, milliseconds, marks, files = page.evaluate(TAKE)
    if reached != state:
        raise RuntimeError(
            f"{path} is in the state {reached!r}, not {state!r}: {page.inner_text('body')}"
        )
    seconds = {name: at / 1000 for name, at in marks.items()}
    loaded = int(sum(amounts))
    return Visit(milliseconds / 1000, processor, loaded, files, seconds, main_thread), page


def start_cluster(context: BrowserContext, served: Served) -> str:
    """Start a cluster of one, and return the path of its page."""
    page = context.new_page()
    page.goto(f"{served.origin}/todo/")
    page.wait_for_selector("html[data-raft=running]", state="attached")
    path = page.url.removeprefix(served.origin)
    wait_for_cache(page)
    page.close()
    return path


def wait_for_cache(page: Page) -> None:
    """Wait until the browser has cached what a second visit needs."""
    page.wait_for_timeout(CACHE_TIME)
    page.evaluate(KEPT)
    page.wait_for_function(HAS_SNAPSHOT)


def delete_profile(profile: Path) -> None:
    """Delete a profile, so that the next visit is a first one."""
    shutil.rmtree(profile, ignore_errors=True)


def browser_of(context: BrowserContext) -> Browser:
    """Return the browser of a context."""
    if context.browser is None:
        raise RuntimeError("this version of Playwright does not give access to the browser")
    return context.browser


def main_thread_time(devtools: CDPSession) -> float:
    """Return the processor seconds of a page's main thread. Send `Performance.enable` before."""
    metrics = devtools.send("Performance.getMetrics")["metrics"]
    return next(float(metric["value"]) for metric in metrics if metric["name"] == "ThreadTime")


def _processor(context: BrowserContext) -> float:
    """Return the processor seconds of all pages so far."""
    session = browser_of(context).new_browser_cdp_session()
    processes = session.send("SystemInfo.getProcessInfo")["processInfo"]
    session.detach()
    return sum(float(process["cpuTime"]) for process in processes if process["type"] == "renderer")
