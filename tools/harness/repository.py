"""This repository: its folder, and its revision for reports."""

from __future__ import annotations

import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def revision() -> str:
    """Return the output of `git describe`, or "unknown" without git."""
    command = ["git", "describe", "--always", "--dirty"]
    try:
        return subprocess.check_output(command, cwd=ROOT, text=True).strip()
    except OSError, subprocess.CalledProcessError:
        return "unknown"
