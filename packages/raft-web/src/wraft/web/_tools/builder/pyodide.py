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

_MUST_HAVE: Final = {
    "pyodide": "pyodide.mjs",
    "mqtt": "dist/mqtt.esm.js",
    "preact": "dist/preact.mjs",
}
"""A file in each package, used to tell it from an unrelated package of the same name."""


class Pyodide(NamedTuple):
    """The npm package `pyodide` and its build cache, as returned by `open_pyodide`."""

    folder: Path
    version: str  # "314.0.7"
    python: str  # "3.14.2"
    abi: str  # "2026_0"
    cache: Path
    say: Say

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
def open_pyodide(root: Path, cache: Path, say: Say) -> Iterator[Pyodide]:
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
        folder = npm_package("pyodide", root, cache, say)
        try:
            info = json.loads((folder / "pyodide-lock.json").read_bytes())["info"]
            version = json.loads((folder / "package.json").read_bytes())["version"]
            pyodide = Pyodide(folder, version, info["python"], info["abi_version"], cache, say)
        except (OSError, ValueError, KeyError) as error:
            raise BuildError(
                f"{folder} does not look like npm's package pyodide ({error!r}): run `npm ci` again"
            ) from None
        yield pyodide


def npm_package(name: str, root: Path, cache: Path, say: Say) -> Path:
    """Return the folder of a package from the nearest `node_modules`, or else from the cache.

    Installs it into the cache if that does not have it. Call it under `open_pyodide`.

    :raises BuildError: npm is missing, or cannot install it
    """
    lock = (_NPM_PROJECT / "package-lock.json").read_bytes()
    pinned = json.loads(lock)["packages"][f"node_modules/{name}"]["version"]
    for folder in (root, *root.parents):
        found = folder / "node_modules" / name
        # A view in JavaScript may use another version of Preact than the shell.
        if (found / _MUST_HAVE[name]).is_file() and (name != "preact" or _version(found) == pinned):
            return found
    place = cache / f"npm-{hashlib.sha256(lock).hexdigest()[:16]}"
    if not place.is_dir():
        say("downloading Pyodide, the Python for browsers, and other packages with npm")
        with tempfile.TemporaryDirectory(dir=cache) as scratch:
            project = shutil.copytree(_NPM_PROJECT, Path(scratch) / "npm")
            npm_install(project)
            project.rename(place)
    return place / "node_modules" / name


def _version(package: Path) -> object:
    return json.loads((package / "package.json").read_bytes())["version"]


def npm_install(folder: Path) -> None:
    """Install the packages in a folder's package-lock.json, without running their scripts.

    :raises BuildError: npm is missing or fails
    """
    npm = shutil.which("npm")
    if npm is None:
        raise BuildError("npm was not found: install Node.js 18 or newer, which includes it")
    options = ("--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error")
    done = subprocess.run(  # noqa: S603  (npm, with the options above)
        [npm, "ci", *options], cwd=folder, capture_output=True, text=True, check=False
    )
    if done.returncode != 0:
        raise BuildError(
            "npm cannot download the packages. Is there a network?\nnpm says:\n  "
            + "\n  ".join(done.stderr.strip().splitlines()[-6:])
        )
