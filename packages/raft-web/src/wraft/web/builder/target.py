"""Describes the Python that runs in the page, so that wheels can be chosen for it."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Literal, NamedTuple

from wraft.web.builder.errors import BuildError


class Target(NamedTuple):
    """Pyodide's Python."""

    pyodide: str  # "314.0.7"
    python: str  # "3.14.2"
    abi: str  # "2026_0"
    arch: Literal["wasm32"]

    @property
    def platform(self) -> str:
        """The platform in the tags of wheels, without the architecture."""
        return f"pyemscripten_{self.abi}"

    @property
    def short(self) -> str:
        """Major and minor version: "314"."""
        return "".join(self.python.split(".")[:2])

    def markers(self) -> dict[str, str]:
        """The values of the environment markers in requirements."""
        return {
            "implementation_name": "cpython",
            "implementation_version": self.python,
            "os_name": "posix",
            "platform_machine": self.arch,
            "platform_python_implementation": "CPython",
            "platform_release": "",
            "platform_system": "Emscripten",
            "platform_version": "",
            "python_full_version": self.python,
            "python_version": ".".join(self.python.split(".")[:2]),
            "sys_platform": "emscripten",
            "extra": "",
        }


def read_target(pyodide: Path) -> Target:
    """Read the versions of npm's package `pyodide`.

    :raises BuildError: the folder has no such package
    """
    try:
        info = json.loads((pyodide / "pyodide-lock.json").read_text(encoding="utf-8"))["info"]
        version = json.loads((pyodide / "package.json").read_text(encoding="utf-8"))["version"]
        return Target(version, info["python"], info["abi_version"], info["arch"])
    except (OSError, ValueError, KeyError) as error:
        raise BuildError(
            f"{pyodide} does not look like npm's package pyodide ({error!r}): run `npm ci` again"
        ) from None
