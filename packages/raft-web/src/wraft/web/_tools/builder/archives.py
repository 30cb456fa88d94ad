"""Builds the archives from which a page starts Python. `_static/python.mjs` reads them.

A page neither compiles code nor installs wheels. The bytecode must come from Pyodide's own Python,
so the builder runs Pyodide in Node.js.

From the standard library and the shell's wheels, a page gets only the modules that it imports, as
bytecode without sources or docstrings. Pyodide finds them by running the app's import statements.
The remaining modules go into two zip files that are downloaded on demand (`sitecustomize.py`).
The app's own wheels, and those that only the app needs, are included in full.
"""

from __future__ import annotations

import ast
import encodings.aliases
import gzip
import hashlib
import io
import json
import re
import sys
import tempfile
import zipfile
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

import msgspec

from wraft.core.unstable import RELEASES
from wraft.web._tools.builder import WORKERS, concurrently
from wraft.web._tools.builder.page_python import REPORT, Report, check_runs
from wraft.web._tools.builder.pages import static_part
from wraft.web._tools.builder.pyodide import Pyodide

STDLIB: Final = "python_stdlib.zip"
MODULES: Final = "modules.zip"

PACKAGES: Final = "site-packages/"
"""Names in an archive are relative to the folder of the standard library. Wheels go here."""

_HOST_ONLY: Final = (
    REPORT,
    "anyio/_backends/_trio.",
    "wraft/core/_release/authoring/",
    "wraft/web/_locales/",
    "wraft/web/_static/",
    "wraft/web/_tools/",
    "wraft/web/testing.py",
)
"""Files that no page can use."""

_FROZEN: Final = ("importlib/_bootstrap.pyc", "importlib/_bootstrap_external.pyc")
"""Python has these built in under other names, and never reads the files."""

_ALWAYS: Final = (
    "import pyodide.code, pyodide.ffi.wrappers, importlib.machinery, zipimport, random",
    "import encodings.ascii, encodings.cp437, encodings.latin_1, encodings.unicode_escape",
    "import encodings.utf_8_sig, encodings.utf_16, encodings.utf_16_le, _strptime",
    "import traceback\ntry: import os; os.pth\nexcept Exception: traceback.format_exc()",
    "import ast, linecache, tokenize, unicodedata, warnings",
    "import ast; ast.unparse(ast.Pass())",
)
"""Modules that Python imports lazily, for tracebacks, warnings, dates, codecs and fingerprints."""

_IMPORTS_METADATA: Final = re.compile(r"\bimportlib(\.| import )metadata\b")
_READ_METADATA: Final = "import importlib.metadata; importlib.metadata.version('msgspec')"
"""`importlib.metadata` imports its parser only when it is first used."""

_READ_LIBRARIES: Final = "import importlib.metadata; importlib.metadata.packages_distributions()"
"""What a member runs at its start if its State imports a library (`_release.runtime`)."""

_NOT_LIBRARIES: Final = frozenset({"msgspec", "wraft", *sys.stdlib_module_names}) - {"zoneinfo"}
_NAME_AND_VERSION: Final = re.compile(rb"^(?:Name|Version): .*\n", re.MULTILINE)
_REQUIREMENT: Final = re.compile(rb"^Requires-Dist: [^;\n]*\n", re.MULTILINE)

_KEPT: Final = 24
"""How many results of one kind the cache keeps. Several sites may share it."""


class Program(NamedTuple):
    """The shell, or an app."""

    wheels: Sequence[Path]
    imports: Sequence[str]  # statements that import all that it needs
    entry: str = ""  # an app's first module


class Archives(NamedTuple):
    """What pages fetch. Each part changes only if its code does."""

    shared: dict[str, bytes]  # by file name: what the shell imports, of others and of ours
    apps: list[bytes]  # for each app: its wheels, and the other modules that it imports
    left_out: dict[str, bytes]  # by file name: the zips with all modules


