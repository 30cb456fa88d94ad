"""Environments into which only our archives are installed, and what they need."""

from __future__ import annotations

import fcntl
import os
import subprocess
from pathlib import Path
from typing import NamedTuple
from zipfile import ZipFile

from packaging.metadata import Metadata
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.documents import OURS
from tests.headless.processes import TIMEOUT
from tools.dist.archives import CONSTRAINTS, OUT
from tools.harness.repository import ROOT

_PIP = ("-m", "pip", "--disable-pip-version-check")


def metadata(wheel: Path) -> Metadata:
    """Return the metadata of a wheel; an error if a field is wrong."""
    with ZipFile(wheel) as archive:
        (name,) = (name for name in archive.namelist() if name.endswith(".dist-info/METADATA"))
        return Metadata.from_email(archive.read(name))


def third_party() -> list[str]:
    """Return all that our archives need from others, also for their extras."""
    needs = [need for wheel in OUT.glob("*.whl") for need in metadata(wheel).requires_dist or ()]
    return sorted({_plain(need) for need in needs if canonicalize_name(need.name) not in OURS})


def _plain(need: Requirement) -> str:
    """Return a requirement without its marker, which says for what extra it is."""
    extras = f"[{','.join(sorted(need.extras))}]" if need.extras else ""
    return f"{need.name}{extras}{need.specifier}"


def run(*command: str | Path, cwd: Path | None = None) -> str:
    """Run a command to its end; return its output."""
    environment = {name: value for name, value in os.environ.items() if "PYTHON" not in name}
    done = subprocess.run(
        [*map(str, command)],
        check=False,
        capture_output=True,
        text=True,
        timeout=5 * TIMEOUT,
        cwd=cwd,
        env={**environment, "PWD": str(cwd or Path.cwd())},
    )
    assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
    return done.stdout


class Installer(NamedTuple):
    """Installs into new environments of one Python."""

    python: Path
    pip: Path  # an environment that has pip
    downloads: Path

    def install(self, folder: Path, *packages: str) -> Environment:
        """Install our archives by name, or our folders. Other packages were downloaded before."""
        run(self.python, "-m", "venv", "--without-pip", folder)
        pip = (*_PIP, "--python", folder / "bin/python")
        options = ["--no-compile", "--no-index", f"--find-links={self.downloads}"]
        if not Path(packages[0]).is_absolute():
            options += ["-c", CONSTRAINTS]
        run(self.pip / "bin/python", *pip, "install", *options, *packages, cwd=OUT)
        run(self.pip / "bin/python", *pip, "check", cwd=folder)
        return Environment(folder)


def prepare(python: Path, version: str, folder: Path) -> Installer:
    """Download what our packages need from others, from the normal index."""
    run(python, "-m", "venv", folder)
    run(folder / "bin/python", *_PIP, "install", "--no-compile", "--upgrade", "pip", cwd=folder)
    downloads = ROOT / "build/dist-needs" / version
    downloads.mkdir(parents=True, exist_ok=True)
    with (downloads / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        options = ("--find-links", downloads, "--dest", downloads)
        run(folder / "bin/python", *_PIP, "download", *options, *third_party(), cwd=folder)
    return Installer(python, folder, downloads)


class Environment(NamedTuple):
    """A virtual environment."""

    folder: Path

    def python(self, code: str) -> str:
        """Run a program in an empty folder; return its output. Warnings are errors."""
        empty = self.folder / "empty"
        empty.mkdir(exist_ok=True)
        program = self.folder / "program.py"
        program.write_text(code)
        return run(self.folder / "bin/python", "-W", "error", program, cwd=empty)
