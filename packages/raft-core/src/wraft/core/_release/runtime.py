"""Identifies what a release's code runs on, but what no release covers.

Marks record what commands did (`_state_machine.evidence`). The runtime matters only for the last
commands of a leader that stopped before it could mark them. It covers only what the code imports,
so that upgrading any other package changes nothing.
"""

import ast
import re
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import datetime
from functools import cache
from importlib.util import find_spec
from itertools import filterfalse
from pathlib import Path
from typing import TYPE_CHECKING, Final
from zlib import crc32

from msgspec import Struct

from wraft.core._release.catalog import Releases
from wraft.core._types import Release

if TYPE_CHECKING:
    from importlib.metadata import Distribution

_OURS: Final = re.compile(r"msgspec|wraft([-_].*)?")
"""Every upgrade of WRaft keeps the meaning of logs."""

_FOR_DEVELOPERS: Final = re.compile(
    r"extra *== *.(bench|ci\b|cov|dev|doc|lint|rtd|test|typing|types)"
    r"|^(coverage|flake8|hypothesis|mypy|pytest|ruff|sphinx)(?![\w.-]).*extra *==",
    re.IGNORECASE,
)
"""Extras that a library does not use when it runs, and that would relate it to everything. Some
libraries list such tools under a general name, such as `all`."""

_STABLE: Final = frozenset(
    {"__future__", "abc", "bisect", "collections", "contextlib", "copy", "dataclasses", "enum"}
    | {"functools", "heapq", "itertools", "logging", "operator", "typing"}
)
"""Standard modules that do not validate or interpret values, so their version does not matter."""

_LOCAL_TIME: Final = re.compile(r"\.(timestamp|astimezone)\(")
"""These read the time zone if their `datetime` is naive."""

_READS_ZONES: Final = re.compile(r"(tzdata|python-dateutil) ")
"""Whatever imports or requires one of these prefers the system's time zone database to its own."""


class Runtime(Struct, frozen=True, array_like=True):
    """Two checksums, which are equal wherever the code is known to do the same."""

    libraries: int
    """The libraries that the code imports, and the time zone and its rules if it may read them."""
    platform: int
    """What usually changes no result: the version of Python, and amendments to the code."""


@cache
def runtime_of(releases: Releases, release: Release | None) -> Runtime:
    """Return the runtime of a release's code in this process."""
    code = releases.code
    if release != releases.own and release in releases.copies:
        code = releases.copies[release].read()
    sources = [] if code is None else list(code.files.values())
    imported = {path for source in sources for path in _imports(source)}
    standard = {_top(path) for path in imported} & sys.stdlib_module_names
    found = set(_versions({path for path in imported if _top(path) not in standard}))
    if "zoneinfo" in standard or any(_READS_ZONES.match(library) for library in found):
        found.update(_time_zone_database())
    libraries = sorted(found)
    if any(map(_LOCAL_TIME.search, sources)):
        winter_and_summer = (datetime(2026, month, 1) for month in (1, 7))  # noqa: DTZ001 - local
        libraries += [str(day.timestamp()) for day in winter_and_summer]
    python = sys.version_info[:3] if standard - _STABLE else None
    amended = release and releases.fingerprint_of(release)
    return Runtime(crc32(ascii(libraries).encode()), crc32(ascii((python, amended)).encode()))


def _imports(source: str) -> Iterator[str]:
    """Yield the dotted names that a release's file imports, apart from its own modules."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            yield from (f"{node.module}.{alias.name}" for alias in node.names)


def _top(path: str) -> str:
    return path.partition(".")[0]


def _time_zone_database() -> Iterator[str]:
    """Identify what `zoneinfo` reads: the folders on its path, and `tzdata` for any other zone."""
    import zoneinfo  # noqa: PLC0415 - most States need no time zones

    yield from _versions(["tzdata"])
    for folder in filter(Path.is_dir, map(Path, zoneinfo.TZPATH)):
        # The link `localtime` is this machine's own zone.
        files = (file for file in folder.rglob("*") if file.name != "localtime" and file.is_file())
        yield f"zoneinfo {_checksum_of(files)}"


def _versions(imported: Iterable[str]) -> Iterator[str]:
    """Yield the version of the package behind each of these names, and of all that they require."""
    paths = [path for path in imported if not _OURS.fullmatch(_top(path))]
    if not paths:
        return
    from importlib import metadata  # noqa: PLC0415 - it is slow, and most States need no library

    providers = metadata.packages_distributions()
    names: list[str] = []
    for package in set(map(_package_of, paths)):
        owners = providers.get(_top(package), [])
        if "." in package:  # Unrelated distributions can share a namespace.
            owners = [name for name in owners if _provides(metadata.distribution(name), package)]
        names += owners
        if not owners:
            yield _checksum(package)
    for name in names:
        with suppress(metadata.PackageNotFoundError):
            distribution = metadata.distribution(name)
            yield f"{distribution.name} {distribution.version}"
            # An optional requirement counts if it is installed, because the library may use it.
            requirements = filterfalse(_FOR_DEVELOPERS.search, distribution.requires or ())
            required = {re.split(r"[^\w.-]", line)[0] for line in requirements}
            names.extend(new for new in required - set(names) if not _OURS.fullmatch(new))


def _package_of(path: str) -> str:
    """Return the outermost package in a dotted name that is more than a namespace."""
    name, *rest = path.split(".")
    with suppress(ImportError, ValueError):  # The code may expect it to be missing.
        spec = find_spec(name)
        for part in rest:
            if not (spec and spec.origin is None and spec.submodule_search_locations):
                break
            name = f"{name}.{part}"
            spec = find_spec(name)
    return name


def _provides(distribution: Distribution, package: str) -> bool:
    modules = (".".join(file.parts) for file in distribution.files or ())
    return any(module.startswith(f"{package}.") for module in modules)


def _checksum(package: str) -> str:
    """Identify a package that has no metadata, such as an editable one, by its source."""
    checksum = 0
    with suppress(ImportError, ValueError, OSError):  # The code may expect it to be missing.
        if spec := find_spec(package):
            folders = spec.submodule_search_locations or ()
            files = [file for folder in folders for file in Path(folder).rglob("*.py")]
            checksum = _checksum_of(files or [Path(spec.origin or "")])
    return f"{package} {checksum}"


def _checksum_of(files: Iterable[Path]) -> int:
    checksum = 0
    for file in sorted(files):
        with suppress(OSError):
            checksum = crc32(file.read_bytes(), checksum)
    return checksum
