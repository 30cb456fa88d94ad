"""The command of `make bench` in real windows."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import msgspec
import pytest

from benchmarks.browser.figures import LIMIT, OURS
from benchmarks.browser.loads import LOADS, MANY_KEPT, MANY_WRITES, ONE, ONE_KEPT
from benchmarks.browser.report import Report, Results
from benchmarks.browser.sustained import QUOTA
from tests.browser.site import Site
from tools.harness.repository import ROOT

BRIEF = [
    "--rounds",
    "1",
    "--seconds",
    "0.2",
    "--warm-up",
    "0.2",
    "--sustain",
    "0.07",  # minutes; a busy machine may acknowledge nothing for a second or two
    "--no-hidden",
]


def measured(site: Site, out: Path, browser: str) -> Report:
    command = [sys.executable, "-m", "benchmarks.browser", "--browser", browser, *BRIEF]
    command += ["--site", str(site.folder), "--out", str(out)]
    finished = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert finished.returncode == 0, finished.stderr
    results = msgspec.json.decode((out / "results.json").read_bytes(), type=Results)
    (report,) = results.reports
    return report


@pytest.mark.nightly
@pytest.mark.timeout(900)  # It takes over two minutes.
def test_ours_and_the_limit_are_measured_in_one_run(
    site: Site, tmp_path: Path, browser_name: str
) -> None:
    report = measured(site, tmp_path, browser_name)
    figures = {(figure.load, figure.system): figure for figure in report.figures}
    assert set(figures) == {
        (load.name, system)
        for load in LOADS
        for system in ((OURS, LIMIT) if load.has_limit else (OURS,))
    }
    ours, limit = figures[ONE.name, OURS], figures[ONE.name, LIMIT]
    assert ours.ratio == pytest.approx(ours.rate / limit.rate)
    for figure in figures.values():
        assert figure.failed == 0
        assert 0 < figure.lowest <= figure.rate <= figure.highest
        assert 0 < figure.p50 <= figure.p99 <= figure.longest
        assert bool(figure.cost) == (browser_name == "chromium")  # the other does not tell
        is_kept = figure.load in {ONE_KEPT.name, MANY_KEPT.name}
        assert (figure.ratio is None) == (figure.system != OURS or is_kept)

    # What the limit sends is what was seen of ours: a command of 60 bytes and what surrounds it.
    assert 80 < report.sizes[ONE.name].message < 300
    # Usually 63 bytes. On a busy machine so short a measurement has batches of few commands.
    assert 60 < report.sizes[MANY_WRITES.name].message < 400
    assert 5 < report.sizes[ONE.name].answer < 100

    assert report.sustained is not None
    assert report.sustained.failed == 0
    assert 0 < report.sustained.stored < QUOTA
    assert all(stretch.rate > 0 for stretch in report.sustained.stretches)

    assert report.machine.browser.startswith(f"{browser_name} ")
    assert report.hidden == "--no-hidden"
    assert (tmp_path / "results.svg").read_text().startswith("<svg ")
    assert "| one, leader | ours | " in (tmp_path / "results.md").read_text()
