"""Collects a page's wheels. uv resolves their versions, which a lock file then pins.

A *local* package is on this machine, as a project folder or a wheel, or installed from either.
uv is told where each one is, so it never looks up these names in an index. All other packages
come from an index, and the lock file records their versions and hashes.
"""

from __future__ import annotations

import codecs
import hashlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from importlib.metadata import Distribution, PathDistribution, distributions
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit
from urllib.request import url2pathname

from packaging.utils import canonicalize_name, parse_wheel_filename
from uv import find_uv_bin

from wraft.core.unstable import RELEASES, read_text
from wraft.web._tools.builder import BuildError, concurrently
from wraft.web._tools.builder.project import files_of, is_hidden, private_in, sources_of
from wraft.web._tools.builder.pyodide import Pyodide

LOCK: Final = "wraft.lock"
"""The name of an app's lock file. Its format is that of `requirements.txt`."""

_HEADER: Final = """\
# The packages that the page takes from an index. `wraft web` writes this file: commit it.
# Delete it to get the versions that are installed here, or else the newest ones.
"""
_ENTRY: Final = re.compile(r"^([\w.-]+)(?:==| @ )(?:.*\\\n)*.*\n?", re.MULTILINE)
"""A package in uv's output and in a lock file: its name, its version or address, its hashes."""

_OURS: Final = re.compile(r"wraft(-.*)?")
"""Names that are always local, because someone else may own them in an index."""

_OF_THE_INSTALLER: Final = re.compile(
    r"\.dist-info/(INSTALLER|RECORD|REQUESTED|direct_url\.json|uv_\w+\.json)$"
)


