"""Measures what the length of a todo list costs: `make bench NAME=long_list`.

One window has each list. Each round reloads it, adds an item as soon as the page runs, and then
adds some more. Todo draws only the end of a long list at first, so the round then shows all rows
and adds items again. Times end when the browser has painted the saved item.
"""

import argparse
import json
import sys
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from playwright.sync_api import Page, sync_playwright

from benchmarks.startup.visits import browser, serve, wait_for_cache
from todo.page import MAX_ROWS
from tools.harness.options import whole_number
from tools.harness.repository import ROOT
from tools.harness.site import build_site

SHORT = 10
CHANGES = 5
"""Items that a round adds and deletes."""
PAUSE = 200  # milliseconds after each operation, as a person makes

UNTIL = """window.until = async (holds, since) => {
  const deadline = performance.now() + 120_000;
  do {
    await new Promise(requestAnimationFrame);
    if (performance.now() > deadline) throw new Error(`still false after two minutes: ${holds}`);
  } while (!holds());
  await new Promise((painted) => setTimeout(painted));
  return performance.now() - since;
}"""
OPEN = "until(() => document.querySelector('[data-raft=running] .todo-list li'), 0)"
# These search only the end of the list, because a search of all rows would count as its cost.
SCROLL = "document.querySelector('.footer').scrollIntoView()"
ADD = """(since) => {
  const [list, field] = [".todo-list", ".new-todo"].map((name) => document.querySelector(name));
  const last = () => list.lastChild.lastChild.closest("li");
  const row = last();
  since ??= performance.now();
  field.value = "One more";
  field.form.requestSubmit();
  return until(() => last() !== row && !last().matches(".pending"), since);
}"""
DELETE = """() => {
  const row = document.querySelector(".todo-list").lastChild.lastChild.closest("li");
  row.querySelector(".destroy").click();
  return until(() => !row.isConnected, 0);
}"""
SHOW_ALL = """() => {
  const [button, since] = [() => document.querySelector(".earlier button"), performance.now()];
  button().click();
  return until(() => button().textContent.startsWith("Hide"), since);
}"""


def measure(site: Path, length: int, rounds: int) -> None:
    """Print the times with a short list and with one of this length, and their ratios."""
    first: dict[int, list[float]] = {SHORT: [], length: []}
    add: dict[int, list[float]] = {SHORT: [], length: []}
    show_all, add_to_all = [], []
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
            first[items].append(page.evaluate(f"{OPEN}.then(() => ({ADD})(0))"))
            _after_pause(page, DELETE)
            add[items].append(_add_items(page))
            if items == length:
                show_all.append(_after_pause(page, SHOW_ALL))
                add_to_all.append(_add_items(page))
            page.wait_for_timeout(PAUSE)  # The last deletion is saved.
    print(f"{'median, ms':32} {SHORT:6} items {length:6} items  ratio (range over {rounds} rounds)")
    print(f"Only the last {MAX_ROWS} rows drawn, as todo opens:")
    _print_row("until a first item is saved", first[SHORT], first[length])
    _print_row("adding an item", add[SHORT], add[length])
    print('All rows drawn, after "Show earlier items":')
    print(f"  {'drawing them':43} {median(show_all):12.0f}")
    _print_row("adding an item", add[SHORT], add_to_all)


def _add_items(page: Page) -> float:
    """Return the median time to add an item. The list keeps its length."""
    times = []
    for _ in range(CHANGES):
        times.append(_after_pause(page, ADD))
        _after_pause(page, DELETE)
    return median(times)


def _after_pause(page: Page, script: str) -> float:
    page.evaluate(SCROLL)  # The row that changes is in sight in both lists.
    page.wait_for_timeout(PAUSE)
    return float(page.evaluate(script))


def _print_row(what: str, short: list[float], long: list[float]) -> None:
    ratios = [slow / fast for fast, slow in zip(short, long, strict=True)]
    spread = f"{median(ratios):6.1f} ({min(ratios):.1f} to {max(ratios):.1f})"
    print(f"  {what:30} {median(short):12.0f} {median(long):12.0f} {spread}")


def _create(page: Page, origin: str, items: int) -> str:
    """Open a saved file with so many items; return the link of the list."""
    todos = {f"{n:016x}": {"title": f"Item {n}", "completed": False} for n in range(items)}
    saved = json.dumps({"app": "todo", "release": 0, "state": {"todos": todos, "name": ""}})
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
    add("--items", type=whole_number(MAX_ROWS + 1), default=10_000, help="%(default)s")
    add("--rounds", type=whole_number(1), default=5, help="%(default)s")
    add("--site", type=Path, help="a built site with the todo app (default: build one)")
    options = parser.parse_args(arguments)
    site = options.site or build_site(ROOT / "build/list-site", "apps/todo")
    measure(site, options.items, options.rounds)


if __name__ == "__main__":
    main(sys.argv[1:])
