"""A local WebRTC cluster works on a machine that has no network."""

import shutil
import subprocess
import sys
from pathlib import Path

from tools.harness.repository import ROOT


def run_example(folder: Path, *, setup: str = "true") -> str:
    """Run the aiortc example in a new network namespace, and return its output."""
    shutil.copy(ROOT / "examples/aiortc_cluster/test_failover.py", folder)
    command = ["unshare", "--net", "sh", "-c", f'{setup} && "$0" -m pytest', sys.executable]
    return subprocess.run(command, cwd=folder, check=False, capture_output=True, text=True).stdout


def test_the_fixture_needs_only_loopback_and_says_how_to_enable_it(tmp_path: Path) -> None:
    advice = "ip link set lo up"
    assert f"namespace. Enable it with: {advice}" in run_example(tmp_path)
    assert "1 passed" in run_example(tmp_path, setup=advice)
