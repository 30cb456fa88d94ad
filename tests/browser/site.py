"""The site of the browser tests: all apps, with files that tests add."""

from __future__ import annotations

import fcntl
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tools.harness.repository import ROOT
from tools.harness.site import build_site, member_hosts, serve_folder
from wraft.transport.common.cluster_key import LINK_QUERY

APPS = (
    *("apps/todo", "apps/booking", "apps/bench", "examples/chat", "examples/shared_cursors"),
    *("tests/browser/shell/counter", "tests/chaos/app"),
)

START_PYTHON = """// Starts the site's Python in a page without the shell, and runs a file in it.
import { resolve, startPython as start } from "SCRIPT";

export async function startPython(file, zip) {
  const python = await start(resolve(CONFIG, location.origin));
  if (zip) {
    python.unpackArchive(await (await fetch(zip)).arrayBuffer(), "zip", { extractDir: "/more" });
    python.runPython("import sys; sys.path.append('/more')");
  }
  const response = await fetch(file);
  await python.runPythonAsync(await response.text(), { filename: file });
  return python;
}
"""


def python_config(folder: Path) -> dict[str, Any]:
    """Return a configuration for `python.mjs` of a built site, with the code of all its apps."""
    pages = (page.read_text(encoding="utf-8") for page in sorted(folder.glob("*/index.html")))
    texts = (page.partition('id="raft-config">')[2].partition("</script>")[0] for page in pages)
    configs = [json.loads(text)["python"] for text in texts if text]
    return {**configs[0], "own": [archive for config in configs for archive in config["own"]]}


def start_python(folder: Path) -> str:
    """Return the script `/python.mjs`, with which test pages start the Python of a built site."""
    script = next(folder.glob("static/*/python.mjs")).relative_to(folder)
    config = json.dumps(python_config(folder))
    return START_PYTHON.replace("SCRIPT", f"/{script}").replace("CONFIG", config)


class Site:
    """A served site. A test can change its `site.json` before it opens a page."""

    def __init__(self, folder: Path, port: int, files: dict[str, bytes]) -> None:
        self.folder = folder
        self.hosts = member_hosts(port)
        self.origins = [f"http://{host}" for host in member_hosts(port, 5)]
        """Origins of its pages. The last two hosts are missing in `site.json`."""
        self._files = files
        self.add("/python.mjs", start_python(folder))
        self.add("/favicon.ico", "")  # browsers request it from pages that name no icon
        self.settings()

    def settings(self, **changes: Any) -> None:
        """Set `site.json`. Unless `introducer` is given, no introducer can be reached."""
        site = {"introducer": "/v1", "hosts": self.hosts, "target_size": 3}
        self.add("/site.json", json.dumps({**site, **changes}))

    def add(self, path: str, content: str | bytes) -> None:
        """Serve one more file."""
        self._files[path] = content.encode() if isinstance(content, str) else content

    @contextmanager
    def without(self, path: str) -> Iterator[None]:
        """Do not serve an added file during the block."""
        content = self._files.pop(path)
        try:
            yield
        finally:
            self._files[path] = content

    def url(self, fragment: str = "", number: int = 0, *, app: str = "counter") -> str:
        """The address of an app, as its page shows it."""
        return f"{self.origins[number]}/{app}/{LINK_QUERY if fragment else ''}{fragment}"


def build_all() -> Path:
    """Build the site that most browser tests share."""
    return _build_once(ROOT / "build/test-site", *APPS)


def build_todo() -> Path:
    """Build a site with only the todo app, which takes half as long."""
    return _build_once(ROOT / "build/test-todo", "apps/todo")


def _build_once(folder: Path, *apps: str, is_demo: bool = False) -> Path:
    """Build a site once for all workers of a test run."""
    stamp, run = folder.with_suffix(".run"), os.environ.get("PYTEST_XDIST_TESTRUNUID", "")
    folder.parent.mkdir(exist_ok=True)
    with stamp.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not run or stamp.read_text() != run:
            build_site(folder, *apps, is_demo=is_demo)
            if is_demo:
                command = [sys.executable, "-m", "tools.visualization", f"{folder}/visualization"]
                subprocess.run(command, cwd=ROOT, check=True)
            stamp.write_text(run)
    return folder


def build_demo() -> Path:
    """Build a site with the demo's front page and the visualization."""
    apps = "apps/todo", "apps/booking", "apps/bench"
    return _build_once(ROOT / "build/test-demo", *apps, is_demo=True)


@contextmanager
def serve(folder: Path) -> Iterator[Site]:
    """Serve a built site during the block."""
    files: dict[str, bytes] = {}
    with serve_folder(folder, files) as port:
        yield Site(folder, port, files)
