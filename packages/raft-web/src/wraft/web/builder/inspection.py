"""What the builder learns by importing an app: whether its State fits, and its empty view.

The app's code runs in another process: `python -m wraft.web.builder.inspection`.
"""

from __future__ import annotations

import pkgutil
import subprocess
import sys
import tempfile
from html import escape
from pathlib import Path
from typing import Final

import msgspec

from wraft.core import InvalidState
from wraft.transport.common.decoding import JsonDecoder
from wraft.web.builder import BuildError, Say
from wraft.web.builder.project import App, read_app
from wraft.web.html import Element, Node
from wraft.web.stored_examples import FILE, find_misfit, with_examples

_VOID: Final = frozenset({"area", "br", "col", "hr", "img", "input", "source", "track", "wbr"})


class Findings(msgspec.Struct, frozen=True):
    """A text is empty if it was not asked for, or if this Python cannot run that code."""

    examples: str = ""
    """The new text of the app's file of examples (`wraft.web.stored_examples`)."""
    misfit: str = ""
    """Why the State cannot read what an earlier build has stored."""
    view: str = ""
    """The HTML of the view of an empty state. `static/last_view.js` shows it until Python runs."""


def inspect_app(app: App, say: Say, *, compare: bool, draw: bool) -> Findings:
    """Import the app, unless nothing is asked for. Say what this Python cannot do with it.

    :param compare: compare its State with what earlier builds have stored
    :param draw: draw its empty view
    :raises BuildError: the State cannot read what an earlier build has stored
    """
    if not (compare or draw):
        return Findings()
    with tempfile.TemporaryDirectory() as folder:
        result = Path(folder, "result")  # The app may print.
        result.write_bytes(b"{}")
        steps = ["compare"] * compare + ["draw"] * draw
        command = [sys.executable, "-B", "-m", __name__, str(app.folder), str(result), *steps]
        process = subprocess.run(command, capture_output=True, check=False)  # noqa: S603 - this Python
        found = JsonDecoder(Findings).decode(result.read_bytes())
    reason = process.stderr.decode(errors="replace").strip().rpartition("\n")[2]
    if found.misfit:
        raise BuildError(f"{app.name}: {found.misfit}")
    if compare and not found.examples:
        say(
            f"warning: the State of {app.name} was not compared with earlier builds, because this "
            f"Python cannot import it ({reason}). Install what is missing here, or name a module "
            'that needs no browser in [project.entry-points."wraft.states"]'
        )
    if draw and process.returncode:
        say(f"{app.name} shows only a progress bar until Python runs: no view was drawn ({reason})")
    return found


def record_examples(app: App, found: Findings, say: Say) -> None:
    """Write the examples, after the site was built."""
    path = app.folder / FILE
    if found.examples not in {"", path.is_file() and path.read_text(encoding="utf-8")}:
        path.write_text(found.examples, encoding="utf-8", newline="\n")
        say(f"{path} now has examples of what this build stores: commit it")


# --- the other process --------------------------------------------------------------------------


def _compare(app: App) -> Findings:
    if app.state_reference:
        state = pkgutil.resolve_name(app.state_reference)()
    else:
        state = pkgutil.resolve_name(app.entry)().make_state()
    path = app.folder / FILE
    text = path.read_text(encoding="utf-8") if path.is_file() else "[]"
    try:
        misfit = find_misfit(text, state)
    except InvalidState as error:
        misfit = str(error)
    return Findings(misfit=misfit) if misfit else Findings(examples=with_examples(text, state))


def _draw(app: App) -> str:
    from wraft.web.testing import Visit  # noqa: PLC0415  (it needs an extra)

    return _to_html(Visit(pkgutil.resolve_name(app.entry)).open("…").draw())


def _to_html(node: Node) -> str:
    """Return what `static/view.mjs` would show, without handlers."""
    if not isinstance(node, Element):
        return "".join(map(_to_html, node)) if isinstance(node, list) else escape(node or "")
    attributes = dict(node.attributes)
    if attributes.pop("autofocus", False):
        attributes["data-autofocus"] = ""
    attributes.pop("modal", None)
    if not attributes.get("checked"):
        attributes.pop("checked", None)
    texts = (
        (name, str(value).lower() if isinstance(value, bool) else str(value))
        for name, value in attributes.items()
    )
    start = node.tag + "".join(f' {name}="{escape(text)}"' for name, text in texts)
    return f"<{start}>" if node.tag in _VOID else f"<{start}>{_to_html(node.children)}</{node.tag}>"


def _main(folder: str, result: str, *steps: str) -> None:
    app = read_app(Path(folder))
    sys.path.insert(0, str(app.folder / "src"))
    found = _compare(app) if "compare" in steps else Findings()
    Path(result).write_bytes(msgspec.json.encode(found))  # now: the view may need a browser
    if "draw" in steps:
        found = msgspec.structs.replace(found, view=_draw(app))
        Path(result).write_bytes(msgspec.json.encode(found))


if __name__ == "__main__":
    _main(*sys.argv[1:])
