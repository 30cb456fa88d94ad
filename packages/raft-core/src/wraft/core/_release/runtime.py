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
from typing import Final
from zlib import crc32

from msgspec import Struct

from wraft.core._release.catalog import Releases
from wraft.core._types import Release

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


class Runtime(Struct, frozen=True, array_like=True):
    """Two checksums, which are equal wherever the code is known to do the same."""

    libraries: int
    """The libraries that the code imports, and the time zone if it may read that."""
    platform: int
    """What usually changes no result: the version of Python, and amendments to the code."""


@cache
def runtime_of(releases: Releases, release: Release | None) -> Runtime:
    """Return the runtime of a release's code in this process."""
    code = releases.code
    if release != releases.own and release in releases.copies:
        code = releases.copies[release].read()
    sources = [] if code is None else list(code.files.values())
    imported = {package for source in sources for package in _imports(source)}
    standard = imported & sys.stdlib_module_names
    libraries = sorted(set(_versions(imported - standard)))
    if any(map(_LOCAL_TIME.search, sources)):
        winter_and_summer = (datetime(2026, month, 1) for month in (1, 7))  # noqa: DTZ001 - local
        libraries += [str(day.timestamp()) for day in winter_and_summer]
    python = sys.version_info[:3] if standard - _STABLE else None
    amended = release and releases.fingerprint_of(release)
    return Runtime(crc32(ascii(libraries).encode()), crc32(ascii((python, amended)).encode()))


def _imports(source: str) -> Iterator[str]:
    """Yield the packages that a release's file imports. It imports its own modules relatively."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (alias.name.partition(".")[0] for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            yield node.module.partition(".")[0]


def _versions(imported: Iterable[str]) -> Iterator[str]:
    """Yield the version of each of these packages, and of all that they require."""
    packages = [package for package in imported if not _OURS.fullmatch(package)]
    if not packages:
        return
    from importlib import metadata  # noqa: PLC0415 - it is slow, and most States need no library

    providers = metadata.packages_distributions()
    yield from (_checksum(package) for package in packages if package not in providers)
    names = [name for package in packages for name in providers.get(package, ())]
    for name in names:
        with suppress(metadata.PackageNotFoundError):
            distribution = metadata.distribution(name)
            yield f"{distribution.name} {distribution.version}"
            # An optional requirement counts if it is installed, because the library may use it.
            requirements = filterfalse(_FOR_DEVELOPERS.search, distribution.requires or ())
            required = {re.split(r"[^\w.-]", line)[0] for line in requirements}
            names.extend(new for new in required - set(names) if not _OURS.fullmatch(new))


def _checksum(package: str) -> str:
    """Identify a package that has no metadata, such as an editable one, by its source."""
    files: list[Path] = []
    checksum = 0
    with suppress(ImportError, ValueError, OSError):  # The code may expect it to be missing.
        if spec := find_spec(package):
            for folder in spec.submodule_search_locations or ():
                files += sorted(Path(folder).rglob("*.py"))
            for file in files or [Path(spec.origin or "")]:
                checksum = crc32(file.read_bytes(), checksum)
    return f"{package} {checksum}"
