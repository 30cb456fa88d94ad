"""Measures writes in browser windows: `python -m benchmarks.browser`, or `make bench`."""

import argparse
import asyncio
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

import msgspec
from playwright.async_api import async_playwright

from benchmarks.browser import document, serving
from benchmarks.browser.bench_cluster import ClusterFailed
from benchmarks.browser.browsers import BrowserMissing, installed
from benchmarks.browser.measurement import Measurement, Options
from benchmarks.browser.plot import svg
from benchmarks.browser.report import Results, markdown, table
from tools.harness.options import number, whole_number
from tools.harness.repository import ROOT
from tools.harness.site import build_site

DOCUMENT = ROOT / "docs/explanation/performance.md"


def parse(arguments: Sequence[str]) -> Options:
    """Read the command line. Exit if it is wrong."""
    parser = argparse.ArgumentParser(prog="benchmarks.browser", description=__doc__)
    add = parser.add_argument
    add(
        "--rounds", type=whole_number(1), default=7, help="rounds of all measurements (%(default)s)"
    )
    add("--seconds", type=number(0.1), default=1.5, help="length of each measurement (%(default)s)")
    add("--warm-up", type=number(0), default=4.0, help="seconds of each first run (%(default)s)")
    add(
        "--browser",
        nargs="+",
        choices=("chromium", "firefox"),
        help="default: chromium, and firefox if it is installed",
    )
    add("--separate", action="store_true", help="start a browser for each of the three windows")
    add(
        "--hidden",
        action=argparse.BooleanOptionalAction,
        default=True,
        help="also measure with the leader's window hidden, if Xvfb is installed (%(default)s)",
    )
    add("--sustain", type=number(0), default=0.0, metavar="MINUTES", help="also write for so long")
    add("--site", type=Path, help="a built site with the bench app (default: build one)")
    add("--out", type=Path, default=ROOT / "build/bench", help="folder for the results")
    add("--compare", type=Path, metavar="FILE", help="compare with an earlier results.json")
    add("--read", type=Path, metavar="FILE", help="show this results.json instead of measuring")
    add("--write-docs", action="store_true", help="write the figures into the documentation")
    return parser.parse_args(arguments, Options())


async def measure(options: Options) -> Results:
    """Measure one browser after the other."""
    site = options.site or build_site(ROOT / "build/bench-site", "apps/bench")
    reports = []
    with TemporaryDirectory(prefix="wraft-bench-") as profiles, serving.serve(site) as served:
        async with async_playwright() as playwright:
            for browser in options.browser or installed(playwright):
                measurement = Measurement(options, playwright, served, Path(profiles))
                reports.append(await measurement.run(browser))
    return Results(reports)


def read(path: Path) -> Results:
    """Read the results of an earlier run.

    :raises ValueError: the file has no results
    """
    try:
        return msgspec.json.decode(path.read_bytes(), type=Results)
    except (OSError, msgspec.DecodeError) as error:
        raise ValueError(f"{path} has no results of this command: {error}") from error


def write(results: Results, folder: Path) -> None:
    """Write the results as JSON, Markdown and a picture."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "results.json").write_bytes(msgspec.json.format(msgspec.json.encode(results)))
    (folder / "results.md").write_text(markdown(results))
    (folder / "results.svg").write_text(svg(results.reports[0]))
    print(f"\nin {folder}: results.json, results.md, results.svg")


def main(arguments: Sequence[str]) -> int:
    """Run the command; return its exit status, 1 if nothing could be measured."""
    options = parse(arguments)
    try:
        before = read(options.compare) if options.compare else None
        results = read(options.read) if options.read else asyncio.run(measure(options))
        print(table(results, before))
        if options.read is None:
            write(results, options.out)
        if options.write_docs:
            document.write(results, DOCUMENT)
    except (BrowserMissing, ClusterFailed, document.NoMarks, ValueError) as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    except subprocess.CalledProcessError:
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
