"""Finds the installed versions of Python."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from typing import Final

SUPPORTED: Final = ("3.14", "3.15")
"""The versions that the packages name in their classifiers."""

_PLACES: Final = ("~/.pyenv/versions/*/bin", "~/.local/share/uv/python/*/bin")
"""Where pyenv and uv install Python, which they do not always add to PATH."""


def find_python(version: str) -> Path | None:
    """Return a Python of this version that can create virtual environments."""
    folders = [Path(sys.executable).parent, *map(Path, os.get_exec_path())]
    for place in _PLACES:
        root, _, pattern = place.partition("/")
        folders += sorted(Path(root).expanduser().glob(pattern))
    for folder in folders:
        python = folder / f"python{version}"
        if python.is_file() and _works(python):
            return python
    return None


def _works(python: Path) -> bool:
    """Whether it starts. pyenv's shims for inactive versions do not."""
    command = [str(python), "-c", "import ensurepip, venv"]
    return subprocess.run(command, check=False, capture_output=True).returncode == 0
