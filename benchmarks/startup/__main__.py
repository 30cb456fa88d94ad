"""Measures the start of pages: `python -m benchmarks.startup`, or `make bench NAME=startup`.

Each round opens every page with a new profile, restarts the browser and opens the page again.
"""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

import msgspec
from playwright.sync_api import BrowserType, sync_playwright

from benchmarks.startup.report import NOTES, REFERENCE, Figure, Machine, Report, table
from benchmarks.startup.visits import (
    Served,
    Visit,
    browser,
    browser_of,
    delete_profile,
    serve,
    start_cluster,
    visit,
    wait_for_cache,
)
from tools.harness.options import number, whole_number
from tools.harness.repository import ROOT
from tools.harness.site import build_site

HOME = "todo, a new list"
LINK = "todo, by a link"
AGAIN = "todo, stored session"
KEY = "0123456789abcdef0123456789abcdef"
DEVICES = ((None, 1), (10, 4), (1.6, 4))
"""Mbit/s, and how many times slower the processor is: this machine, and a phone in two networks."""

Taken = dict[tuple[str, str], list[Visit]]


def run(folder: Path, rounds: int, megabits: float | None, slowdown: float = 1) -> Report:
    """Measure the pages of a built site."""
    before = os.getloadavg()[0]
    taken: Taken = {}
    with (
        serve(folder, megabits, slowdown) as served,
        sync_playwright() as playwright,
        TemporaryDirectory() as scratch,
    ):
        profiles = Path(scratch)
        with browser(playwright.chromium, profiles / "version") as context:
            name = f"Chromium {browser_of(context).version}"
        for _ in range(rounds):
            for what, path, state in (
                (REFERENCE, "/bare.html", "ready"),
                (HOME, "/todo/", "running"),
                (LINK, f"/todo/#{KEY}/", "opening"),
            ):
                delete_profile(profiles / "one")
                _twice(playwright.chromium, profiles / "one", served, taken, (what, path, state))
            delete_profile(profiles / "one")
            with browser(playwright.chromium, profiles / "one") as context:
                path = start_cluster(context, served)
            with browser(playwright.chromium, profiles / "one") as context:
                taken.setdefault(("warm", AGAIN), []).append(
                    visit(context, served, path, "running")[0]
                )
    machine = Machine(name, os.cpu_count() or 1, (before, os.getloadavg()[0]), megabits, slowdown)
    ordered = sorted(taken.items(), key=lambda item: item[0][0])
    return Report(machine, [Figure(*key, visits) for key, visits in ordered])


def _twice(
    chromium: BrowserType, profile: Path, served: Served, taken: Taken, which: tuple[str, str, str]
) -> None:
    what, path, state = which
    for temperature in ("cold", "warm"):
        with browser(chromium, profile) as context:
            measured, page = visit(context, served, path, state)
            if temperature == "cold":
                wait_for_cache(page)
        taken.setdefault((temperature, what), []).append(measured)


def main(arguments: Sequence[str]) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(prog="benchmarks.startup", description=__doc__)
    add = parser.add_argument
    add("--rounds", type=whole_number(1), default=3, help="visits of each kind (%(default)s)")
    add("--megabits", type=number(0.01), help="only a network with this rate, in Mbit/s")
    add("--slowdown", type=number(1), help="only a processor that is this many times slower")
    add("--site", type=Path, help="a built site with the todo app (default: build one)")
    add("--json", type=Path, metavar="FILE", help="write the reports to this file")
    options = parser.parse_args(arguments)
    folder = options.site or build_site(ROOT / "build/startup-site", "apps/todo", is_local=False)
    chosen = options.megabits or options.slowdown
    reports = []
    for megabits, slowdown in [(options.megabits, options.slowdown or 1)] if chosen else DEVICES:
        reports.append(run(folder, options.rounds, megabits, slowdown))
        print(table(reports[-1]), end="\n\n", flush=True)
    print(NOTES)
    if options.json is not None:
        options.json.write_bytes(msgspec.json.format(msgspec.json.encode(reports)))


if __name__ == "__main__":
    main(sys.argv[1:])