class Wheelhouse:
    """Gets wheels for the page, and caches them.

    :param sources: project folders to build wheels from, by normalised name
    :param given: wheels to use before all others
    """

    def __init__(
        self, pyodide: Pyodide, sources: Mapping[str, Path], given: Iterable[Path] = ()
    ) -> None:
        self._pyodide = pyodide
        self._local = {**sources, **{_name(wheel): wheel.resolve() for wheel in given}}
        """The folder or the wheel of each local package."""
        self._installed: dict[str, str] = {}
        """The version of each other package that is installed here."""
        for found in distributions():
            self._add_installed(found)

    def collect(self, needs: Mapping[Path, Sequence[str]]) -> list[Path]:
        """Return the wheels that fulfil all requirements, with their dependencies, sorted by name.

        Writes any lock file that is missing or out of date. If the lock files disagree about a
        package, the page gets the newest version that satisfies all requirements.

        :param needs: requirements, by their lock file
        :raises BuildError: they contradict each other, or a wheel cannot be built or downloaded
        """
        locked = [wheel for lock, wanted in needs.items() for wheel in self._lock(lock, wanted)]
        return self.select(
            [requirement for wanted in needs.values() for requirement in wanted], locked
        )

    def select(self, wanted: Sequence[str], among: Sequence[Path]) -> list[Path]:
        """Like `collect`, but from these wheels and the local packages alone."""
        chosen = self._resolve_offline(wanted, among)
        by_pin = {
            f"{_name(wheel)}=={parse_wheel_filename(wheel.name)[1]}": wheel for wheel in among
        }

        def wheel_of(name: str) -> Path:
            return self._local_wheel(name) if name in self._local else by_pin[chosen[name].strip()]

        return concurrently(wheel_of, sorted(chosen))

    def check_releases(self, name: str, source: Path, among: Sequence[Path]) -> None:
        """Check that the page gets an app's releases, and the packages that they import.

        :param source: the app's folder `src`
        :raises BuildError: it does not
        """
        own = zipfile.Path(self._local_wheel(name))
        modules = set(sys.stdlib_module_names)
        for wheel in self.select([name, "wraft-web"], among):
            modules |= {entry.name.partition(".")[0] for entry in zipfile.Path(wheel).iterdir()}
        for path in source.glob(f"*/{RELEASES}/**/*.py"):
            packed = own / path.relative_to(source).as_posix()
            text = read_text(path, BuildError)
            if not packed.exists() or packed.read_text("utf-8-sig", "replace") != text:
                if self._local[name].is_dir():  # The cache does not notice a changed .gitignore.
                    shutil.rmtree(self._local_wheel(name).parent)
                raise BuildError(
                    f"The wheel of {name} lacks {path}. Make sure that neither .gitignore nor "
                    "pyproject.toml excludes it, and that --wheels has no older wheel of the app"
                )
            for module in re.findall(r"^(?:from|import) (\w+)", text, re.MULTILINE):
                if module not in modules:
                    raise BuildError(f"{path} imports {module}: keep it in the app's dependencies")

    # --- the lock file --------------------------------------------------------------------------

    def _lock(self, lock: Path, wanted: Sequence[str]) -> list[Path]:
        """Update the lock file to match the requirements, and return its wheels."""
        old = _entries(read_text(lock, BuildError)) if lock.is_file() else {}
        old = {name: entry for name, entry in old.items() if name not in self._local}
        wheels = self._download(old, lock)
        try:
            new = self._resolve_offline(wanted, wheels)
        except BuildError:
            new = self._resolve_in_index(wanted, old, lock)
        # A version that stays keeps its hashes, whatever the index says now.
        kept = {entry.split()[0]: entry for entry in old.values()}
        new = {
            name: kept.get(entry.split()[0], entry)
            for name, entry in new.items()
            if name not in self._local
        }
        wheels = self._download(new, lock)
        if new != old:
            self._pyodide.say(f"writing {lock}")
            lock.write_text(_HEADER + "".join(new.values()), encoding="utf-8")
        return wheels

    def _resolve_offline(self, wanted: Sequence[str], wheels: Sequence[Path]) -> dict[str, str]:
        options = ["--offline", "--no-index", "--no-config", "--prerelease=allow"]
        options += [f"--find-links={wheel.parent.as_uri()}" for wheel in wheels]
        return self._resolve(wanted, options)

    def _resolve_in_index(
        self, wanted: Sequence[str], old: Mapping[str, str], lock: Path
    ) -> dict[str, str]:
        """Prefer the locked versions, then the installed ones: the page runs what the tests ran."""
        self._pyodide.say(f"choosing versions for {', '.join(wanted)}")
        preferred = {name: f"{name}=={version}\n" for name, version in self._installed.items()}
        return self._resolve(wanted, ["--generate-hashes"], {**preferred, **old}.values(), lock)

    def _resolve(
        self,
        wanted: Sequence[str],
        options: Sequence[str],
        preferred: Iterable[str] = (),
        lock: Path | None = None,
    ) -> dict[str, str]:
        """Let uv choose versions; return an entry for each package."""
        places = [f"{name} @ {place.resolve().as_uri()}\n" for name, place in self._local.items()]
        with tempfile.TemporaryDirectory() as scratch:
            constraints = Path(scratch, "local.txt")
            output = Path(scratch, "chosen.txt")
            constraints.write_text("".join(places), encoding="utf-8")
            output.write_text("".join(preferred), encoding="utf-8")  # uv keeps what it can of it
            command = ["compile", "-", f"--constraints={constraints.as_uri()}", *options]
            command += [f"--output-file={output}", "--no-annotate", "--no-sources"]
            # Only the folders here may run code, for metadata that their build backend computes.
            command += [f"--no-binary={name}" for name, at in self._local.items() if at.is_dir()]
            command += ["--no-build-isolation"]
            self._uv(command, wanted, f"No packages fit {', '.join(wanted)} in a page.", lock)
            return _entries(output.read_text(encoding="utf-8"))

    def _download(self, entries: Mapping[str, str], lock: Path) -> list[Path]:
        """Return the wheels of a lock file's entries. uv checks each download against its hashes.

        uv has no download-only command, so it installs the packages and we repack them.
        """
        for name, entry in entries.items():
            if _OURS.fullmatch(name) or not entry.startswith(f"{name}=="):
                raise BuildError(
                    f"The page needs {name}, which must not come from an index: install it here "
                    "from its folder, or pass its wheel with --wheels"
                )
        cache = self._pyodide.cache / f"downloads-{self._pyodide.version}"
        places = {
            name: cache / f"{name}-{_digest({name: entries[name].encode()})}" for name in entries
        }
        missing = [entries[name] for name, place in places.items() if not place.is_dir()]
        if missing:
            self._pyodide.say(f"downloading {', '.join(entry.split()[0] for entry in missing)}")
            with tempfile.TemporaryDirectory() as prefix:
                command = ["install", "-r", "-", "--require-hashes", "--no-deps"]
                command += ["--prefix", prefix]
                self._uv(command, missing, f"The packages of {lock} cannot be downloaded.", lock)
                site_packages = min(Path(prefix).rglob("*.dist-info"), key=lambda at: len(at.parts))
                for found in distributions(path=[str(site_packages.parent)]):
                    _store(places[canonicalize_name(found.name)], _packer(found, _files(found)))
        return [next(place.glob("*.whl")) for place in places.values()]

    def _uv(
        self, arguments: Sequence[str], lines: Iterable[str], failure: str, lock: Path | None
    ) -> None:
        """Run `uv pip` for the page's Python, with `lines` as its input.

        :param lock: the lock file, beside which uv looks for its settings; None without an index
        """
        command = [find_uv_bin(), "pip", *arguments, "--quiet", "--only-binary=:all:"]
        command += [f"--python-platform=wasm32-pyemscripten_{self._pyodide.abi}"]
        command += [f"--python-version={self._pyodide.python}"]
        command += [f"--python={sys.executable}", "--no-python-downloads"]
        if lock is None:
            environment = {name: text for name, text in os.environ.items() if name[:3] != "UV_"}
            advice = ""
        else:
            environment = dict(os.environ)
            advice = (
                "\nA package that is not in an index must be installed here from its folder or "
                "wheel, or passed with --wheels. One that is not pure Python needs a wheel for "
                f"pyemscripten_{self._pyodide.abi}_wasm32."
            )
            if _only_pip_has_an_index():
                self._pyodide.say(
                    "uv does not use the index that is set for pip: set UV_DEFAULT_INDEX to it"
                )
        done = subprocess.run(  # noqa: S603  (uv, with the arguments above)
            command,
            input="\n".join(lines),
            cwd=lock and lock.parent,
            env=environment,
            capture_output=True,
            encoding="utf-8",
            check=False,
        )
        if done.returncode != 0:
            raise BuildError(f"{failure} uv says:\n{done.stderr.rstrip()}{advice}")

    # --- local packages -------------------------------------------------------------------------

    def _add_installed(self, found: Distribution) -> None:
        name = canonicalize_name(found.name or "")
        if not name or name in self._local or name in self._installed:
            return
        origin = json.loads(found.read_text("direct_url.json") or "{}")
        if origin.get("dir_info", {}).get("editable"):
            self._local[name] = Path(url2pathname(urlsplit(origin["url"]).path))
        elif (origin or _OURS.fullmatch(name)) and _tag(found).endswith("-any") and found.files:
            files = _files(found)
            self._local[name] = self._cached(name, _digest(files), _packer(found, files))
        else:
            self._installed[name] = found.version

    def _local_wheel(self, name: str) -> Path:
        """Return the wheel of a local package. Builds it if its sources have changed."""
        place = self._local[name]
        if not place.is_dir():
            return place

        def build(into: Path) -> None:
            self._pyodide.say(f"building the wheel of {name}")
            with _without_bom(place) as folder:
                _build_wheel(name, folder, into)
            (wheel,) = into.glob("*.whl")
            root = zipfile.Path(io.BytesIO(wheel.read_bytes()))
            found = PathDistribution(
                next(entry for entry in root.iterdir() if ".dist-info" in entry.name)
            )
            packed = _files(found)
            # A build backend may change the path of a file, so its content counts too.
            sources = filter(Path.is_file, {*files_of(place), *sources_of(place)})
            secrets = {source.read_bytes() for source in sources} - {b"", *files.values()}
            private = [
                name for name in packed if is_hidden(name) or is_private(place / "src" / name)
            ]
            private += [name for name in packed if packed[name] in secrets and name not in private]
            if private:
                self._pyodide.say(f"leaving out hidden or git-ignored files: {', '.join(private)}")
                wheel.unlink()
                _packer(found, {name: packed[name] for name in packed if name not in private})(into)

        is_private = private_in(place)
        public = (path for path in files_of(place) if not is_private(path))
        files = {path.relative_to(place).as_posix(): path.read_bytes() for path in public}
        return self._cached(name, _digest(files), build)

    def _cached(self, name: str, digest: str, write: Callable[[Path], None]) -> Path:
        """Return a local package's wheel from the cache, where it replaces the earlier one."""
        place = self._pyodide.cache / "wheels" / f"{name}-{digest}"
        if not place.is_dir():
            for earlier in place.parent.glob(f"{name}-{'[0-9a-f]' * len(digest)}"):
                shutil.rmtree(earlier)
            _store(place, write)
        return next(place.glob("*.whl"))


