"""Makes the project of a new app from `wraft.web.template`, which is itself an app that works."""

from __future__ import annotations

import importlib.util
import keyword
import re
import sys
from importlib import resources
from pathlib import Path
from typing import Final

from wraft.web.builder import BuildError

_NAME: Final = re.compile(r"[a-z][a-z0-9]*(-[a-z0-9]+)*")
_MAX_LENGTH: Final = 32
_RESERVED: Final = frozenset(
    {"check", "dev", "packages", "pyodide", "site", "src", "static", "tests"}
)
_PLACES: Final = {
    "README.md": "README.md",
    "gitignore": ".gitignore",
    "pyproject.toml": "pyproject.toml",
    "__init__.py": "src/my_app/__init__.py",
    "page.py": "src/my_app/page.py",
    "state.py": "src/my_app/state.py",
    "style.css": "src/my_app/style.css",
    "test_page.py": "tests/test_page.py",
    "test_state.py": "tests/test_state.py",
}


def create_app(folder: Path) -> None:
    """Make `folder`, with an app of the same name.

    :raises BuildError: the name is not allowed, or the folder exists
    """
    name = folder.name
    check_name(name)
    if folder.exists():
        raise BuildError(f"{folder} exists already: choose another name, or remove it")
    module = name.replace("-", "_")
    title = name.replace("-", " ").capitalize()
    for source, place in _PLACES.items():
        text = (resources.files("wraft.web.template") / source).read_text(encoding="utf-8")
        for old, new in (
            ("wraft.web.template", module),
            ("my_app", module),
            ("my-app", name),
            ("My app", title),
        ):
            text = text.replace(old, new)
        path = folder / place.replace("my_app", module)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")


def check_name(name: str) -> None:
    """Check the name of an app, which is also that of its Python package and in its URL.

    :raises BuildError: it is not allowed
    """
    module = name.replace("-", "_")
    if not _NAME.fullmatch(name) or len(name) > _MAX_LENGTH:
        raise BuildError(
            f"The name {name!r} is not allowed. Use at most {_MAX_LENGTH} of a-z, 0-9 and '-', "
            "with a letter first: my-app"
        )
    if keyword.iskeyword(module) or name in _RESERVED:
        raise BuildError(f"The name {name!r} has another meaning: choose another one")
    if module in sys.stdlib_module_names or importlib.util.find_spec(module) is not None:
        raise BuildError(f"There is a Python package {module} already: choose another name")
