"""Runs a module of this repository in Pyodide, with Node.js.

`python -m tools.in_pyodide MODULE [ARGUMENT...]` awaits `MODULE.main(arguments)` and exits with the
status that it returns. It uses the sources of this working tree. Wheels of other projects are
downloaded once, into `build`. Pages cannot read folders, so they get the files as a `bundle`.
"""

import argparse
import hashlib
import io
import shutil
import subprocess
import sys
import zipfile
from collections.abc import Sequence
from pathlib import Path

from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.pyodide import open_pyodide
from wraft.web._tools.builder.wheels import Wheelhouse

ROOT = Path(__file__).resolve().parent.parent
CACHE = ROOT / "build" / "wraft-web"
NEEDED = ("msgspec", "anyio")
BUNDLED = (
    "packages/*/src",
    "apps/visualization/src",
    "tests",
    "tools",
    "pyproject.toml",
    "docs/**/*.md",
)
"""The files of a bundle: those that the tests of `wraft.core` need."""


def unpack_wheels(names: Sequence[str]) -> Path:
    """Return a folder with these distributions and their dependencies.

    :raises BuildError: a wheel cannot be downloaded
    """
    with open_pyodide(CACHE, print) as pyodide:
        # A new lock file after each `make lock`: it gets the versions that are installed here.
        key = hashlib.sha256((ROOT / "requirements/dev.txt").read_bytes() + str(names).encode())
        wheels = Wheelhouse(pyodide, {}).collect({CACHE / f"{key.hexdigest()[:16]}.lock": names})
        digest = hashlib.sha256("\n".join(wheel.name for wheel in wheels).encode())
        site = ROOT / "build" / "pyodide-sites" / digest.hexdigest()[:16]
        if not site.is_dir():
            incomplete = site.with_suffix(".incomplete")
            shutil.rmtree(incomplete, ignore_errors=True)
            for wheel in wheels:
                with zipfile.ZipFile(wheel) as archive:
                    archive.extractall(incomplete)
            incomplete.rename(site)
    return site


def command(module: str, arguments: Sequence[str], *, packages: Sequence[str] = ()) -> list[str]:
    """Return the command that runs `module`.

    :param packages: distributions that it needs
    :raises BuildError: a wheel cannot be downloaded, or npm's packages are not installed
    """
    script = Path(__file__).with_suffix(".mjs")
    site = unpack_wheels([*NEEDED, *packages])
    return ["node", str(script), str(ROOT), str(site), module, *arguments]


def bundle(packages: Sequence[str]) -> bytes:
    """Return a zip file with the folders `repo` (sources) and `site` (unpacked wheels).

    :raises BuildError: a wheel cannot be downloaded, or npm's packages are not installed
    """
    site = unpack_wheels([*NEEDED, *packages])
    files = {f"site/{file.relative_to(site)}": file for file in site.rglob("*")}
    for pattern in BUNDLED:
        for part in ROOT.glob(pattern):
            inside = [part, *part.rglob("*")]
            files |= {f"repo/{file.relative_to(ROOT)}": file for file in inside}
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name, file in files.items():
            if file.is_file():
                archive.write(file, name)
    return packed.getvalue()


def main() -> int:
    """Run the module; return its exit status."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("module")
    parser.add_argument("arguments", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    try:
        arguments = command(options.module, options.arguments)
    except BuildError as error:
        print(f"in_pyodide: {error}", file=sys.stderr)
        return 1
    return subprocess.run(arguments, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
