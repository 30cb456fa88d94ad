"""Says how much a browser downloads, part by part."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Final

_PARTS: Final = (
    ("Python for browsers (Pyodide)", lambda name: name.startswith("pyodide/")),
    ("its standard library, after the page has opened", lambda name: "_stdlib" in name),
    ("Python's memory, from which pages start quickly", lambda name: name.endswith(".snapshot")),
    ("wraft-web, and what it needs", lambda name: name.endswith("/modules.zip")),
    ("your code, and other packages", lambda name: name.endswith("/packages.bin")),
    ("pages, styles, scripts and pictures", lambda _name: True),
)
"""What a part has, and whether a file belongs to it. The first part that fits gets the file."""


def size_report(folder: Path, names: Iterable[str]) -> list[str]:
    """Return a line for each part of a site, and one for the sum.

    :param names: the files of the site that pages use
    """
    sizes = dict.fromkeys((title for title, _ in _PARTS), 0)
    for name in names:
        title = next(title for title, fits in _PARTS if fits(name))
        sizes[title] += _transferred(folder / name)
    lines = [f"{size / 1e6:6.1f} MB  {title}" for title, size in sizes.items()]
    return [*lines, f"{sum(sizes.values()) / 1e6:6.1f} MB  in all, compressed; later visits: none"]


def _transferred(file: Path) -> int:
    """The size of the compressed copy, if there is one."""
    compressed = file.with_name(f"{file.name}.gz")
    return (compressed if compressed.is_file() else file).stat().st_size