def pack(pyodide: Pyodide, shell: Program, apps: Sequence[Program]) -> Archives:
    """Compile and pack the standard library and wheels.

    :raises BuildError: there is no Node.js, Pyodide does not run in it, or it cannot run an app
    """
    library = "/lib/python{}.{}".format(*pyodide.python.split("."))
    folder = f"{library}/{PACKAGES}".rstrip("/")
    stdlib = _Job(pyodide.folder / STDLIB, _compiled(pyodide) / STDLIB, library, lean=True)
    common = [_wheel_job(pyodide, wheel, folder, lean=True) for wheel in shell.wheels]
    own = [[_wheel_job(pyodide, wheel, folder) for wheel in app.wheels] for app in apps]
    wheels = list(dict.fromkeys([*common, *(job for jobs in own for job in jobs)]))
    _compile(pyodide, [stdlib, *wheels])
    for app, jobs in zip(apps, own, strict=True):
        check_runs(app.entry, _contents(jobs), list(map(_report, jobs)), pyodide.python)
    standard = _contents([stdlib])
    packages = _contents(common)
    available = standard | _in_packages(packages)
    programs = [[*_ALWAYS, *shell.imports], *(app.imports for app in apps)]
    shared, *imported = (
        {file: available[file] for file in available if _module_of(file) in names}
        for names in _trace(pyodide, stdlib, wheels, programs)
    )
    ours = {file: shared[file] for file in shared if file.startswith(f"{PACKAGES}wraft/")}
    others = {file: shared[file] for file in shared if file not in ours and file not in _FROZEN}
    others["sitecustomize.py"] = Path(__file__).with_name("sitecustomize.py").read_bytes()
    others[f"left-out/{STDLIB}.txt"] = _module_list(standard)
    ours[f"left-out/{MODULES}.txt"] = _module_list(packages)
    archives = [
        join_files(
            {file: more[file] for file in more if file not in shared}
            | _metadata(common, is_full=_READ_LIBRARIES in app.imports)
            | _in_packages(_contents(jobs))
        )
        for app, more, jobs in zip(apps, imported, own, strict=True)
    ]
    return Archives(
        shared={"library.bin": join_files(others), "wraft.bin": join_files(ours)},
        apps=archives,
        left_out={STDLIB: stdlib.target.read_bytes(), MODULES: _zip(packages)},
    )


def _metadata(jobs: Sequence[_Job], *, is_full: bool) -> dict[str, bytes]:
    """Return what `importlib.metadata` finds of the shell's wheels.

    It comes with the app, because Pyodide would read it as it starts.

    :param is_full: with their modules and requirements, so that a page finds what CPython finds
    """
    found = {}
    for job in jobs:
        with zipfile.ZipFile(job.target) as wheel:
            files = wheel.namelist()
            modules = {module.partition(".")[0] for module in filter(None, map(_module_of, files))}
            for file in files:
                if file.endswith(".dist-info/METADATA"):
                    content = wheel.read(file)
                    found[file] = b"".join(_NAME_AND_VERSION.findall(content)[:2])
                    if is_full:
                        found[file] += b"".join(_REQUIREMENT.findall(content))
                        top_level = file.replace("METADATA", "top_level.txt")
                        found[top_level] = "\n".join(sorted(modules)).encode()
    return _in_packages(found)


def imports_of(wheel: Path) -> list[str]:
    """Return a wheel's imports of other packages, including those inside functions.

    The app's code is parsed, not run. A call that names a codec or a module counts as an import.
    """
    with zipfile.ZipFile(wheel) as archive:
        sources = {name: archive.read(name) for name in archive.namelist() if name.endswith(".py")}
    own = {_module_of(name) for name in sources}
    found: set[str] = set()
    for file, source in sources.items():
        statements = {statement for name, statement in _imports_in(source) if name not in own}
        packages = {statement.split()[1].partition(".")[0] for statement in statements}
        if RELEASES in PurePosixPath(file).parts and packages - _NOT_LIBRARIES:
            found.add(_READ_LIBRARIES)
        found |= statements
    if any(map(_IMPORTS_METADATA.search, found)):
        found.add(_READ_METADATA)
    return sorted(found)


