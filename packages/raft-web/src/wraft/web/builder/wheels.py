"""Collects the wheels of the page, and caches them.

It builds those whose source is here, packs what is installed here, and downloads the others.
"""

from __future__ import annotations

import hashlib
import importlib.metadata
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
import zipfile
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from packaging.metadata import Metadata
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name, parse_wheel_filename

from wraft.web.builder.errors import BuildError
from wraft.web.builder.installed import editable_source, read_installed
from wraft.web.builder.project import files_of
from wraft.web.builder.target import Target

try:
    import fcntl
except ImportError:  # on Windows, where two builds at once may disturb each other
    fcntl = None  # type: ignore[assignment]  # checked before use

Say = Callable[[str], None]


class Wheelhouse:
    """Gets wheels for the page.

    :param sources: project folders to build wheels from, by normalised name
    :param given: wheels to use before all others
    :param say: gets a line for each step that takes time
    """

    def __init__(
        self,
        target: Target,
        cache: Path,
        *,
        sources: Mapping[str, Path],
        given: Sequence[Path] = (),
        say: Say,
    ) -> None:
        self._target = target
        self._built = cache / "wheels"
        self._downloads = cache / f"downloads-{target.platform}-{target.short}"
        self._sources = sources
        self._given = {str(parse_wheel_filename(path.name)[0]): path for path in given}
        self._say = say

    def collect(self, names: Iterable[str]) -> list[Path]:
        """Return the wheels of these distributions and of all their dependencies, sorted by name.

        :raises BuildError: one of them cannot be built or downloaded
        """
        found: dict[str, Path] = {}
        wanted = [Requirement(name) for name in names]
        while wanted:
            new: dict[str, Requirement] = {}
            for one in wanted:
                name = str(canonicalize_name(one.name))
                if name not in found:
                    new.setdefault(name, one).extras |= one.extras
            wheels = self._get(new)
            found.update(wheels)
            wanted = [
                requirement
                for name, wheel in wheels.items()
                for requirement in self._requirements(wheel, new[name].extras)
            ]
        return [found[name] for name in sorted(found)]

    def _get(self, wanted: Mapping[str, Requirement]) -> dict[str, Path]:
        got = {name: self._given[name] for name in wanted if name in self._given}
        build = {name: folder for name in wanted.keys() - got if (folder := self._source(name))}
        got.update(self._build(build))
        got.update(self._pack([one for name, one in wanted.items() if name not in got]))
        got.update(self._download([one for name, one in wanted.items() if name not in got]))
        return got

    def _requirements(self, wheel: Path, extras: set[str]) -> list[Requirement]:
        environments = [{**self._target.markers(), "extra": extra} for extra in ("", *extras)]
        return [
            one
            for one in _metadata(wheel).requires_dist or ()
            if one.marker is None or any(one.marker.evaluate(where) for where in environments)
        ]

    def _source(self, name: str) -> Path | None:
        return self._sources.get(name) or editable_source(name)

    # --- from source ----------------------------------------------------------------------------

    def _build(self, folders: Mapping[str, Path]) -> dict[str, Path]:
        """Build the wheels whose sources have changed since the last build."""
        places = {
            name: self._built / f"{name}-{_fingerprint(folder)}" for name, folder in folders.items()
        }
        for name, folder in folders.items():
            if not places[name].is_dir():
                self._say(f"building the wheel of {name}")
                self._built.mkdir(parents=True, exist_ok=True)
                with tempfile.TemporaryDirectory(dir=self._built) as scratch:
                    self._store(_build_wheel(name, folder, Path(scratch)), places[name])
        return {name: next(place.glob("*.whl")) for name, place in places.items()}

    def _store(self, wheel: Path, place: Path) -> None:
        """Move a wheel into the cache atomically, and remove earlier ones of its project."""
        name = place.name.rpartition("-")[0]
        for old in self._built.glob(f"{name}-{'?' * 16}"):
            shutil.rmtree(old)
        partial = wheel.parent / place.name
        partial.mkdir()
        wheel.rename(partial / wheel.name)
        partial.rename(place)

    # --- from what is installed here ------------------------------------------------------------

    def _pack(self, wanted: Iterable[Requirement]) -> dict[str, Path]:
        """Pack the distributions that are installed here and run on any Python."""
        got: dict[str, Path] = {}
        for requirement in wanted:
            name = str(canonicalize_name(requirement.name))
            if (installed := read_installed(name)) is None or not _is_installed(requirement):
                continue
            place = self._built / f"{name}-{installed.fingerprint}"
            if not place.is_dir():
                self._built.mkdir(parents=True, exist_ok=True)
                with tempfile.TemporaryDirectory(dir=self._built) as scratch:
                    self._store(installed.write(Path(scratch)), place)
            got[name] = next(place.glob("*.whl"))
        return got

    # --- from the package index -----------------------------------------------------------------

    def _download(self, wanted: Sequence[Requirement]) -> dict[str, Path]:
        got: dict[str, Path] = {}
        missing: dict[str, str] = {}
        for requirement in wanted:
            name = str(canonicalize_name(requirement.name))
            pin = _pin(requirement)
            cached = self._cached(name, pin)
            if cached is not None:
                got[name] = cached
            else:
                missing[name] = pin
        if not missing:
            return got
        self._say(f"downloading {', '.join(sorted(missing.values()))}")
        self._downloads.mkdir(parents=True, exist_ok=True)
        command = ["download", "--no-deps", "--only-binary=:all:"]
        command += ["--platform", f"{self._target.platform}_{self._target.arch}"]
        command += ["--python-version", self._target.short, "--implementation", "cp"]
        command += ["--abi", f"cp{self._target.short}", "--dest", str(self._downloads)]
        _pip(
            [*command, *missing.values()],
            f"The download of {', '.join(missing.values())} for Python {self._target.python} in "
            "the browser",
            "Is there a network? A package that is in no index must be installed here, or in "
            "--wheels. A package that is not pure Python needs a "
            f"wheel for {self._target.platform}_{self._target.arch}.",
        )
        for name, pin in missing.items():
            wheel = self._cached(name, pin)
            if wheel is None:
                raise BuildError(f"pip downloaded {pin}, but {self._downloads} has no such wheel")
            got[name] = wheel
        return got

    def _cached(self, name: str, pin: str) -> Path | None:
        specifier = Requirement(pin).specifier
        candidates = []
        for path in self._downloads.glob("*.whl"):
            wheel_name, version, *_ = parse_wheel_filename(path.name)
            if wheel_name == name and specifier.contains(version, prereleases=True):
                candidates.append((version, path))
        return max(candidates)[1] if candidates else None


