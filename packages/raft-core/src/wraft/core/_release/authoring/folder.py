"""Adds releases to a `_releases` folder, and deletes them."""

import re
import shutil
from collections.abc import Mapping, Sequence
from fnmatch import fnmatch
from pathlib import Path
from typing import Final

from wraft.core._files.sources import RELEASES
from wraft.core._files.text import read_text
from wraft.core._release.authoring import ReleaseError, Say
from wraft.core._release.catalog import HEADER, RELEASE_NAME, releases_in

_DISCARDED: Final = "discarded.txt"
_FILE: Final = re.compile(rf"(\w+/{RELEASES}/{RELEASE_NAME.pattern})(/\w+)+\.py")


class ReleaseFolders:
    """The releases of all packages in a project's source folder, as files by their paths in it."""

    def __init__(self, source: Path) -> None:
        self._source = source

    def packages(self) -> list[Path]:
        """Return the packages that have a release."""
        return [
            folder.parent for folder in self._source.glob(f"*/{RELEASES}") if releases_in(folder)
        ]

    def files(self) -> dict[str, str]:
        """Return the files of all releases."""
        found = sorted(self._source.rglob("*.py"))
        paths = {path.relative_to(self._source).as_posix(): path for path in found}
        return {
            name: read_text(paths[name], ReleaseError) for name in filter(_FILE.fullmatch, paths)
        }

    def is_missing(self, file: str) -> bool:
        """Whether this file belongs to a release that is missing, even if it was discarded."""
        copy = self._release_of(file)
        return copy is not None and not (copy / "__init__.py").exists()

    def is_discarded(self, file: str) -> bool:
        """Whether this file belongs to a release that was deliberately deleted."""
        copy = self._release_of(file)
        return copy is not None and copy.name in discarded_in(copy.parent)

    def restore(self, files: Mapping[str, str]) -> None:
        """Write the files of missing releases, which then no longer count as discarded."""
        write_files(self._source, files)
        for copy in filter(None, set(map(self._release_of, files))):
            _undo_discard(copy)

    def discard(self, patterns: Sequence[str], say: Say) -> None:
        """See `discard_releases`."""
        manifests = sorted(self._source.glob(f"*/{RELEASES}/*/__init__.py"))
        discard_releases([manifest.parent for manifest in manifests], patterns, say)

    def _release_of(self, file: str) -> Path | None:
        match = _FILE.fullmatch(file)
        return self._source / match[1] if match else None


def discard_releases(copies: Sequence[Path], patterns: Sequence[str], say: Say) -> None:
    """Delete the releases whose names match a pattern, and record that they are not lost.

    :raises ReleaseError: a pattern matches none
    """
    for pattern in patterns:
        if not (
            found := [copy for copy in copies if fnmatch(copy.name, pattern) and copy.exists()]
        ):
            raise ReleaseError(f"--discard {pattern}: there is no release with this name")
        for copy in found:
            names = sorted({*discarded_in(copy.parent), copy.name})
            write_files(copy.parent, {_DISCARDED: "\n".join(names) + "\n"})
            shutil.rmtree(copy)
            say(f"discarded {copy.name}")


def add_release(copy: Path, files: Mapping[str, str]) -> None:
    """Write a release. If the same one was once discarded, it is protected again."""
    write_files(copy.parent, {"__init__.py": HEADER})
    write_files(copy, files)
    _undo_discard(copy)


def _undo_discard(copy: Path) -> None:
    if copy.name in (names := discarded_in(copy.parent)):
        others = "".join(f"{name}\n" for name in names if name != copy.name)
        if others:
            write_files(copy.parent, {_DISCARDED: others})
        else:
            (copy.parent / _DISCARDED).unlink()


def write_files(folder: Path, files: Mapping[str, str]) -> None:
    """Write texts to their paths in a folder."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8", newline="\n")


def discarded_in(folder: Path) -> list[str]:
    """Return the names of the releases that were deliberately deleted from a folder."""
    path = folder / _DISCARDED
    return (
        [match[0] for match in RELEASE_NAME.finditer(read_text(path, ReleaseError))]
        if path.is_file()
        else []
    )