def _imports_in(source: bytes) -> Iterator[tuple[str | None, str]]:
    """Yield the module of each absolute import, and a statement that performs it."""
    try:
        nodes = list(ast.walk(ast.parse(source)))
    except SyntaxError, ValueError:
        return  # for a newer Python: the page downloads what it lacks
    for node in nodes:
        if isinstance(node, ast.Import):
            yield from ((alias.name, f"import {alias.name}") for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and not node.level:
            for alias in node.names:
                yield node.module, f"from {node.module} import {alias.name}"
        elif isinstance(node, ast.Call):
            yield from ((name, f"import {name}") for name in _imported_by(node))


def _imported_by(call: ast.Call) -> Iterator[str]:
    """The modules of calls like `text.encode("cp1252")` and `import_module("csv")`."""
    function = getattr(call.func, "attr", None) or getattr(call.func, "id", "")
    named = [(keyword.arg, keyword.value) for keyword in call.keywords]
    for keyword, value in (*((None, argument) for argument in call.args), *named):
        if not (isinstance(value, ast.Constant) and isinstance(value.value, str)):
            continue
        if function in {"import_module", "__import__"}:
            yield value.value
        elif keyword == "encoding" or function in {"encode", "decode"}:
            codec = encodings.normalize_encoding(value.value.lower())
            yield f"encodings.{encodings.aliases.aliases.get(codec, codec)}"


def unpackable(pyodide: Pyodide, wheels: Sequence[Path], more: Mapping[str, bytes]) -> bytes:
    """Return a zip of the wheels' files, their bytecode and `more`, for a folder on Python's path.

    :raises BuildError: there is no Node.js, or Pyodide does not run in it
    """
    jobs = [_wheel_job(pyodide, wheel, "") for wheel in wheels]
    _compile(pyodide, jobs)
    return _zip({**_contents(jobs), **more})


def snapshot_name(pyodide: Pyodide, shared: Iterable[bytes], preloaded: str) -> str:
    """Return a digest of all that a snapshot of Python's memory depends on."""
    return digest(pyodide.version.encode(), static_part("python.mjs"), preloaded.encode(), *shared)


def make_snapshot(pyodide: Pyodide, name: str, shared: Sequence[Path], preloaded: str) -> bytes:
    """Return the snapshot that a browser would make of these archives.

    :param name: from `snapshot_name`
    :param preloaded: the module to import
    :raises BuildError: there is no Node.js, or Pyodide does not run in it
    """

    def make(target: Path) -> None:
        pyodide.say("making a snapshot of Python's memory")
        config = {"abi": pyodide.abi, "shared": list(map(str, shared)), "preloaded": preloaded}
        pyodide.run("snapshot.mjs", {"config": config, "target": str(target)})

    return _cached(pyodide.cache / "snapshots" / name, make, kept=2).read_bytes()


def gzipped(pyodide: Pyodide, content: bytes) -> bytes:
    """Compress with gzip, or take that from the cache."""
    place = pyodide.cache / "gzip" / digest(content)
    made = _cached(place, lambda target: target.write_bytes(gzip.compress(content, 9, mtime=0)))
    return made.read_bytes()


def brotli(pyodide: Pyodide, name: str, compressed: bytes) -> bytes:
    """Compress the content of a gzip file with brotli, or take that from the cache.

    :raises BuildError: there is no Node.js
    """
    # Quality 11 saves 2 to 4 %, but takes twice as long: too slow for Pyodide's own files.
    quality = 11 if name.endswith(".bin") else 10

    def make(target: Path) -> None:
        pyodide.say(f"compressing {name} with brotli")
        target.write_bytes(compressed)
        pyodide.run("brotli.mjs", {"path": str(target), "quality": quality})

    return _cached(pyodide.cache / "brotli" / f"{digest(compressed)}-{quality}", make).read_bytes()


def digest(*contents: bytes) -> str:
    """Return a short name for contents."""
    return hashlib.sha256(b"".join(contents)).hexdigest()[:12]


def _cached(place: Path, make: Callable[[Path], object], kept: int = _KEPT) -> Path:
    """Create a cached file if it is missing, evicting the least recently used in its folder."""
    if not place.is_file():
        place.parent.mkdir(parents=True, exist_ok=True)
        for earlier in sorted(place.parent.iterdir(), key=lambda path: path.stat().st_mtime)[
            :-kept
        ]:
            earlier.unlink()
        partial = place.with_suffix(".partial").resolve()
        make(partial)
        partial.rename(place)
    place.touch()
    return place


# --- bytecode -----------------------------------------------------------------------------------


class _Job(NamedTuple):
    """A zip for `compile.mjs`."""

    source: Path
    target: Path
    base: str  # the path that its content will have in the page
    lean: bool  # replace each source with bytecode without docstrings, instead of using __pycache__


def _wheel_job(pyodide: Pyodide, wheel: Path, base: str, *, lean: bool = False) -> _Job:
    name = f"{wheel.stem}-{digest(f'{base} {lean}'.encode())}-{digest(wheel.read_bytes())}.zip"
    return _Job(wheel, _compiled(pyodide) / name, base, lean)


def _report(job: _Job) -> Report:
    with zipfile.ZipFile(job.target) as wheel:
        return msgspec.json.decode(wheel.read(REPORT), type=Report)


def _compiled(pyodide: Pyodide) -> Path:
    """The cache of compiled zips."""
    by = digest(Path(__file__).with_name("compile.mjs").read_bytes())
    return pyodide.cache / f"compiled-{pyodide.version}-{by}"


def _compile(pyodide: Pyodide, jobs: Sequence[_Job]) -> None:
    """Run the uncached jobs in a few processes, because Pyodide is slow to start."""
    missing = [job for job in jobs if not job.target.is_file()]
    if not missing:
        return
    pyodide.say("compiling " + ", ".join(job.source.name.partition("-")[0] for job in missing))
    cache = _compiled(pyodide)
    cache.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=cache) as scratch:
        partial = {job: Path(scratch, job.target.name) for job in missing}

        def run(share: Sequence[_Job]) -> None:
            given = [
                {**job._asdict(), "source": str(job.source.resolve()), "target": str(partial[job])}
                for job in share
            ]
            pyodide.run("compile.mjs", given)

        concurrently(run, _divide(missing))
        for job, result in partial.items():
            for earlier in cache.glob(f"{job.target.stem.rpartition('-')[0]}-*.zip"):
                earlier.unlink()
            result.rename(job.target)


