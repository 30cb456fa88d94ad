"""Runs the builder's scripts in Node.js, with the Pyodide that pages use."""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

from wraft.web.builder.errors import BuildError
from wraft.web.builder.target import Target
from wraft.web.builder.wheels import Say


class Runtime(NamedTuple):
    """npm's Pyodide, and a cache for what is made with it. Use it under `wheels.exclusive`."""

    pyodide: Path
    target: Target
    cache: Path
    say: Say

    def run(self, name: str, given: Any) -> None:
        """Run a script in this folder; it reads `given` as JSON from its standard input.

        :raises BuildError: there is no Node.js, or the script failed
        """
        node = shutil.which("node")
        if node is None:
            raise BuildError("Node.js was not found: install it, with npm")
        script = Path(__file__).with_name(name)
        done = subprocess.run(  # noqa: S603  (Node.js, with a script of this package)
            [node, str(script), str(self.pyodide.resolve())],
            input=json.dumps(given),
            capture_output=True,
            text=True,
            check=False,
        )
        if done.returncode != 0:
            # Node.js shows the line that failed, and Pyodide's lines are very long.
            lines = [line[:200] for line in done.stderr.strip().splitlines()]
            raise BuildError(
                f"{self.pyodide} does not run in Node.js ({node}), which must be version 18 or "
                "newer:\n  " + "\n  ".join(lines[-6:])
            )
