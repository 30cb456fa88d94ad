"""The pages about a State, a Storage and a Transport of one's own work, and show the examples."""

from __future__ import annotations

import ast
from pathlib import Path

import pytest

from tests.docs.follow import SAVE, blocks_of, follow

ROOT = Path(__file__).resolve().parents[2]
SOURCES = {
    "write_a_storage": ("own_storage/file_storage.py", "test_own_storage.py"),
    "write_a_transport": ("own_transport/socket_transport.py", "test_own_transport.py"),
}


def text_of(page: str) -> str:
    return (ROOT / f"docs/how_to/{page}.md").read_text()


def definitions(code: str) -> set[str]:
    """The source of each class and function."""
    kinds = (ast.ClassDef, ast.FunctionDef)
    found = [node for node in ast.parse(code).body if isinstance(node, kinds)]
    return {ast.get_source_segment(code, node) or "" for node in found}


@pytest.mark.parametrize("page", SOURCES)
def test_the_code_is_that_of_the_example(page: str) -> None:
    example, test = SOURCES[page]
    blocks = blocks_of(text_of(page))
    saved = {name[1]: block for block in blocks if (name := SAVE.search(block.before))}
    module = Path(example).name
    for file, source in (
        (module, ROOT / "examples" / example),
        (f"test_{module}", ROOT / "tests/examples" / test),
    ):
        shown = definitions(saved[file].code)
        assert shown
        assert shown <= definitions(source.read_text())


@pytest.mark.parametrize("page", ["write_a_state", *SOURCES])
@pytest.mark.slow
def test_who_follows_the_page_sees_what_it_says(page: str, tmp_path: Path) -> None:
    follow(text_of(page), tmp_path)
