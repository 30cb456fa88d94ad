"""Compares an app's State with what its earlier builds have stored (`wraft.web.stored_examples`).

The app's code runs in another process: `python -m wraft.web.builder.stored FOLDER`.
"""

from __future__ import annotations

import pkgutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Final

from wraft.core import InvalidState
from wraft.web.builder import BuildError, Say
from wraft.web.builder.project import App, read_app
from wraft.web.stored_examples import FILE, find_misfit, with_examples

_MISFIT: Final = 3
"""The exit status with which the process says that the build must not go on."""


def check_stored(app: App, say: Say) -> str | None:
    """Return the new text of the app's file of examples; None if the State cannot be imported.

    :raises BuildError: the State cannot read what an earlier build has stored
    """
    with tempfile.TemporaryDirectory() as folder:
        result = Path(folder, "result")  # The app may print.
        command = [sys.executable, "-B", "-m", __name__, str(app.folder), str(result)]
        process = subprocess.run(command, capture_output=True, check=False)  # noqa: S603 - this Python
        if process.returncode == 0:
            return result.read_text(encoding="utf-8")
        if process.returncode == _MISFIT:
            raise BuildError(f"{app.name}: {result.read_text(encoding='utf-8')}")
    reason = process.stderr.decode(errors="replace").strip().rpartition("\n")[2]
    say(
        f"warning: the State of {app.name} was not compared with earlier builds, because this "
        f"Python cannot import it ({reason}). Install what is missing here, or name a module that "
        'needs no browser in [project.entry-points."wraft.states"]'
    )
    return None


def record_stored(app: App, text: str, say: Say) -> None:
    """Write what `check_stored` has returned, after the site was built."""
    path = app.folder / FILE
    if not path.is_file() or path.read_text(encoding="utf-8") != text:
        path.write_text(text, encoding="utf-8", newline="\n")
        say(f"{path} now has examples of what this build stores: commit it")


def _main(folder: Path, result: Path) -> int:
    app, path = read_app(folder), folder / FILE
    sys.path.insert(0, str(folder / "src"))
    if app.state_reference:
        state = pkgutil.resolve_name(app.state_reference)()
    else:
        state = pkgutil.resolve_name(app.entry)().make_state()
    text = path.read_text(encoding="utf-8") if path.is_file() else "[]"
    try:
        problem = find_misfit(text, state)
    except InvalidState as error:
        problem = str(error)
    result.write_text(problem or with_examples(text, state), encoding="utf-8")
    return _MISFIT if problem else 0


if __name__ == "__main__":
    sys.exit(_main(*map(Path, sys.argv[1:])))
