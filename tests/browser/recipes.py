"""Runs the shell commands that a guide gives for building a page."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

INTRODUCER = "ws://localhost:8000/v1"


def run(script: str, folder: Path) -> None:
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    subprocess.run(["sh", "-ec", script], cwd=folder, env={**os.environ, "PATH": path}, check=True)
