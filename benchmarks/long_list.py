"""Measures what the length of a todo list costs: `make bench NAME=long_list`.

One window has each list. Each round reloads it, and adds, ticks and deletes items. Times end when
the browser has painted the result. The main thread's processor time also includes what follows
within `PAUSE`, and depends less on other work of the machine.
"""

import argparse
import json
import sys
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from playwright.sync_api import Page, sync_playwright

from benchmarks.startup.visits import browser, main_thread_time, serve, wait_for_cache
from tools.harness.options import whole_number
from tools.harness.repository import ROOT
from tools.harness.site import build_site

SHORT = 10
CHANGES = 5
"""Items that a round adds, ticks and deletes."""
PAUSE = 200  # milliseconds after each operation, as a person makes

UNTIL = """window.until = async (holds, since) => {
  do await new Promise(requestAnimationFrame); while (!holds());
  await new Promise((painted) => setTimeout(painted));
  return performance.now() - since;
}"""
OPEN = "until(() => document.querySelector('[data-raft=running] .todo-list li'), 0)"
# These two search only the end of the list, because a search of all rows would count as its cost.
SCROLL = "document.querySelector('.main').nextSibling.scrollIntoView()"
CHANGE = """async (what) => {
  const [list, field] = [".todo-list", ".new-todo"].map((one) => document.querySelector(one));
  const count = list.parentNode.nextSibling.querySelector(".todo-count");
  const last = () => list.lastChild.lastChild.closest("li");
  const [row, before, since] = [last(), count.textContent, performance.now()];
  if (what === "add") {
    field.value = "One more";
    field.form.requestSubmit();
  } else row.querySelector(what === "tick" ? ".toggle" : ".destroy").click();
  const shown = () => (what === "delete" ? !row.isConnected : count.textContent !== before);
  return until(() => shown() && !last().matches(".pending"), since);
}"""


def measure(site: Path, length: int, rounds: int) -> None:
    """Print the times with a short list and with one of this length."""
    taken: dict[str, dict[int, list[float]]] = {}
    with (
        serve(site, None) as served,
        sync_playwright() as playwright,
        TemporaryDirectory() as profile,
        browser(playwright.chromium, Path(profile)) as context,
    ):
        page = context.new_page()
        page.add_init_script(UNTIL)
        links = {items: _create(page, served.origin, items) for items in (SHORT, length)}
        for items, link in [*links.items()] * rounds:
            page.goto("about:blank")
            page.goto(link, wait_until="commit")
            devtools = context.new_cdp_session(page)
            devtools.send("Performance.enable")
            used = 0.0
            for what in ("open", *("add", "tick", "delete") * CHANGES):
                wall = page.evaluate(OPEN) if what == "open" else page.evaluate(CHANGE, what)
                page.evaluate(SCROLL)  # The row that changes is in sight in both lists.
                page.wait_for_timeout(PAUSE)
                before, used = used, 1000 * main_thread_time(devtools)
                for name, time in (what, wall), (f"{what}, main thread", used - before):
                    taken.setdefault(name, {}).setdefault(items, []).append(time)
            devtools.detach()
    print(f"{'median, ms':20} {SHORT:6} items {length:6} items  ratio")
    for what, times in taken.items():
        short, long = median(times[SHORT]), median(times[length])
        print(f"{what:20} {short:12.0f} {long:12.0f} {long / short:6.1f}")


def _create(page: Page, origin: str, items: int) -> str:
    """Open a saved file with so many items; return the link of the list."""
    todos = {f"{n:016x}": {"title": f"Item {n}", "completed": False} for n in range(items)}
    saved = json.dumps({"app": "todo", "state_version": 0, "state": {"todos": todos, "name": ""}})
    page.goto("about:blank")
    page.goto(f"{origin}/todo/#overview")
    page.wait_for_selector("html[data-raft=overview]", state="attached")
    page.locator("input[type=file]").set_input_files(
        {"name": "list.json", "mimeType": "application/json", "buffer": saved.encode()}
    )
    page.evaluate(OPEN)
    wait_for_cache(page)
    return page.url


def main(arguments: Sequence[str]) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(prog="benchmarks.long_list", description=__doc__)
    add = parser.add_argument
    add("--items", type=whole_number(SHORT + 1), default=5000, help="%(default)s")
    add("--rounds", type=whole_number(1), default=5, help="%(default)s")
    add("--site", type=Path, help="a built site with the todo app (default: build one)")
    options = parser.parse_args(arguments)
    site = options.site or build_site(ROOT / "build/list-site", "apps/todo")
    measure(site, options.items, options.rounds)


if __name__ == "__main__":
    main(sys.argv[1:])