@contextmanager
def exclusive(cache: Path) -> Iterator[None]:
    """Lock the cache: each build removes outdated files, which another one may still need."""
    cache.mkdir(parents=True, exist_ok=True)
    with (cache / "lock").open("w") as file:
        if fcntl is not None:
            fcntl.flock(file, fcntl.LOCK_EX)
        yield


def _metadata(wheel: Path) -> Metadata:
    with zipfile.ZipFile(wheel) as archive:
        name = next(one for one in archive.namelist() if one.endswith(".dist-info/METADATA"))
        return Metadata.from_email(archive.read(name), validate=False)


def _pin(requirement: Requirement) -> str:
    """Pin the version that is installed here, so that the page runs what the tests ran."""
    if _is_installed(requirement):
        return f"{requirement.name}=={importlib.metadata.version(requirement.name)}"
    return f"{requirement.name}{requirement.specifier}"


def _is_installed(requirement: Requirement) -> bool:
    """Whether a version is installed here that satisfies the requirement."""
    try:
        version = importlib.metadata.version(requirement.name)
    except importlib.metadata.PackageNotFoundError:
        return False
    return requirement.specifier.contains(version, prereleases=True)


def _fingerprint(folder: Path) -> str:
    """A digest of all files that the wheel is made of."""
    digest = hashlib.sha256()
    for path in files_of(folder):
        digest.update(f"{path.relative_to(folder)}\0{path.stat().st_size}\0".encode())
        digest.update(path.read_bytes())
    return digest.hexdigest()[:16]


_BUILD: Final = """
import functools, importlib, sys
module, _, path = sys.argv[1].partition(":")
names = path.split(".") if path else ()
backend = functools.reduce(getattr, names, importlib.import_module(module))
backend.build_wheel(sys.argv[2])
"""


def _build_wheel(name: str, folder: Path, into: Path) -> Path:
    """Call the project's build backend (PEP 517) as it is installed here, without isolation."""
    pyproject = tomllib.loads((folder / "pyproject.toml").read_text(encoding="utf-8"))
    backend = pyproject.get("build-system", {}).get("build-backend", "setuptools.build_meta")
    done = subprocess.run(  # noqa: S603  (Python, with the script above)
        [sys.executable, "-c", _BUILD, backend, str(into)],
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode != 0:
        lines = done.stderr.strip().splitlines()
        raise BuildError(
            f"The wheel of {name} ({folder}) cannot be built with {backend}:\n  "
            + "\n  ".join(lines[-3:])
        )
    return next(into.glob("*.whl"))


def _pip(arguments: Sequence[str], what: str, hint: str) -> None:
    command = [sys.executable, "-m", "pip", "--disable-pip-version-check", "--quiet", "--no-input"]
    done = subprocess.run(  # noqa: S603  (pip, with the arguments above)
        [*command, *arguments], capture_output=True, text=True, check=False
    )
    if done.returncode != 0:
        output = (done.stderr or done.stdout).strip().splitlines()
        errors = [line for line in output if re.search(r"ERROR:|\w(Error|Exception): ", line)]
        raise BuildError(
            f"{what} failed. {hint}\npip says:\n  " + "\n  ".join((errors or output)[-6:])
        )
