"""The benchmarks that operate todo's page, which stop working when its markup changes."""

from __future__ import annotations

import re
import subprocess
import sys

import pytest

from tests.browser.site import Site
from tools.harness.repository import ROOT

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]


@pytest.mark.parametrize(
    "command, last_figure",
    [
        (
            "long_list --rounds 1 --items 600 --site {site}",
            r"drawing them +\d+\n +adding an item +\d",
        ),
        ("partner --rounds 1 --site {site}", r"kept.* [\d,]+ kB \| \d+ MiB"),
        ("startup --rounds 1 --slowdown 1", r"todo, stored session.*\d\.\d"),
        ("idle --seconds 1 --site {site}", r"\d\.\d\d in the page"),
    ],
    ids=["long_list", "partner", "startup", "idle"],
)
def test_a_benchmark_prints_its_figures(site: Site, command: str, last_figure: str) -> None:
    name, *options = (word.format(site=site.folder) for word in command.split())
    arguments = [sys.executable, "-m", f"benchmarks.{name}", *options]
    finished = subprocess.run(arguments, cwd=ROOT, capture_output=True, text=True, check=False)
    assert finished.returncode == 0, finished.stderr
    assert re.search(last_figure, finished.stdout), finished.stdout
