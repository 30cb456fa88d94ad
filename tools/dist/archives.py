"""Builds the archives."""

from __future__ import annotations

import fcntl
import hashlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Final

from tools.dist.staging import repository, stage
from tools.harness.repository import ROOT

OUT: Final = ROOT / "build/dist"
CONSTRAINTS: Final = "requirements/wraft-packages.txt"
_STAMP: Final = ROOT / "build/dist.sha256"
PACKAGES: Final = sorted(path.parent for path in ROOT.glob("packages/*/pyproject.toml"))


def build(say: Callable[[str], None] = print) -> Path:
    """Build all archives, unless nothing has changed; return their folder.

    Each wheel is built from its source archive, so the latter is complete.
    """
    OUT.parent.mkdir(exist_ok=True)
    with (ROOT / "build/dist.lock").open("w") as lock, tempfile.TemporaryDirectory() as scratch:
        fcntl.flock(lock, fcntl.LOCK_EX)
        staged = [stage(package, Path(scratch), repository()) for package in PACKAGES]
        shutil.copy(ROOT / CONSTRAINTS, scratch)
        digest = _digest(Path(scratch))
        if _STAMP.is_file() and _STAMP.read_text() == digest and OUT.is_dir():
            return OUT
        _STAMP.unlink(missing_ok=True)
        shutil.rmtree(OUT, ignore_errors=True)
        for folder in staged:
            say(f"building {folder.name}")
            command = [sys.executable, "-m", "build", "--no-isolation", "--outdir", str(OUT)]
            done = subprocess.run(
                [*command, str(folder)], check=False, capture_output=True, text=True
            )
            if done.returncode != 0:
                sys.exit(f"{folder.name} cannot be built:\n{done.stdout}{done.stderr}")
        (OUT / CONSTRAINTS).parent.mkdir()
        (OUT / CONSTRAINTS).write_text(_constraints())
        _STAMP.write_text(digest)
    return OUT


def _constraints() -> str:
    """Return the file that tells pip where each package is, with wheels for the folders.

    Apps have no wheels. Their lines stay, so that pip fails and does not ask an index for them.
    """
    text = (ROOT / CONSTRAINTS).read_text()
    for wheel in OUT.glob("*.whl"):
        name = wheel.name.partition("-")[0].replace("_", "-")
        line = f"{name} @ file://${{PWD}}/{wheel.name}"
        text = re.sub(rf"^{name} @ .*", line, text, flags=re.MULTILINE)
    return text


def _digest(folder: Path) -> str:
    """Return a digest of all files in a folder."""
    digest = hashlib.sha256()
    for path in sorted(path for path in folder.rglob("*") if path.is_file()):
        digest.update(f"{path.relative_to(folder)}\0{path.stat().st_size}\0".encode())
        digest.update(path.read_bytes())
    return digest.hexdigest()
