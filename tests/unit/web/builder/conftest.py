"""A tiny app outside of the repository."""

from collections.abc import Callable
from pathlib import Path

import pytest

from wraft.web.builder.nodejs import Runtime
from wraft.web.builder.npm_packages import get_pyodide
from wraft.web.builder.target import read_target

REPOSITORY = Path(__file__).parents[4]

PYPROJECT = """
[build-system]
requires = ["hatchling"]
build-backend = "hatchling.build"

[project]
name = "tiny"
version = "0.1.0"
requires-python = ">=3.11"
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
def runtime() -> Runtime:
    """The repository's Pyodide and cache: its content takes seconds to make."""
    cache = REPOSITORY / "build/wraft-web"
    pyodide = get_pyodide(REPOSITORY, cache, print)
    return Runtime(pyodide, read_target(pyodide), cache, print)
