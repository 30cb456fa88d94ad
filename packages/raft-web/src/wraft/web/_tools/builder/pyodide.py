"""Installs Pyodide and the pages' other npm packages, and runs Pyodide in Node.js."""

from __future__ import annotations

import hashlib
import json
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final, NamedTuple

from filelock import FileLock, Timeout

from wraft.web._tools.builder import BuildError, Say

_NPM_PROJECT: Final = Path(__file__).with_name("npm")
"""Pins the versions, with hashes."""


class Pyodide(NamedTuple):
    """The npm package `pyodide` and its build cache, as returned by `open_pyodide`."""

    folder: Path
    version: str  # "314.0.7"
    python: str  # "3.14.2"
    abi: str  # "2026_0"
    cache: Path
    say: Say

    def npm_package(self, name: str) -> Path:
        """Return the folder of another package that was installed with Pyodide."""
        return self.folder.with_name(name)

    def run(self, name: str, given: Any) -> None:
        """Run a script in this folder; it reads `given` as JSON from its standard input.

        :raises BuildError: there is no Node.js, or the script failed
        """
        node = shutil.which("node")
        if node is None:
            raise BuildError("Node.js was not found: install it, with npm")
        script = Path(__file__).with_name(name)
        done = subprocess.run(  # noqa: S603  (Node.js, with a script of this package)
            [node, str(script), str(self.folder.resolve())],
            input=json.dumps(given),
            capture_output=True,
            text=True,
            check=False,
        )
        if done.returncode != 0:
            # Node.js shows the line that failed, and Pyodide's lines are very long.
            lines = [line[:200] for line in done.stderr.strip().splitlines()]
            raise BuildError(
                f"{self.folder} does not run in Node.js ({node}), which must be version 18 or "
                "newer:\n  " + "\n  ".join(lines[-6:])
            )


@contextmanager
def open_pyodide(cache: Path, say: Say) -> Iterator[Pyodide]:
    """Get Pyodide, and lock the cache: each build removes files that another one may still need.

    :raises BuildError: npm is missing, or cannot install it
    """
    cache.mkdir(parents=True, exist_ok=True)
    lock = FileLock(cache / "lock")
    try:
        held = lock.acquire(blocking=False)
    except Timeout:
        say(f"waiting for another build that uses {cache}")
        held = lock.acquire()
    with held:
        folder = _install_locked(cache, say) / "pyodide"
        try:
            info = json.loads((folder / "pyodide-lock.json").read_bytes())["info"]
            version = json.loads((folder / "package.json").read_bytes())["version"]
            pyodide = Pyodide(folder, version, info["python"], info["abi_version"], cache, say)
        except (OSError, ValueError, KeyError) as error:
            raise BuildError(
                f"The copy of Pyodide in the cache is damaged ({error!r}): delete {cache}"
            ) from None
        yield pyodide


def _install_locked(cache: Path, say: Say) -> Path:
    """Install the locked npm packages into the cache if necessary, and return their parent folder.

    A project's own `node_modules` is never used. The build runs these packages and ships them, and
    only npm can check them against the lock, whose hashes are those of the archives.
    """
    lock = (_NPM_PROJECT / "package-lock.json").read_bytes()
    place = cache / f"npm-{hashlib.sha256(lock).hexdigest()[:16]}"
    if not place.is_dir():
        say("downloading Pyodide, the Python for browsers, and other packages with npm")
        with tempfile.TemporaryDirectory(dir=cache) as scratch:
            project = shutil.copytree(_NPM_PROJECT, Path(scratch) / "npm")
            npm_install(project)
            project.rename(place)
    return place / "node_modules"


def npm_install(folder: Path) -> None:
    """Install the packages in a folder's package-lock.json, without running their scripts.

    :raises BuildError: npm is missing or fails
    """
    npm = shutil.which("npm")
    if npm is None:
        raise BuildError("npm was not found: install Node.js 26 or newer, which includes it")
    options = ("--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
    done = subprocess.run(  # noqa: S603  (npm, with the options above)
        [npm, "ci", *options, "--loglevel=error"],
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode != 0:
        raise BuildError(
            "npm cannot download the packages. Is there a network?\nnpm says:\n  "
            + "\n  ".join(done.stderr.strip().splitlines()[-6:])
        )
