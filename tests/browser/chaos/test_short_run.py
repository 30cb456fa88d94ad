"""A short run of `make chaos-windows`, with the same faults each time."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tests.browser.site import Site
from tools.harness.repository import ROOT

STEPS = 7
DRAWN = {"chromium": ("cch", 10163), "firefox": ("ffh", 10343)}
"""Members and seed. Both seeds draw a partition, SIGKILL of all, of one member and of the
introducer, a tab crash, a one-way delay, and a hidden Chromium or a frozen Firefox."""


@pytest.mark.nightly
def test_no_data_is_lost(served: Site, tmp_path: Path, browser_name: str) -> None:
    browsers, seed = DRAWN[browser_name]
    options = {
        "--seed": seed,
        "--steps": STEPS,
        "--browsers": browsers,
        "--durability": "disk",
        "--site": served.folder,
        "--out": tmp_path,
    }
    words = [str(word) for option in options.items() for word in option]
    command = [sys.executable, "-m", "tests.chaos", *words]
    with subprocess.Popen(
        command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as run:
        try:
            output, _ = run.communicate()
        except BaseException:
            run.terminate()  # so that it ends what it has started
            raise
    assert run.returncode == 0, output
    occurred = json.loads((tmp_path / "run.json").read_text())["occurrences"]
    faults = {event["fault"]["kind"] for event in occurred}
    assert faults >= {"SIGKILL", "tab crash", "one-way delay", "partition", "introducer killed"}
    assert [event["note"] for event in occurred if event["note"]] == []
