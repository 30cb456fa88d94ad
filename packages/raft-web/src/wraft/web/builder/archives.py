"""Makes the files from which a page starts Python: bytecode, two archives and a snapshot.

A page compiles nothing. Only Pyodide's own Python can make its bytecode, so Node.js runs it.

A page installs no wheels. The shell's wheels that have only Python modules go into a zip from which
Python imports directly. The files of all other wheels go into site-packages before Python starts.

A page does not even start Python: it loads the memory of one that has imported the shell
(`static/python.mjs`). Pyodide's options for such a snapshot are private.
"""

from __future__ import annotations

import hashlib
import io
import json
import shutil
import tempfile
import zipfile
import zlib
from collections.abc import Mapping, Sequence
from pathlib import Path, PurePosixPath
from typing import Final, Literal, NamedTuple

from wraft.web.builder.pages import static_part
from wraft.web.builder.pyodide import Pyodide

STDLIB: Final = "python_stdlib.zip"

MODULES_PLACE: Final = "/lib/site-modules.zip"
"""The path of the zip in the page's file system; `static/python.mjs` puts it there."""

_HOST_ONLY: Final = (
    *("wraft/web/builder/", "wraft/web/development/", "wraft/web/static/", "wraft/web/template/"),
    "wraft/web/testing.py",
)
"""Files that no page can use."""

_LATE: Final = ("wraft/web/", "wraft/transport/webrtc/")
"""Packages whose modules pages import after the snapshot, because they need JavaScript. Only these
have their bytecode in the page's zip: the snapshot has the other modules already
(`wraft.web.preloaded`)."""

_MODULE: Final = (".py", ".pyc", ".pyi", "/py.typed")


class Archives(NamedTuple):
    """The two archives that pages fetch, and two for making the snapshot."""

    modules: bytes  # the zip of modules
    files: bytes  # the files of site-packages, deflated
    ahead: bytes  # the zip of modules with the bytecode of all
    shared: bytes  # the files of site-packages that are the same for all sites, with bytecode


def compiled_stdlib(pyodide: Pyodide) -> Path:
    """Return the standard library as bytecode without sources. Made once for each Pyodide.

    :raises BuildError: there is no Node.js, or Pyodide does not run in it
    """
    major, minor = pyodide.python.split(".")[:2]
    place = _compiled(pyodide) / STDLIB
    base = f"/lib/python{major}{minor}.zip"
    _compile(pyodide, [_Job(pyodide.folder / STDLIB, place, base, "beside", keep=False)])
    return place


def pack(pyodide: Pyodide, shell: Sequence[Path], apps: Sequence[Path]) -> Archives:
    """Compile and pack wheels. Each wheel is compiled once.

    The sources stay, for tracebacks and for packages that read them, as anyio does.

    :param shell: the wheels of the shell and its dependencies
    :param apps: all other wheels
    :raises BuildError: there is no Node.js, or Pyodide does not run in it
    """
    major, minor = pyodide.python.split(".")[:2]
    folder = f"/lib/python{major}.{minor}/site-packages"
    plain = [wheel for wheel in shell if _is_plain(wheel)]
    groups = (
        [_wheel_job(pyodide, wheel, MODULES_PLACE, "beside") for wheel in plain],
        [_wheel_job(pyodide, wheel, folder, "pycache") for wheel in shell if wheel not in plain],
        [_wheel_job(pyodide, wheel, folder, "pycache") for wheel in apps],
    )
    _compile(pyodide, [job for group in groups for job in group])
    ahead, shared, own = (_contents([job.target for job in group]) for group in groups)
    modules = {
        name: content
        for name, content in ahead.items()
        if name.startswith(_LATE) or not name.endswith(".pyc")
    }
    linked = [name for name in shared if name.endswith(".so")]
    files = {name: shared[name] for name in shared if not name.endswith(".pyc")} | own
    return Archives(
        modules=_zip(modules),
        files=join_files(files, linked),
        ahead=_zip(ahead),
        shared=join_files(shared, linked),
    )


def unpackable(pyodide: Pyodide, wheels: Sequence[Path], more: Mapping[str, bytes]) -> bytes:
    """Return a zip of the wheels' files, their bytecode and `more`, for a folder on Python's path.

    :raises BuildError: there is no Node.js, or Pyodide does not run in it
    """
    # With another name in the cache: `_compile` deletes earlier results for the same wheel.
    jobs = [_wheel_job(pyodide, wheel, "", "pycache") for wheel in wheels]
    jobs = [job._replace(target=job.target.with_stem(f"zip-{job.target.stem}")) for job in jobs]
    _compile(pyodide, jobs)
    return _zip({**_contents([job.target for job in jobs]), **more})


