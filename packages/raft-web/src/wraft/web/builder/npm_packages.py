"""Finds the npm packages of which pages are made, or installs them."""

from __future__ import annotations

import hashlib
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Final

from wraft.web.builder.errors import BuildError

_PROJECT: Final = Path(__file__).with_name("npm")
"""Pins the versions, with hashes."""


def get_pyodide(root: Path, cache: Path, say: Callable[[str], None]) -> Path:
    """Return the folder of `pyodide`, the Python of the pages. See `_get`."""
    return _get("pyodide", "pyodide.mjs", root, cache, say)


def get_mqtt_client(root: Path, cache: Path, say: Callable[[str], None]) -> Path:
    """Return the file of MQTT.js, with which pages use an MQTT broker. See `_get`."""
    return _get("mqtt", "dist/mqtt.esm.js", root, cache, say) / "dist" / "mqtt.esm.js"


def get_qr_reader(root: Path, cache: Path, say: Callable[[str], None]) -> Path:
    """Return the folder of `qr`, with which pages read QR codes. See `_get`."""
    return _get("qr", "decode.js", root, cache, say)


def _get(name: str, file: str, root: Path, cache: Path, say: Callable[[str], None]) -> Path:
    """Return the folder of a package from the nearest `node_modules`, or else from the cache.

    Installs it into the cache if that does not have it. Call it under `wheels.exclusive`.

    :param file: a file that the package must have
    :raises BuildError: npm is missing, or cannot install it
    """
    for folder in (root, *root.parents):
        found = folder / "node_modules" / name
        if (found / file).is_file():
            return found
    lock = (_PROJECT / "package-lock.json").read_bytes()
    place = cache / f"npm-{hashlib.sha256(lock).hexdigest()[:16]}"
    if not place.is_dir():
        say("downloading Pyodide, the Python for browsers, and other packages with npm")
        with tempfile.TemporaryDirectory(dir=cache) as scratch:
            _install(Path(scratch) / "npm")
            (Path(scratch) / "npm").rename(place)
    return place / "node_modules" / name


def _install(folder: Path) -> None:
    npm = shutil.which("npm")
    if npm is None:
        raise BuildError("npm was not found: install Node.js 18 or newer, which has it")
    folder.mkdir()
    for name in ("package.json", "package-lock.json"):
        shutil.copyfile(_PROJECT / name, folder / name)
    options = ("--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error")
    done = subprocess.run(  # noqa: S603  (npm, with the options above)
        [npm, "ci", *options], cwd=folder, capture_output=True, text=True, check=False
    )
    if done.returncode != 0:
        raise BuildError(
            "npm cannot download Pyodide. Is there a network?\nnpm says:\n  "
            + "\n  ".join(done.stderr.strip().splitlines()[-6:])
        )