def _name(wheel: Path) -> str:
    return parse_wheel_filename(wheel.name)[0]


def _entries(text: str) -> dict[str, str]:
    return {entry[1]: entry[0].rstrip() + "\n" for entry in _ENTRY.finditer(text)}


def _only_pip_has_an_index() -> bool:
    """Whether pip is configured with an index, but no environment variable sets one for uv."""
    if any(re.fullmatch(r"UV_\w*INDEX(_URL)?", name) for name in os.environ):
        return False
    command = [sys.executable, "-m", "pip", "config", "list"]
    settings = subprocess.run(command, capture_output=True, check=False)  # noqa: S603  (pip)
    return b"index-url" in settings.stdout


def _digest(files: Mapping[str, bytes]) -> str:
    digest = hashlib.sha256()
    for name, content in files.items():
        digest.update(f"{name}\0{len(content)}\0".encode() + content)
    return digest.hexdigest()[:16]


def _store(place: Path, write: Callable[[Path], None]) -> None:
    """Make a folder of the cache atomically; `write` puts a wheel into the folder that it gets."""
    place.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=place.parent) as scratch:
        partial = Path(scratch, place.name)
        partial.mkdir()
        write(partial)
        partial.rename(place)


def _files(found: Distribution) -> dict[str, bytes]:
    """The files of an installed distribution's wheel, without commands and siblings' paths."""
    return {
        path.as_posix(): re.sub(rb"(-Dist: wraft-\S+) ?@ \S+", rb"\1", path.read_binary())
        for path in sorted(found.files or ())
        if not {"..", "__pycache__"} & set(path.parts)
        and not _OF_THE_INSTALLER.search(path.as_posix())
    }


