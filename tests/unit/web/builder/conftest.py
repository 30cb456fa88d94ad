"""A tiny app outside of the repository."""

from collections.abc import Callable
from pathlib import Path

import pytest

from wraft.web._tools.builder.pyodide import Pyodide, open_pyodide

REPOSITORY = Path(__file__).parents[4]

PYPROJECT = """
[build-system]
requires = ["hatchling"]
build-backend = "hatchling.build"

[project]
name = "tiny"
version = "0.1.0"
requires-python = ">=3.14"
description = "A <tiny> app"
dependencies = ["wraft-web"]

[tool.hatch.build.targets.wheel]
packages = ["src/tiny"]
"""

TABLE = """
[tool.wraft]
entry = "tiny.page:TinyPage"
title = "Tiny & small"
styles = ["src/tiny/tiny.css"]
"""

MakeApp = Callable[..., Path]


@pytest.fixture
def make_app(tmp_path: Path) -> MakeApp:
    def make(table: str = TABLE, pyproject: str = PYPROJECT, folder: str = "apps/tiny") -> Path:
        app = tmp_path / folder
        source = app / "src" / "tiny"
        source.mkdir(parents=True)
        (app / "pyproject.toml").write_text(pyproject + table)
        (source / "__init__.py").write_text('"""Tiny."""\n')
        (source / "page.py").write_text("class TinyPage:\n    name = 'tiny'\n")
        (source / "tiny.css").write_text("body { color: teal }\n")
        return app

    return make


@pytest.fixture(scope="session")
def pyodide() -> Pyodide:
    """The repository's Pyodide and cache: its content takes seconds to make."""
    with open_pyodide(REPOSITORY / "build/wraft-web", print) as opened:
        return opened
