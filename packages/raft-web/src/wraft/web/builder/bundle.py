"""Packs WRaft into one zip for a page that has its own Pyodide. See `wraft.web.join`.

Not wheels: an installer would ask an index for their dependencies, and there a stranger may own our
names. Pyodide and PyScript unpack a zip without any installer.
"""

from __future__ import annotations

from pathlib import Path
from typing import Final

from wraft.web.builder import Say
from wraft.web.builder.archives import unpackable
from wraft.web.builder.pages import static_part
from wraft.web.builder.project import default_cache, find_root, sources
from wraft.web.builder.pyodide import npm_package, open_pyodide
from wraft.web.builder.wheels import Wheelhouse

_STATIC: Final = ("guest.css", "member.css", "page.html", "shell.css", "ticker.js", "view.mjs")
"""The files that `wraft.web.shell.guest` reads."""


def bundle(out: Path, say: Say) -> None:
    """Write the zip, and beside it the lock file of the packages that come from an index.

    :raises BuildError: it cannot be made
    """
    root = find_root(Path.cwd())
    out = out.resolve()
    out.parent.mkdir(parents=True, exist_ok=True)
    cache = default_cache(root)
    with open_pyodide(root, cache, say) as pyodide:
        lock = out.with_name(f"{out.name}.lock")
        wheels = Wheelhouse(pyodide, sources(root)).collect({lock: ["wraft-web"]})
        static = {name: static_part(name) for name in _STATIC}
        preact = npm_package("preact", root, cache, say)
        static["preact.mjs"] = (preact / "dist/preact.mjs").read_bytes()
        static["preact.LICENSE"] = (preact / "LICENSE").read_bytes()
        more = {f"wraft/web/static/{name}": content for name, content in static.items()}
        size = out.write_bytes(unpackable(pyodide, wheels, more))
    say(f"{out.name} has {size / 1e6:.1f} MB. It needs Pyodide {pyodide.version.split('.')[0]}.")
