"""Makes all measurements of one browser."""

import os
import platform
import sys
from argparse import Namespace
from datetime import UTC, datetime
from pathlib import Path

from msgspec.structs import replace
from playwright.async_api import Playwright

from benchmarks.browser import hidden_window
from benchmarks.browser.bench_cluster import BenchCluster
from benchmarks.browser.browsers import contexts, version_of
from benchmarks.browser.figures import Figure
from benchmarks.browser.limit import Limit
from benchmarks.browser.loads import LOCAL_STORAGE, SETUPS
from benchmarks.browser.processor_time import ProcessorMeter
from benchmarks.browser.report import Machine, Report
from benchmarks.browser.rounds import Comparison, Plan
from benchmarks.browser.serving import Served
from benchmarks.browser.sustained import sustain
from tools.harness.repository import revision


class Options(Namespace):
    """The options of the command line."""

    rounds: int
    seconds: float
    warm_up: float
    browser: list[str] | None
    separate: bool
    hidden: bool
    sustain: float
    site: Path | None
    out: Path
    compare: Path | None
    read: Path | None
    write_docs: bool


class Measurement:
    """Measures one browser after the other.

    :param profiles: a folder for the browsers' profiles
    """

    def __init__(
        self, options: Options, playwright: Playwright, served: Served, profiles: Path
    ) -> None:
        self._options = options
        self._playwright = playwright
        self._served = served
        self._profiles = profiles

    async def run(self, browser: str) -> Report:
        """Measure "chromium" or "firefox".

        :raises BrowserMissing: it is not installed
        :raises ClusterFailed: the cluster could not be measured
        """
        before = os.getloadavg()[0]
        report = await self._compare(browser)
        report = replace(report, hidden=await self._hidden(browser))
        machine = replace(report.machine, load=(before, os.getloadavg()[0]))
        return replace(report, machine=machine)

    async def _compare(self, browser: str) -> Report:
        options = self._options
        plan = Plan(options.rounds, options.seconds, options.warm_up)
        async with contexts(
            self._playwright, browser, self._profiles, separate=options.separate
        ) as windows:
            clusters = {}
            for setup in SETUPS:
                say(f"{browser}: starting three windows ({setup.kind}, {setup.durability})")
                pages = [await window.new_page() for window in windows]
                clusters[setup] = await BenchCluster.form(pages, self._served, setup)
            limit = await Limit.open(
                [await window.new_page() for window in windows], self._served.limit
            )
            meter = await ProcessorMeter.connect(windows)
            comparison = Comparison(plan, limit, meter)
            await comparison.measure(clusters, say)
            cluster = clusters[LOCAL_STORAGE]
            sustained = await sustain(cluster, options.sustain, say) if options.sustain else None
            return Report(
                Machine(version_of(windows), platform.platform(), os.cpu_count() or 1),
                datetime.now(UTC).date().isoformat(),
                revision(),
                plan.rounds,
                plan.seconds,
                options.separate,
                sum(cluster.elections for cluster in clusters.values()),
                comparison.sizes,
                comparison.figures(),
                sustained=sustained,
            )

    async def _hidden(self, browser: str) -> list[Figure] | str:
        options = self._options
        reason = hidden_window.reason_to_skip(browser) if options.hidden else "--no-hidden"
        if reason is not None:
            return reason
        say("starting three windows on an X display")
        async with hidden_window.open_windows(self._playwright, self._profiles / "hidden") as pages:
            cluster = await BenchCluster.form(pages, self._served, LOCAL_STORAGE)
            rounds = max(options.rounds // 2, 1)
            return await hidden_window.measure(
                cluster, rounds, options.seconds, options.warm_up, say
            )


def say(line: str) -> None:
    """Print the progress."""
    print(f"-- {line}", file=sys.stderr, flush=True)
