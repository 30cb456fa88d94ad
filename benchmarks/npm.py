"""Installs the npm packages that a benchmark compares with, which nothing else needs."""

import shutil
import subprocess
import sys
from pathlib import Path

from tools.harness.repository import ROOT


def install(source: Path, target: Path) -> None:
    """Copy an npm project to `target`, and install the versions in its lock file there."""
    lock = "package-lock.json"
    done = target / "node_modules/.package-lock.json"
    is_current = done.exists() and (target / lock).read_bytes() == (source / lock).read_bytes()
    shutil.copytree(source, target, dirs_exist_ok=True)
    if is_current:
        return
    print(f"== Installing {source.name}", file=sys.stderr)
    shutil.copy(ROOT / ".npmrc", target)
    command = ["npm", "ci", "--ignore-scripts", "--no-progress", "--loglevel=error"]
    subprocess.run(command, cwd=target, check=True)  # noqa: S603  a fixed command
