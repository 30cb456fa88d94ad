"""Packages that a stranger could publish under our names."""

from __future__ import annotations

from tests.documents import OURS
from tests.unit.web.builder.index import Index
from wraft.web import __version__

_FOLDERS = {folder.name for folder in OURS.values()}
NAMES = {*OURS, *(name.replace("_", "-") for name in _FOLDERS)}
"""Our names, and those of the folders, which the packages had before."""


def add_decoys(index: Index) -> None:
    for name in NAMES:
        for version in (__version__, f"{__version__}.post1", "99"):
            index.add(name, version, code="DECOY = True")
