"""Imports on demand the modules that a page did not load at startup. Python runs this on startup.

They are in zip files on the web server. The first import from one blocks while it is downloaded.
"""

from __future__ import annotations

import os
import sys
import zipimport
from importlib.machinery import ModuleSpec

_FOLDER = f"{sys.prefix.rstrip('/')}/lib/python{sys.version_info[0]}.{sys.version_info[1]}/left-out"
"""Contains, for each zip file `NAME`, a list of its modules in `NAME.txt`."""


class LeftOut:
    """The last finder of `sys.meta_path`."""

    def __init__(self) -> None:
        self._zips: dict[str, str] = {}
        for file in os.listdir(_FOLDER):  # noqa: PTH208  (pathlib is slow to import)
            with open(f"{_FOLDER}/{file}", encoding="utf-8") as names:  # noqa: PTH123  (likewise)
                self._zips |= dict.fromkeys(names.read().split(), file.removesuffix(".txt"))

    def find_spec(self, name: str, _path: object, _target: object = None) -> ModuleSpec | None:
        """Return the module from its zip; None if no zip has it.

        :raises ModuleNotFoundError: the zip cannot be downloaded
        :raises LookupError: likewise, for a codec
        """
        if name not in self._zips:
            return None
        path = f"/lib/{self._zips[name]}"
        if not os.path.exists(path):  # noqa: PTH110  (pathlib is slow to import)
            try:
                __import__("wraft_left_out").fetchTo(path)
            except Exception as error:  # noqa: BLE001  (JavaScript may raise anything)
                text = (
                    f"This page has no module {name!r}, and cannot download it now ({error}). "
                    f"To include it, write `import {name}` anywhere in the app, and build again."
                )
                if name.startswith("encodings."):
                    # Python would hide an ImportError, and never look for this codec again.
                    raise LookupError(text) from None
                raise ModuleNotFoundError(text, name=name) from None
        return zipimport.zipimporter("/".join([path, *name.split(".")[:-1]])).find_spec(name)


if sys.platform == "emscripten":
    sys.meta_path.append(LeftOut())
