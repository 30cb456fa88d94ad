"""Saves the memory of a started Python that has imported a module, such as `wraft.web.preloaded`.

A page loads this snapshot instead of starting Python (`static/python.mjs`). Pyodide's options for
it are private. A snapshot has nothing of an app, so it changes only with the shell.
"""

from __future__ import annotations

import hashlib
import shutil
import tempfile
from pathlib import Path
from typing import Final

from wraft.web.builder.archives import Archives
from wraft.web.builder.nodejs import Runtime
from wraft.web.builder.pages import static_part

_SCRIPT: Final = "snapshot.mjs"


def make_snapshot(
    runtime: Runtime, stdlib: Path, packed: Archives, preloaded: str = "wraft.web.preloaded"
) -> Path:
    """Return the snapshot. Made once for each standard library and shell.

    It fits only these, because Python remembers positions in their zips.

    :param preloaded: the module to import; the cache has the snapshot of one
    :raises BuildError: there is no Node.js, or Pyodide does not run in it
    """
    script = Path(__file__).with_name(_SCRIPT).read_bytes() + static_part("python.mjs")
    script += preloaded.encode()
    made_of = script + stdlib.read_bytes() + b"".join((packed.modules, packed.ahead, packed.shared))
    digest = hashlib.sha256(made_of).hexdigest()[:16]
    place = runtime.cache / f"snapshot-{runtime.target.pyodide}-{digest}" / "python.snapshot"
    if not place.is_file():
        runtime.say("making a snapshot of Python's memory")
        for earlier in runtime.cache.glob(f"snapshot-{runtime.target.pyodide}-{'?' * 16}"):
            shutil.rmtree(earlier)
        place.parent.mkdir(parents=True)
        with tempfile.TemporaryDirectory(dir=runtime.cache) as scratch:
            folder = Path(scratch)
            (folder / "modules").write_bytes(packed.modules)
            (folder / "ahead").write_bytes(packed.ahead)
            (folder / "shared").write_bytes(packed.shared)
            given = {"abi": runtime.target.abi, "stdlib": str(stdlib.resolve()), "folder": scratch}
            runtime.run(_SCRIPT, {**given, "preloaded": preloaded})
            (folder / "snapshot").rename(place)
    return place
