"""Draws the view of an app's empty state, which a first visit shows until Python runs.

The app's code runs in another process: `python -m wraft.web.builder.empty_view FOLDER RESULT`.
`static/last_view.js` shows the result.
"""

from __future__ import annotations

import pkgutil
import subprocess
import sys
import tempfile
from html import escape
from pathlib import Path
from typing import Final

from wraft.web.builder import Say
from wraft.web.builder.project import App, read_app
from wraft.web.html import Element, Node

_VOID: Final = frozenset({"area", "br", "col", "hr", "img", "input", "source", "track", "wbr"})


def empty_view(app: App, say: Say) -> str:
    """Return the HTML of the view; "" if the app has no view that this Python can draw."""
    with tempfile.TemporaryDirectory() as folder:
        result = Path(folder, "result")  # The app may print.
        command = [sys.executable, "-B", "-m", __name__, str(app.folder), str(result)]
        process = subprocess.run(command, capture_output=True, check=False)  # noqa: S603 - this Python
        if process.returncode == 0:
            return result.read_text(encoding="utf-8")
    reason = process.stderr.decode(errors="replace").strip().rpartition("\n")[2]
    say(f"{app.name} shows only a progress bar until Python runs: no view was drawn ({reason})")
    return ""


def to_html(node: Node) -> str:
    """Return what `static/view.mjs` would show, without handlers."""
    if not isinstance(node, Element):
        return "".join(map(to_html, node)) if isinstance(node, list) else escape(node or "")
    attributes = dict(node.attributes)
    if attributes.pop("autofocus", False):
        attributes["data-autofocus"] = ""
    if not attributes.get("checked"):
        attributes.pop("checked", None)
    texts = (
        (name, str(value).lower() if isinstance(value, bool) else str(value))
        for name, value in attributes.items()
    )
    start = node.tag + "".join(f' {name}="{escape(text)}"' for name, text in texts)
    return f"<{start}>" if node.tag in _VOID else f"<{start}>{to_html(node.children)}</{node.tag}>"


def _main(folder: Path, result: Path) -> None:
    from wraft.web.testing import Visit  # noqa: PLC0415  (it needs an extra)

    sys.path.insert(0, str(folder / "src"))
    window = Visit(pkgutil.resolve_name(read_app(folder).entry)).open("…")
    result.write_text(to_html(window.draw()), encoding="utf-8")


if __name__ == "__main__":
    _main(*map(Path, sys.argv[1:]))