def _tag(found: Distribution) -> str:
    """The end of the name of an installed distribution's wheel: "py2.py3-none-any"."""
    tags = re.findall(r"^Tag: (\S+)-(\S+)-(\S+)", found.read_text("WHEEL") or "", re.MULTILINE)
    return "-".join(".".join(sorted(set(parts))) for parts in zip(*tags, strict=True))


def _packer(found: Distribution, files: Mapping[str, bytes]) -> Callable[[Path], None]:
    """Return a function that reproducibly repacks an installed distribution as a wheel."""
    metadata = next(path for path in files if re.fullmatch(r"[^/]+\.dist-info/METADATA", path))
    record = metadata.removesuffix("METADATA") + "RECORD"
    listed = "".join(f'"{path}",,\n' for path in (*files, record))

    def write(into: Path) -> None:
        name = canonicalize_name(found.name).replace("-", "_")
        with zipfile.ZipFile(into / f"{name}-{found.version}-{_tag(found)}.whl", "w") as wheel:
            for path, content in {**files, record: listed.encode()}.items():
                wheel.writestr(zipfile.ZipInfo(path), content, zipfile.ZIP_DEFLATED)

    return write


@contextmanager
def _without_bom(folder: Path) -> Iterator[Path]:
    """Yield a project, or a copy if its pyproject.toml has a BOM, which build backends reject."""
    settings = (folder / "pyproject.toml").read_bytes()
    if not settings.startswith(codecs.BOM_UTF8):
        yield folder
        return
    with tempfile.TemporaryDirectory() as scratch:
        copy = Path(scratch, folder.name)
        for file in filter(Path.is_file, {*files_of(folder), *folder.iterdir()}):
            target = copy / file.relative_to(folder)
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, target)
        (copy / "pyproject.toml").write_bytes(settings.removeprefix(codecs.BOM_UTF8))
        yield copy


def _build_wheel(name: str, folder: Path, into: Path) -> None:
    """Call the project's build backend as it is installed here, without isolation."""
    command = [find_uv_bin(), "build", "--wheel", "--no-build-isolation", "--no-config"]
    command += ["--no-sources", f"--python={sys.executable}", f"--out-dir={into}", str(folder)]
    done = subprocess.run(command, capture_output=True, encoding="utf-8", check=False)  # noqa: S603  (uv)
    if done.returncode != 0:
        output = "\n  ".join(done.stderr.strip().splitlines()[-8:])
        raise BuildError(f"The wheel of {name} ({folder}) cannot be built:\n  {output}")
