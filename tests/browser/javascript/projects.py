"""The apps of the guide to views in JavaScript."""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.docs.follow import SAVE, blocks_of
from tools.harness.repository import ROOT
from wraft.web._tools.cli import create_app

GUIDE = ROOT / "docs/how_to/javascript_views.md"


def edit(path: Path, old: str, new: str) -> None:
    text = path.read_text()
    assert old in text
    path.write_text(text.replace(old, new))


@contextmanager
def seats(*, react: bool) -> Iterator[Path]:
    """Create the app as the guide says: in the repository, so that it shares its build cache."""
    parent = ROOT / "build/new-apps" / f"{os.getpid()}-{react}"
    shutil.rmtree(parent, ignore_errors=True)
    create_app(folder := parent / "seats", react=react)
    for block in blocks_of(GUIDE.read_text()):
        if (name := SAVE.search(block.before)) and block.language != ("js" if react else "tsx"):
            (folder / name[1]).parent.mkdir(exist_ok=True)
            (folder / name[1]).write_text(block.code)
    if not react:
        edit(folder / "pyproject.toml", "[tool.wraft]\n", '[tool.wraft]\nview = "view/main.js"\n')
    try:
        yield folder
    finally:
        shutil.rmtree(parent)
