"""In a page, a value that contains itself is found before encoding it could overflow the stack."""

from typing import Any

import pytest
from msgspec import Struct, msgpack

from wraft.core._values import cycles


class Folder(Struct):
    parts: list[Any] = []


@pytest.fixture(autouse=True)
def _as_in_a_page(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cycles, "_IN_PYODIDE", True)


def nested(innermost: Folder, depth: int) -> Folder:
    folder = innermost
    for _ in range(depth):
        folder = Folder([{"child": (folder,)}])
    return folder


@pytest.mark.parametrize("depth", [0, 1, 20])
def test_a_cycle_of_any_length_is_named(depth: int) -> None:
    root = nested(child := Folder(), depth)
    child.parts.append(root)
    with pytest.raises(RecursionError, match="a Folder contains itself"):
        cycles.encode(root)


@pytest.mark.parametrize("depth", [0, 20])
def test_an_object_that_occurs_twice_is_no_cycle(depth: int) -> None:
    shared = nested(Folder(), depth)
    assert cycles.encode([shared, shared]) == msgpack.encode([shared, shared])
