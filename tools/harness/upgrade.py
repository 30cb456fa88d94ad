"""Runs an earlier commit beside the checkout, for tests of upgrades and of mixed versions.

    old = old_version()
    with old.selected():
        member.start()
    assert old.runs_in(member_pid)

The commit is extracted from the git history into build/, with its own virtual environment and the
dependencies that it had locked. Later runs reuse both.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from unittest.mock import patch

from filelock import FileLock
from uv import find_uv_bin

from tools.harness.repository import ROOT

RELEASED = "322a209378fd239512797e803379ca7f668579f9"
"""The commit whose members must work with the checkout's."""

STORED = ("e2967f2adf22a54aa27b05558b63b331ae010a55", RELEASED)
"""The commits whose data every later version must open."""

_PRINT_PACKAGE_PATHS = (
    "import todo, wraft as namespace; print(*todo.__path__, *namespace.__path__, sep='\\n')"
)


@dataclass(frozen=True)
class OldVersion:
    """An installed commit. `old_version` returns one."""

    folder: Path

    @property
    def python(self) -> Path:
        return self.folder / ".venv/bin/python"

    @contextmanager
    def selected(self) -> Iterator[None]:
        """Use this version for the processes that any thread starts during the block.

        This covers whatever starts `sys.executable`: members, introducers, keepers and
        `wraft_process`. Code that runs in the test's own process is still the checkout's.
        """
        with patch.object(sys, "executable", str(self.python)):
            yield

    def runs_in(self, pid: int) -> bool:
        """Return whether a running Python process takes all our packages from this version.

        It asks the same interpreter, with the process's environment and working directory.
        """
        process = Path("/proc", str(pid))
        python, *_ = (process / "cmdline").read_bytes().split(b"\0")
        variables = filter(None, (process / "environ").read_bytes().split(b"\0"))
        paths = subprocess.check_output(
            [python, "-c", _PRINT_PACKAGE_PATHS],
            cwd=process / "cwd",
            env=dict(variable.partition(b"=")[::2] for variable in variables),
            text=True,
        )
        return all(Path(path).is_relative_to(self.folder) for path in paths.splitlines())

    def site(self, app: str = "todo") -> Path:
        """Return a site with one of this version's apps, made by this version's builder."""
        site = self.folder / "build" / f"site-{app}"
        with _once(site) as is_needed:
            if is_needed:
                build = ["web", "build", f"apps/{app}", "--local", "--out", str(site)]
                # With -E, no PYTHONPATH can put other code into the cached site.
                command = [str(self.python), "-E", "-m", "wraft", *build]
                subprocess.run(command, cwd=self.folder, check=True)
        return site


def old_version(commit: str = RELEASED) -> OldVersion:
    """Return a commit of this repository, which is installed on first use.

    :raises RuntimeError: the git history lacks the commit
    """
    version = OldVersion(ROOT / "build/old-versions" / commit[:8])
    with _once(version.folder) as is_needed:
        if is_needed:
            _extract(commit, version.folder)
            _install(version)
    return version


@contextmanager
def _once(folder: Path) -> Iterator[bool]:
    """Lock a cached folder, and yield whether the block must fill it.

    The remains of an interrupted attempt are removed first.
    """
    folder.parent.mkdir(parents=True, exist_ok=True)
    stamp = folder / ".complete"
    with FileLock(f"{folder}.lock"):
        is_needed = not stamp.exists()
        if is_needed:
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
        yield is_needed
        stamp.touch()


def _extract(commit: str, folder: Path) -> None:
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=False)
    if archive.returncode != 0:
        raise RuntimeError(
            f"Cannot read commit {commit} from the git history. In a shallow clone, run "
            f"`git fetch --unshallow`. git says: {os.fsdecode(archive.stderr).strip()}"
        )
    subprocess.run(["tar", "-x"], input=archive.stdout, cwd=folder, check=True)
    # Otherwise its builder would find the checkout's history, and demand the releases in that.
    subprocess.run(["git", "init", "--quiet"], cwd=folder, check=True)


def _install(version: OldVersion) -> None:
    folder = version.folder
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder / ".venv"], check=True)
    install = [
        find_uv_bin(),
        "pip",
        "install",
        "--quiet",
        "--no-deps",
        f"--python={version.python}",
    ]
    locked = ["--require-hashes", "-r", "requirements/dev.txt"]
    subprocess.run([*install, *locked], cwd=folder, check=True)
    projects = [*folder.glob("packages/*/pyproject.toml"), *folder.glob("apps/*/pyproject.toml")]
    editable = [f"--editable={project.parent}" for project in projects]
    subprocess.run([*install, "--no-build-isolation", *editable], cwd=folder, check=True)
