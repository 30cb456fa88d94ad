"""Keeps a value that contains itself, such as a child that knows its parent, from crashing a page.

CPython raises `RecursionError` when C code recurses too deeply. Pyodide overflows JavaScript's
stack first, which no Python code survives. So there a user's value is searched before it is
encoded. For the same reason, recursive functions use comprehensions instead of `map`.
"""

import gc
import sys
from collections.abc import Iterable
from itertools import filterfalse
from typing import Any, Final

from msgspec import msgpack

from wraft.core._values.structure import parts_of

_IN_PYODIDE: Final = sys.platform == "emscripten"
_USUAL_DEPTH: Final = 12


def require_acyclic(value: object) -> None:
    """Check that a value can be encoded without overflowing the stack.

    :raises RecursionError: under Pyodide, the value contains itself or is extremely deep
    """
    if _IN_PYODIDE and not _is_shallow(value):
        _search(value, set())


def encode(value: object) -> bytes:
    """Like `msgspec.msgpack.encode`, but a cycle raises `RecursionError` on every platform."""
    if _IN_PYODIDE and type(value) not in (str, int, bool):
        require_acyclic(value)
    return msgpack.encode(value)


def _is_shallow(value: object) -> bool:
    """Follow references a level at a time, which leaves the work to C. Classes are no data."""
    level: Iterable[object] = (value,)
    for _ in range(_USUAL_DEPTH):
        if not (found := [*filterfalse(callable, filter(gc.is_tracked, gc.get_referents(*level)))]):
            return True
        level = dict(zip(map(id, found), found, strict=True)).values()
    return False


def _search(value: Any, above: set[int]) -> None:
    above.add(id(value))
    for part in filter(gc.is_tracked, parts_of(value)):  # Nothing else can be part of a cycle.
        if id(part) in above:
            raise RecursionError(f"a {type(part).__name__} contains itself")
        _search(part, above)
    above.remove(id(value))
