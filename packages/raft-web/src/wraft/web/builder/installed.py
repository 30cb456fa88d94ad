"""Packs distributions that are installed here into wheels, so that pages run what the tests ran."""

from __future__ import annotations

import hashlib
import json
import zipfile
from importlib.metadata import Distribution, PackageNotFoundError, PackagePath, distribution
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import urlsplit
from urllib.request import url2pathname

_ANYWHERE: Final = "Tag: py3-none-any"
_OF_THIS_MACHINE: Final = frozenset({"INSTALLER", "RECORD", "REQUESTED", "direct_url.json"})


class InstalledWheel(NamedTuple):
    """The files of an installed distribution that runs on any Python."""

    name: str  # of the wheel
    files: dict[str, bytes]

    @property
    def fingerprint(self) -> str:
        """A digest of all files."""
        digest = hashlib.sha256()
        for name, content in self.files.items():
            digest.update(f"{name}\0{len(content)}\0".encode())
            digest.update(content)
        return digest.hexdigest()[:16]

    def write(self, folder: Path) -> Path:
        """Write the wheel into `folder`. Equal files make an equal wheel."""
        path = folder / self.name
        with zipfile.ZipFile(path, "w") as wheel:
            for name, content in self.files.items():
                wheel.writestr(zipfile.ZipInfo(name), content, zipfile.ZIP_DEFLATED)
        return path


def read_installed(name: str) -> InstalledWheel | None:
    """Read an installed distribution; None if it is missing or made for one kind of machine."""
    found = _find(name)
    if found is None or found.files is None or _ANYWHERE not in (found.read_text("WHEEL") or ""):
        return None
    files = {
        path.as_posix(): Path(str(found.locate_file(path))).read_bytes()
        for path in sorted(found.files)
        if _is_packed(path)
    }
    wheel = f"{found.name.replace('-', '_').replace('.', '_')}-{found.version}-py3-none-any.whl"
    return InstalledWheel(wheel, files)


def editable_source(name: str) -> Path | None:
    """Return the folder from which `pip install -e` installed a distribution, if it did."""
    found = _find(name)
    origin = json.loads((found and found.read_text("direct_url.json")) or "{}")
    if not origin.get("dir_info", {}).get("editable"):
        return None
    return Path(url2pathname(urlsplit(origin["url"]).path))


def _find(name: str) -> Distribution | None:
    try:
        return distribution(name)
    except PackageNotFoundError:
        return None


def _is_packed(path: PackagePath) -> bool:
    """Whether the file was in the wheel: not bytecode, no command, and nothing of the installer."""
    if ".." in path.parts or "__pycache__" in path.parts:
        return False
    return not (path.parent.name.endswith(".dist-info") and path.name in _OF_THIS_MACHINE)
