"""Measures how soon a partner sees a new todo item, next to Yjs: `make bench NAME=partner`.

Each list is open in two windows, its creator's and a guest's, and the lists take turns. A delay
lasts from submitting the form until the item is in the other window's DOM. The download is
everything served for a first visit. Memory is the private memory of the guest's process, on Linux.
"""

import argparse
import json
import os
import subprocess
import sys
from collections.abc import AsyncGenerator, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final

from playwright.sync_api import BrowserContext, Page, sync_playwright
from websockets.http11 import Request

from benchmarks import npm
from benchmarks.startup.visits import browser, browser_of, wait_for_cache
from tools.harness.introducer import IntroducerProcess
from tools.harness.options import whole_number
from tools.harness.ports import free_ports
from tools.harness.processes import kill_tree
from tools.harness.repository import ROOT
from tools.harness.site import HOST, build_site, serve_in_thread
from wraft.transport.common import Kind
from wraft.web._shell.page.settings import site_json
from wraft.web._tools.builder.serve import Site

YJS: Final = ROOT / "build/yjs"
PAUSE: Final = 200
"""Milliseconds after each item, so that the next one finds the machine idle."""
WARM_UP_ROUNDS: Final = 2

RUNNING: Final = "(document.documentElement.dataset.raft ?? 'running') === 'running'"
# Unlike `performance.now()`, `Date.now()` is the same clock in all windows.
WATCH: Final = """title => {
  window.seen = new Promise((resolve, reject) => {
    setTimeout(reject, 60_000, new Error(`the partner never saw "${title}"`));
    new MutationObserver((_, observer) => {
      const rows = [...document.querySelectorAll(".todo-list li")];
      if (!rows.some((row) => row.textContent.includes(title))) return;
      resolve(Date.now());
      observer.disconnect();
    }).observe(document.body, { childList: true, characterData: true, subtree: true });
  });
}"""
# The timer keeps Playwright's own work out of the measurement.
ADD: Final = """title => void setTimeout(() => {
  const field = document.querySelector(".new-todo");
  field.value = title;
  window.submitted = Date.now();
  field.form.requestSubmit();
}, 50)"""


class MeteredSite(Site):
    """Counts the bytes that it serves, because a page does not see those of its service worker."""

    served = 0

    async def __call__(self, request: Request) -> AsyncGenerator[bytes]:
        """Yield the response in pieces."""
        async for piece in super().__call__(request):
            self.served += len(piece)
            yield piece


@dataclass
class SharedList:
    """A list in two windows, and the milliseconds until each of them saw the other's items."""

    creator: Page
    guest: Page
    download: int
    to_guest: list[int] = field(default_factory=list)
    to_creator: list[int] = field(default_factory=list)


@contextmanager
def share(context: BrowserContext, site: MeteredSite, path: str) -> Iterator[SharedList]:
    """Serve a site, create a list, and open its link from a second origin."""

    def visit(url: str) -> Page:
        page = context.new_page()
        page.goto(url)
        page.wait_for_function(RUNNING)
        wait_for_cache(page)
        return page

    with serve_in_thread(site) as port:
        # Windows with the same host name might share a process, even if their ports differ.
        first, second = (f"{who}{port}.localhost:{port}" for who in ("creator", "guest"))
        creator = visit(f"http://{first}{path}")
        download = site.served
        yield SharedList(creator, visit(creator.url.replace(first, second)), download)


@contextmanager
def yjs_signalling() -> Iterator[str]:
    """Run the signalling server of y-webrtc; yield its address."""
    (port,) = free_ports(1)
    process = subprocess.Popen(  # noqa: S603  a fixed command
        [YJS / "node_modules/.bin/y-webrtc-signaling"],
        env={**os.environ, "PORT": str(port)},
        stdout=subprocess.DEVNULL,
        start_new_session=True,
    )
    try:
        yield f"{HOST}:{port}"
    finally:
        kill_tree(process)


