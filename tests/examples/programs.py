"""Runs the commands in the README of an example that end by themselves."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from tests.documents import blocks
from tests.headless.processes import TIMEOUT
from tools.harness.repository import ROOT


def run_readme(example: str) -> str:
    """Run the commands; return their output. Warnings of Python are errors."""
    (commands,) = blocks(ROOT / "examples" / example / "README.md", "sh")
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    done = subprocess.run(
        ["bash", "-c", "set -e\n" + commands],
        check=False,
        capture_output=True,
        text=True,
        cwd=ROOT,
        env={**os.environ, "PATH": path, "PYTHONWARNINGS": "error"},
        timeout=TIMEOUT,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout
