"""The output folder of a build, in which the builder touches only the files that it wrote."""

import gzip
import json
from pathlib import Path
from typing import Final

from wraft.web._tools.builder import BuildError

MANIFEST: Final = ".wraft-web.json"
"""The list of the files that the builder wrote. It never removes any other file."""

VERSIONED: Final = ("packages/", "pyodide/", "static/")
"""Folders of files that never change, because their path has a version or hash."""

_COMPRESSED: Final = (".css", ".html", ".js", ".mjs", ".svg", ".txt")
"""Files that are also stored compressed. `site.json` is not: its owner may edit it."""


class SiteFolder:
    """The folder of a site. Call `finish` after the last file.

    :raises BuildError: the folder has files that another program wrote
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.changed = 0
        self._written: set[str] = set()
        try:
            self._before = set(json.loads((folder / MANIFEST).read_text(encoding="utf-8-sig")))
        except OSError, ValueError:
            self._before = set()
            if folder.exists() and (not folder.is_dir() or any(folder.iterdir())):
                raise BuildError(
                    f"{folder} exists and was not made by wraft web: choose another folder with "
                    "--out, or remove it"
                ) from None

    def write(self, name: str, content: bytes | str, *, compressed: bool = True) -> None:
        """Write a file, and beside it a compressed copy if it is text and `compressed`."""
        data = content.encode() if isinstance(content, str) else content
        self._write(name, data)
        if compressed and name.endswith(_COMPRESSED):
            self._write(f"{name}.gz", gzip.compress(data, 9, mtime=0))

    def versioned_files(self) -> list[str]:
        """Return the files written so far whose path has a version or hash, sorted."""
        names = (name for name in self._written if name.startswith(VERSIONED))
        return sorted(name for name in names if not name.endswith((".br", ".gz")))

    def as_received(self, name: str) -> list[bytes]:
        """Return what a script may get for a file: its content, and that of its compressed copy."""
        content = (self.folder / name).read_bytes()
        if f"{name}.gz" not in self._written:
            return [content]
        return sorted({content, gzip.decompress((self.folder / f"{name}.gz").read_bytes())})

    def finish(self) -> None:
        """Remove the files of earlier builds that this one did not write."""
        for name in self._before - self._written:
            (self.folder / name).unlink(missing_ok=True)
            self.changed += 1
        for folder in sorted(self.folder.rglob("*"), reverse=True):
            if folder.is_dir() and not any(folder.iterdir()):
                folder.rmdir()
        self._write_manifest(self._written)

    def _write(self, name: str, data: bytes) -> None:
        self._written.add(name)
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if name not in self._before:
            # Listed before it is written, so that an interrupted build leaves no unlisted file.
            self._before.add(name)
            self._write_manifest(self._before)
        if not path.is_file() or path.read_bytes() != data:
            path.write_bytes(data)
            self.changed += 1

    def _write_manifest(self, names: set[str]) -> None:
        (self.folder / MANIFEST).write_text(json.dumps(sorted(names)), encoding="utf-8")
