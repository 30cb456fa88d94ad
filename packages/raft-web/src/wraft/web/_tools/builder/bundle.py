"""Writes the bundle for `join`: the packages for a page that has its own Python."""

from collections.abc import Sequence
from pathlib import Path
from typing import Final

from wraft.web._tools.builder import Say
from wraft.web._tools.builder.archives import unpackable
from wraft.web._tools.builder.pages import static_part
from wraft.web._tools.builder.project import default_cache, find_root, sources
from wraft.web._tools.builder.pyodide import open_pyodide
from wraft.web._tools.builder.wheels import Wheelhouse

_GUEST_FILES: Final = (
    "dismiss.mjs",
    "guest.css",
    "member.css",
    "shell.css",
    "ticker.js",
    "view.mjs",
)
"""The files that `wraft.web._shell.hosts.embedded_host` reads."""


def bundle(packages: Sequence[str], out: Path, say: Say) -> None:
    """Write packages and their dependencies as one zip file, with a lock file next to it.

    With wheels, an installer would look up their dependencies in an index, where someone else may
    own our names. Pyodide and PyScript can unpack a zip file without an installer.

    :raises BuildError: the bundle cannot be built
    """
    root = find_root(Path.cwd())
    out = out.resolve()
    out.parent.mkdir(parents=True, exist_ok=True)
    cache = default_cache(root)
    with open_pyodide(cache, say) as pyodide:
        lock = out.with_name(f"{out.name}.lock")
        wheels = Wheelhouse(pyodide, sources(root)).collect({lock: packages})
        static = {}
        if any(wheel.name.startswith("wraft_web-") for wheel in wheels):
            static = {name: static_part(name) for name in _GUEST_FILES}
            preact = pyodide.npm_package("preact")
            static["preact.mjs"] = (preact / "dist/preact.mjs").read_bytes()
            static["preact.LICENSE"] = (preact / "LICENSE").read_bytes()
        more = {f"wraft/web/_static/{name}": content for name, content in static.items()}
        size = out.write_bytes(unpackable(pyodide, wheels, more))
    say(f"{out.name} has {size / 1e6:.1f} MB. It needs Pyodide {pyodide.version.split('.')[0]}.")
