"""How soon a window that is alone with a keeper has saved a change, after Python runs.

The list exists, and nobody has it open. A newcomer must fetch it first; a returning window has it.
Each types an item as soon as it can. The time includes the imports, and the typing by Playwright.
"""

import json
import statistics
import tempfile
from pathlib import Path
from typing import Final

from playwright.sync_api import BrowserContext, Page, sync_playwright

from tools.harness.browsers import launch_options
from tools.harness.introducer import IntroducerProcess
from tools.harness.repository import ROOT
from tools.harness.site import build_site, member_hosts, serve_folder

_ROUNDS: Final = 5

_SAVED: Final = """title => [...document.querySelectorAll(".todo-list li:not(.pending, .failed)")]
    .some(item => item.textContent.includes(title))
    && performance.now() - performance.getEntriesByType("mark").find(
        mark => ["raft-snapshot", "raft-python"].includes(mark.name)).startTime"""


def save(context: BrowserContext, url: str, title: str) -> tuple[Page, float]:
    """Open the list and add an item. Return the seconds from "Python runs" until it is saved."""
    page = context.new_page()
    page.goto(url, wait_until="commit")
    # A locator waits with growing pauses, which would count.
    page.wait_for_function("document.documentElement.dataset.raft === 'running'")
    page.fill(".new-todo", title)
    page.keyboard.press("Enter")
    return page, page.wait_for_function(_SAVED, arg=title).json_value() / 1000


def measure(context: BrowserContext, hosts: list[str]) -> None:
    """Make a list on the first host, visit it twice from each other one, and print the times."""
    page, _ = save(context, f"http://{hosts[0]}/todo/", "first")
    page.get_by_text("Saved on a server.").wait_for()
    path = page.url.partition(hosts[0])[2]
    page.close()
    samples: dict[str, list[float]] = {"a newcomer": [], "a returning window": []}
    for host in hosts[1:]:
        for who, taken in samples.items():
            page, seconds = save(context, f"http://{host}{path}", f"{who} at {host}")
            page.close()
            taken.append(seconds)
    for who, taken in samples.items():
        print(
            f"{who} has saved {statistics.median(taken):.2f} s after Python runs"
            f" ({min(taken):.2f} to {max(taken):.2f})"
        )


def main() -> None:
    """Run the benchmark."""
    site, files = build_site(ROOT / "build/list-site", "apps/todo"), dict[str, bytes]()
    with (
        tempfile.TemporaryDirectory() as folder,
        serve_folder(site, files) as port,
        sync_playwright() as playwright,
    ):
        keeper = IntroducerProcess()
        keeper.start("--keep", str(Path(folder) / "keeper"))
        try:
            addresses = {"introducer": keeper.page_url, "keepers": [keeper.page_keeper_url]}
            files["/site.json"] = json.dumps({**addresses, "kind": "kept"}).encode()
            with playwright.chromium.launch_persistent_context(
                Path(folder) / "profile", **launch_options("chromium")
            ) as context:
                measure(context, member_hosts(port, _ROUNDS + 1))
        finally:
            keeper.kill()


if __name__ == "__main__":
    main()
