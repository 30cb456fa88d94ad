"""The QR code of a link."""

from __future__ import annotations

import importlib
import importlib.util
import re
import sys
from functools import cache
from types import ModuleType
from typing import Final
from urllib.parse import quote

_BORDER: Final = 2  # modules


def qr_code(text: str) -> str:
    """Return a `data:` URL of an SVG image that has no size of its own."""
    rows = load_encoder().encode(text, error="m", micro=False).matrix
    size = len(rows) + 2 * _BORDER
    path = "".join(
        f"M{run.start() + _BORDER},{y}.5h{len(run[0])}"
        for y, row in enumerate(rows, _BORDER)
        for run in re.finditer(b"\x01+", row)
    )
    image = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {size} {size}">'
        f'<path stroke="#000" d="{path}"/></svg>'
    )
    return f"data:image/svg+xml;charset=utf-8,{quote(image, safe='/=,:')}"


@cache
def load_encoder() -> ModuleType:
    """Import `segno.encoder` without running the package's `__init__`.

    That imports segno's writers, and through them `urllib.request`, `http` and `email`, which
    would add over 100 kB to every first visit.
    """
    if "segno" in sys.modules or not (spec := importlib.util.find_spec("segno")):
        return importlib.import_module("segno.encoder")
    sys.modules["segno"] = importlib.util.module_from_spec(spec)
    try:
        return importlib.import_module("segno.encoder")
    finally:
        # An app that imports segno must get all of it.
        for name in [name for name in sys.modules if name.partition(".")[0] == "segno"]:
            del sys.modules[name]