def _divide(jobs: Sequence[_Job]) -> list[list[_Job]]:
    """Divide jobs among the workers, in shares of about the same size."""
    sizes = {job: job.source.stat().st_size for job in jobs}
    shares: list[list[_Job]] = [[] for _ in jobs[:WORKERS]]
    for job in sorted(jobs, key=sizes.__getitem__, reverse=True):
        min(shares, key=lambda share: sum(sizes[name] for name in share)).append(job)
    return shares


def _trace(
    pyodide: Pyodide, stdlib: _Job, jobs: Sequence[_Job], programs: Sequence[Sequence[str]]
) -> list[set[str]]:
    """Return the modules that the statements of the shell import, then those that each app adds."""

    def make(target: Path) -> None:
        with tempfile.TemporaryDirectory() as packages:
            for job in jobs:
                with zipfile.ZipFile(job.target) as archive:
                    archive.extractall(packages)
            given = {"stdlib": str(stdlib.target.resolve()), "packages": packages}
            pyodide.run("trace.mjs", {**given, "programs": programs, "target": str(target)})

    script = Path(__file__).with_name("trace.mjs").read_bytes()
    made_of = json.dumps([stdlib.target.parent.name, *(job.target.name for job in jobs), programs])
    place = pyodide.cache / "imports" / digest(script, made_of.encode())
    return [set(names) for names in json.loads(_cached(place, make).read_bytes())]


# --- archives -----------------------------------------------------------------------------------


def _module_of(file: str) -> str | None:
    """The name of the module that a file is."""
    if not file.endswith((".py", ".pyc", ".so")):
        return None
    path = file.removeprefix(PACKAGES).partition(".")[0]
    return path.removesuffix("/__init__").replace("/", ".")


def _module_list(files: Iterable[str]) -> bytes:
    return "\n".join(filter(None, map(_module_of, files))).encode()


def _in_packages(contents: Mapping[str, bytes]) -> dict[str, bytes]:
    return {PACKAGES + name: content for name, content in contents.items()}


def _contents(jobs: Sequence[_Job]) -> dict[str, bytes]:
    """The files of several compiled zips that a page can use."""
    contents = {}
    for job in jobs:
        with zipfile.ZipFile(job.target) as source:
            for name in source.namelist():
                if not name.startswith(_HOST_ONLY) and not name.endswith("/"):
                    contents[name] = source.read(name)
    return contents


def _zip(contents: dict[str, bytes]) -> bytes:
    """Return a reproducible zip file."""
    zipped = io.BytesIO()
    with zipfile.ZipFile(zipped, "w") as target:
        for name, content in contents.items():
            target.writestr(zipfile.ZipInfo(name), content, zipfile.ZIP_DEFLATED)
    return zipped.getvalue()


def join_files(contents: Mapping[str, bytes]) -> bytes:
    """Return an archive: a line of JSON with the names and sizes, then all contents."""
    sizes = {name: len(content) for name, content in contents.items()}
    return b"".join([json.dumps(sizes).encode(), b"\n", *contents.values()])


def split_files(archive: bytes) -> dict[str, bytes]:
    """The inverse of `join_files`."""
    source = io.BytesIO(archive)
    return {name: source.read(size) for name, size in json.loads(source.readline()).items()}
