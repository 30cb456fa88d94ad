"""Compares the cost of one change in a long list in React and in Python: `make bench NAME=views`.

The apps are those of `wraft web new`, with the same State. Each is measured as created, and with
memoized rows in groups that the browser skips. The figure is the processor time of one change.
"""

import argparse
import json
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from playwright.sync_api import Page, sync_playwright

from benchmarks.long_list import CHANGES, PAUSE, UNTIL
from benchmarks.startup.visits import browser, main_thread_time, serve, wait_for_cache
from tools.harness.options import whole_number
from tools.harness.repository import ROOT
from tools.harness.site import build_site, release
from wraft.web._tools.cli import create_app

FOLDER = ROOT / "build/views"
GROUPS = """  const groups = [];
  for (let start = 0; start < rows.length; start += 64) {
    const style = { contentVisibility: "auto", containIntrinsicSize: "auto 192rem" } as const;
    groups.push(<div key={start} role="none" style={style}>{rows.slice(start, start + 64)}</div>);
  }
  return <ul>{groups}</ul>;
"""
EDITS = {
    "in-python": [],
    "in-react": [],
    "in-python-tuned": [
        ("src/*/state.py", "class Item(Struct)", "class Item(Struct, frozen=True)"),
        ("src/*/page.py", "def row(", "@h.memo\ndef row("),
        ("src/*/page.py", "h.ul(row(", "h.ul((row("),
        ("src/*/page.py", "items.items()),", "items.items()), grouped=True),"),
    ],
    "in-react-tuned": [
        ("view/App.tsx", "  return <ul>{rows}</ul>;\n", GROUPS),
    ],
}
OPEN = "until(() => document.querySelector('[data-raft=running] #app-root li'), 0)"
CHANGE = """(adds) => {
  const list = document.querySelector("#app-root ul");
  const last = () => list.lastChild.lastChild.closest("li");
  const [row, form] = [last(), list.nextSibling];
  form.scrollIntoView();
  if (adds) {
    Reflect.set(HTMLInputElement.prototype, "value", "One more", form.elements.text);
    form.elements.text.dispatchEvent(new Event("input", { bubbles: true }));
    form.requestSubmit();
  } else row.querySelector("button").click();
  return until(() => last() !== row, 0);
}"""


def build() -> Path:
    """Build a site with the four apps."""
    shutil.rmtree(FOLDER, ignore_errors=True)
    for name, edits in EDITS.items():
        create_app(FOLDER / name, react="react" in name)
        for pattern, old, new in edits:
            (file,) = (FOLDER / name).glob(pattern)
            file.write_text(file.read_text().replace(old, new))
    return build_site(FOLDER / "site", *(release(FOLDER / name) for name in EDITS))


def measure(site: Path, items: int, rounds: int) -> None:
    """Print the median for each app, and the ratios."""
    times: dict[str, list[float]] = {name: [] for name in EDITS}
    with (
        serve(site, None) as served,
        sync_playwright() as playwright,
        TemporaryDirectory() as profile,
        browser(playwright.chromium, Path(profile)) as context,
    ):
        page = context.new_page()
        page.add_init_script(UNTIL)
        links = {name: _create(page, served.origin, name, items) for name in EDITS}
        for name, link in [*links.items()] * rounds:
            page.goto("about:blank")
            page.goto(link, wait_until="commit")
            page.evaluate(OPEN)
            devtools = context.new_cdp_session(page)
            devtools.send("Performance.enable")
            for adds in (True, False) * CHANGES:
                before = main_thread_time(devtools)
                page.evaluate(CHANGE, adds)
                page.wait_for_timeout(PAUSE)
                times[name].append(1000 * (main_thread_time(devtools) - before))
            devtools.detach()
    print(f"{f'{items} items, ms':16} Python  React  ratio")
    for title, suffix in ("as created", ""), ("tuned", "-tuned"):
        python, react = (median(times[f"in-{view}{suffix}"]) for view in ("python", "react"))
        print(f"{title:16} {python:6.0f} {react:6.0f} {react / python:6.2f}")


def _create(page: Page, origin: str, app: str, items: int) -> str:
    state = {"items": {f"a{n:015x}": {"text": f"Item {n}"} for n in range(items)}}
    saved = json.dumps({"app": app, "release": 1, "state": state}).encode()
    page.goto(f"{origin}/{app}/#overview")
    page.wait_for_selector("html[data-raft=overview]", state="attached")
    page.locator("input[type=file]").set_input_files(
        {"name": "list.json", "mimeType": "application/json", "buffer": saved}
    )
    page.evaluate(OPEN)
    wait_for_cache(page)
    return page.url


def main(arguments: Sequence[str]) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(prog="benchmarks.views", description=__doc__)
    add = parser.add_argument
    add("--items", type=whole_number(1), default=5000, help="%(default)s")
    add("--rounds", type=whole_number(1), default=3, help="%(default)s")
    add("--site", type=Path, help="the site of an earlier run (default: build one)")
    options = parser.parse_args(arguments)
    measure(options.site or build(), options.items, options.rounds)


if __name__ == "__main__":
    main(sys.argv[1:])
