"""Compiles Python modules for the page, so that no page has to do it.

Only Pyodide's own Python can make its bytecode, so Node.js runs it.
"""

from __future__ import annotations

import hashlib
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Final, Literal, NamedTuple

import msgspec

from wraft.web.builder.nodejs import Runtime

STDLIB: Final = "python_stdlib.zip"
_SCRIPT: Final = "compile.mjs"

Layout = Literal["beside", "pycache"]
"""Where the bytecode is: beside the source, for an import from a zip, or in `__pycache__`."""


class Job(msgspec.Struct, frozen=True):
    """A zip to compile. `base` is the path that its content will have in the page."""

    source: Path
    target: Path
    base: str
    layout: Layout
    keep: bool  # keep the sources


def compiled_stdlib(runtime: Runtime) -> Path:
    """Return the standard library as bytecode without sources. Made once for each Pyodide.

    :raises BuildError: there is no Node.js, or Pyodide does not run in it
    """
    place = _cache(runtime) / STDLIB
    base = f"/lib/python{runtime.target.short}.zip"
    _make(runtime, [Job(runtime.pyodide / STDLIB, place, base, "beside", keep=False)])
    return place


class Wheels(NamedTuple):
    """Wheels whose contents have the same place in the page."""

    paths: Sequence[Path]
    base: str  # the path that their contents will have
    layout: Layout


def compiled_wheels(runtime: Runtime, *groups: Wheels) -> list[list[Path]]:
    """Return the wheels of each group with bytecode added. Made once for each wheel and `base`.

    The sources stay, for tracebacks and for packages that read them, as anyio does. Give all groups
    in one call: to start Pyodide takes seconds.

    :raises BuildError: there is no Node.js, or Pyodide does not run in it
    """
    jobs = [[_job(runtime, wheel, group) for wheel in group.paths] for group in groups]
    _make(runtime, [job for group in jobs for job in group])
    return [[job.target for job in group] for group in jobs]


def _job(runtime: Runtime, wheel: Path, group: Wheels) -> Job:
    digest = hashlib.sha256(f"{group.base}\0".encode() + wheel.read_bytes()).hexdigest()[:16]
    place = _cache(runtime) / f"{wheel.stem}-{digest}.zip"
    return Job(wheel, place, group.base, group.layout, keep=True)


def _cache(runtime: Runtime) -> Path:
    by = hashlib.sha256(Path(__file__).with_name(_SCRIPT).read_bytes()).hexdigest()[:8]
    return runtime.cache / f"compiled-{runtime.target.pyodide}-{by}"


def _make(runtime: Runtime, jobs: Sequence[Job]) -> None:
    """Run the jobs whose result is not in the cache, in one Node.js process."""
    missing = [job for job in jobs if not job.target.is_file()]
    if not missing:
        return
    runtime.say("compiling " + ", ".join(job.source.name.partition("-")[0] for job in missing))
    cache = _cache(runtime)
    cache.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=cache) as scratch:
        partial = [
            msgspec.structs.replace(
                job, source=job.source.resolve(), target=Path(scratch) / job.target.name
            )
            for job in missing
        ]
        runtime.run(_SCRIPT, msgspec.to_builtins(partial, enc_hook=str))
        for job, result in zip(missing, partial, strict=True):
            for earlier in cache.glob(f"{job.source.stem}-{'?' * 16}.zip"):
                earlier.unlink()
            result.target.rename(job.target)
