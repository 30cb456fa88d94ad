"""The steps that import the app: its release, its empty view and its TypeScript types.

The app's code runs in another process: `python -m wraft.web._tools.builder.inspection`.
"""

from __future__ import annotations

import io
import pkgutil
import subprocess
import sys
from functools import partial
from html import escape
from pathlib import Path
from typing import Final, cast

import msgspec

from wraft.core.unstable import Mode, importing_state
from wraft.web._i18n.language import Language, use
from wraft.web._tools.builder import BuildError, Say
from wraft.web._tools.builder.project import App, read_app
from wraft.web._tools.builder.releases import make_release
from wraft.web._tools.builder.typescript import declarations
from wraft.web.html import Element, Node

_VOID: Final = frozenset({"area", "br", "col", "hr", "img", "input", "source", "track", "wbr"})
_NEEDS_A_BROWSER: Final = ("No module named 'js'", "No module named 'pyodide'")


def release_app(app: App, say: Say, mode: Mode = "release") -> None:
    """Run `make_release`.

    :raises BuildError: the release fails its checks, or the app cannot be imported
    """
    process = _run(mode, app)
    for line in process.stdout.splitlines():
        say(line)
    if process.returncode:
        verb = "built" if mode == "check" else "released"
        raise BuildError(f"{app.name} cannot be {verb}. {process.stderr.strip()}")


def empty_view(app: App, say: Say, language: Language | None = None) -> str:
    """Return the HTML of an empty state, which `_static/last_view.js` shows until Python runs.

    It is the owner's view. A guest's follows in a `<template data-guest>`, if it differs.
    """
    process = _run("draw", app, msgspec.json.encode(language or Language()).decode())
    reason = process.stderr.strip().rpartition("\n")[2]
    if process.returncode and not any(cause in reason for cause in _NEEDS_A_BROWSER):
        say(
            f"note: {app.name} will show a progress bar until Python runs, because its view "
            f"cannot be drawn in advance ({reason})"
        )
    return process.stdout


def write_types(app: App) -> None:
    """Write `room.d.ts` next to the source of the view, if it has one.

    :raises BuildError: the app cannot be imported, or its State cannot be described
    """
    if app.view_source is None:
        return
    if (process := _run("types", app)).returncode:
        raise BuildError(f"The types of {app.name} cannot be made. {process.stderr.strip()}")
    file = app.view_source.with_name("room.d.ts")
    if not file.is_file() or file.read_text("utf-8-sig", errors="replace") != process.stdout:
        file.write_text(process.stdout, encoding="utf-8")


def _run(step: str, app: App, stdin: str | None = None) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-B", "-Xutf8", "-m", __name__, step, str(app.folder)]
    return subprocess.run(command, input=stdin, capture_output=True, encoding="utf-8", check=False)  # noqa: S603 - this Python


# --- the other process --------------------------------------------------------------------------


def _draw(app: App) -> str:
    from wraft.web.testing import Visit  # noqa: PLC0415  (it needs an extra)

    use(msgspec.json.decode(sys.stdin.read(), type=Language))
    visit = Visit(pkgutil.resolve_name(app.entry))
    owner, guest = (to_html(visit.open("…").draw()) for _ in range(2))  # Only the first one owns.
    return owner if guest == owner else f"{owner}<template data-guest>{guest}</template>"


def to_html(node: Node) -> str:
    """Return what `_static/view.mjs` would show, without handlers."""
    if not isinstance(node, Element):
        return "".join(map(to_html, node)) if isinstance(node, list) else escape(node or "")
    attributes = dict(node.attributes)
    if attributes.pop("autofocus", False):
        attributes["data-autofocus"] = ""
    if "paste" in node.handlers:
        attributes["data-paste"] = ""
    attributes.pop("modal", None)
    if not attributes.get("checked"):
        attributes.pop("checked", None)
    texts = (
        (name, str(value).lower() if isinstance(value, bool) else str(value))
        for name, value in attributes.items()
    )
    start = node.tag + "".join(f' {name}="{escape(text)}"' for name, text in texts)
    return f"<{start}>" if node.tag in _VOID else f"<{start}>{to_html(node.children)}</{node.tag}>"


def _main(step: str, folder: str) -> None:
    app = read_app(Path(folder))
    sys.path.insert(0, str(app.folder / "src"))
    output, sys.stdout = sys.stdout, io.StringIO()  # The app may print.
    try:
        if step == "draw":
            output.write(_draw(app))
        elif step == "types":
            output.write(declarations(type(pkgutil.resolve_name(app.entry)().make_state())))
        else:
            with importing_state(app.name):
                make_release(app, partial(print, file=output), cast("Mode", step))
    except BuildError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    _main(*sys.argv[1:])