def delay(writer: Page, reader: Page, title: str) -> int:
    """Add an item, and return the milliseconds until the reader has it."""
    reader.evaluate(WATCH, title)
    writer.evaluate(ADD, title)
    milliseconds = int(reader.evaluate("seen") - writer.evaluate("submitted"))
    reader.wait_for_timeout(PAUSE)
    return milliseconds


def memory(page: Page) -> int:
    """Return the private bytes of a page's process, after a garbage collection."""
    page.request_gc()
    # Only a trace says which process runs a page.
    chromium = browser_of(page.context)
    chromium.start_tracing(page=page, categories=["blink.user_timing"])
    page.evaluate("void performance.mark('this-page')")
    events = json.loads(chromium.stop_tracing())["traceEvents"]
    pid = next(event["pid"] for event in events if event["name"] == "this-page")
    usage = Path(f"/proc/{pid}/smaps_rollup").read_text()
    return 1024 * int(usage.partition("Private_Dirty:")[2].split()[0])


def measure(sites: Sequence[Path], rounds: int) -> None:
    """Print a table of Yjs, and of both kinds of list on each site."""
    with ExitStack() as stack:
        scratch = Path(stack.enter_context(TemporaryDirectory(dir=ROOT / "build")))
        signalling = stack.enter_context(yjs_signalling())
        server = IntroducerProcess()
        stack.callback(server.kill)
        server.start("--keep", str(scratch / "keeper"))
        playwright = stack.enter_context(sync_playwright())
        context = stack.enter_context(browser(playwright.chromium, scratch / "profile"))
        pages = {"Yjs": (MeteredSite(YJS, {}), f"/#{signalling}")}
        for folder in sites:
            for kind in Kind:
                keepers = [server.page_keeper_url] if kind is Kind.KEPT else []
                settings = site_json(server.page_url, [], keepers=keepers, kind=kind)
                site = MeteredSite(folder, {"/site.json": settings.encode()})
                pages[f"{os.path.relpath(folder)}, {kind}"] = site, "/todo/"
        lists = {name: stack.enter_context(share(context, *page)) for name, page in pages.items()}
        for number in range(WARM_UP_ROUNDS + rounds):
            for shared in lists.values():
                shared.to_guest.append(delay(shared.creator, shared.guest, f"Buy {number} apples"))
            for shared in lists.values():
                shared.to_creator.append(delay(shared.guest, shared.creator, f"Buy {number} pears"))
        print(f"Chromium {browser_of(context).version}, load {os.getloadavg()[0]:.1f}")
        print(f"medians of {rounds} items each way (lowest to highest)\n")
        print("| | to the guest, ms | to the creator, ms | download | memory |")
        print("|---|--:|--:|--:|--:|")
        for name, shared in lists.items():
            print(
                f"| {name} | {_summary(shared.to_guest)} | {_summary(shared.to_creator)} "
                f"| {shared.download / 1000:,.0f} kB | {memory(shared.guest) / 2**20:.0f} MiB |"
            )


def _summary(delays: list[int]) -> str:
    counted = delays[WARM_UP_ROUNDS:]
    return f"{median(counted):.0f} ({min(counted)} to {max(counted)})"


def main(arguments: Sequence[str]) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(prog="benchmarks.partner", description=__doc__)
    add = parser.add_argument
    add("--rounds", type=whole_number(1), default=15, help="items each way (%(default)s)")
    add("--site", type=Path, nargs="+", help="built sites with the todo app (default: build one)")
    options = parser.parse_args(arguments)
    sites = options.site or [build_site(ROOT / "build/startup-site", "apps/todo", is_local=False)]
    for site in sites:
        if not (site / "todo/index.html").is_file():
            parser.error(f"{site} has no todo app: run `wraft web build apps/todo --out {site}`")
    npm.install(Path(__file__).parent / "yjs", YJS)
    subprocess.run(["node", "build.mjs"], cwd=YJS, check=True)  # noqa: S607  found as npm is
    measure(sites, options.rounds)


if __name__ == "__main__":
    main(sys.argv[1:])