def make_snapshot(pyodide: Pyodide, stdlib: Path, packed: Archives, preloaded: str) -> Path:
    """Return the snapshot. Made once for each standard library and shell; it has nothing of an app.

    It fits only these, because Python remembers positions in their zips.

    :param preloaded: the module to import; the cache has the snapshot of one
    :raises BuildError: there is no Node.js, or Pyodide does not run in it
    """
    scripts = Path(__file__).with_name("snapshot.mjs").read_bytes() + static_part("python.mjs")
    archives = {"modules": packed.modules, "ahead": packed.ahead, "shared": packed.shared}
    made_of = b"".join([scripts, preloaded.encode(), stdlib.read_bytes(), *archives.values()])
    digest = hashlib.sha256(made_of).hexdigest()[:16]
    place = pyodide.cache / f"snapshot-{pyodide.version}-{digest}" / "python.snapshot"
    if not place.is_file():
        pyodide.say("making a snapshot of Python's memory")
        for earlier in pyodide.cache.glob(f"snapshot-{pyodide.version}-{'?' * 16}"):
            shutil.rmtree(earlier)
        place.parent.mkdir(parents=True)
        with tempfile.TemporaryDirectory(dir=pyodide.cache) as scratch:
            for name, content in archives.items():
                Path(scratch, name).write_bytes(content)
            given = {"abi": pyodide.abi, "stdlib": str(stdlib.resolve()), "folder": scratch}
            pyodide.run("snapshot.mjs", {**given, "preloaded": preloaded})
            Path(scratch, "snapshot").rename(place)
    return place


# --- bytecode -----------------------------------------------------------------------------------

_Layout = Literal["beside", "pycache"]
"""Where the bytecode is: beside the source, for an import from a zip, or in `__pycache__`."""


class _Job(NamedTuple):
    """A zip for `compile.mjs`."""

    source: Path
    target: Path
    base: str  # the path that its content will have in the page
    layout: _Layout
    keep: bool  # keep the sources


def _wheel_job(pyodide: Pyodide, wheel: Path, base: str, layout: _Layout) -> _Job:
    digest = hashlib.sha256(f"{base}\0".encode() + wheel.read_bytes()).hexdigest()[:16]
    return _Job(wheel, _compiled(pyodide) / f"{wheel.stem}-{digest}.zip", base, layout, keep=True)


def _compiled(pyodide: Pyodide) -> Path:
    """The cache of compiled zips."""
    by = hashlib.sha256(Path(__file__).with_name("compile.mjs").read_bytes()).hexdigest()[:8]
    return pyodide.cache / f"compiled-{pyodide.version}-{by}"


def _compile(pyodide: Pyodide, jobs: Sequence[_Job]) -> None:
    """Run the jobs whose result is not in the cache, all at once: Pyodide starts slowly."""
    missing = [job for job in jobs if not job.target.is_file()]
    if not missing:
        return
    pyodide.say("compiling " + ", ".join(job.source.name.partition("-")[0] for job in missing))
    cache = _compiled(pyodide)
    cache.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=cache) as scratch:
        partial = {job: Path(scratch, job.target.name) for job in missing}
        given = [
            {**job._asdict(), "source": str(job.source.resolve()), "target": str(result)}
            for job, result in partial.items()
        ]
        pyodide.run("compile.mjs", given)
        for job, result in partial.items():
            for earlier in cache.glob(f"{job.target.stem[:-16]}{'?' * 16}.zip"):
                earlier.unlink()
            result.rename(job.target)


# --- archives -----------------------------------------------------------------------------------


def _is_plain(wheel: Path) -> bool:
    """Whether the wheel has only modules."""
    with zipfile.ZipFile(wheel) as archive:
        return all(
            name.endswith(_MODULE) or ".dist-info/" in name or name.startswith(_HOST_ONLY)
            for name in archive.namelist()
        )


def _contents(archives: Sequence[Path]) -> dict[str, bytes]:
    """The files of several zips that a page can use."""
    contents = {}
    for path in archives:
        with zipfile.ZipFile(path) as source:
            for name in source.namelist():
                if not name.startswith(_HOST_ONLY) and not name.endswith("/"):
                    contents[name] = source.read(name)
    return contents


def _zip(contents: dict[str, bytes]) -> bytes:
    """A zip that depends on nothing but the contents."""
    zipped = io.BytesIO()
    # Python before 3.14 finds a namespace package only by the entry of its folder.
    folders = {f"{folder}/" for name in contents for folder in PurePosixPath(name).parents[:-1]}
    with zipfile.ZipFile(zipped, "w") as target:
        for folder in sorted(folders):
            target.writestr(zipfile.ZipInfo(folder), b"")
        for name, content in contents.items():
            target.writestr(zipfile.ZipInfo(name), content, zipfile.ZIP_DEFLATED, 9)
    return zipped.getvalue()


def join_files(contents: Mapping[str, bytes], linked: Sequence[str], level: int = 9) -> bytes:
    """A line of JSON and all contents, deflated; `static/python.mjs` reads it."""
    head = {"sizes": {name: len(content) for name, content in contents.items()}, "linked": linked}
    parts = [json.dumps(head).encode(), b"\n", *contents.values()]
    return zlib.compress(b"".join(parts), level)


def split_files(archive: bytes) -> tuple[dict[str, bytes], list[str]]:
    """Return what was given to `join_files`."""
    head, _, data = zlib.decompress(archive).partition(b"\n")
    described = json.loads(head)
    source = io.BytesIO(data)
    contents = {name: source.read(size) for name, size in described["sizes"].items()}
    return contents, described["linked"]
