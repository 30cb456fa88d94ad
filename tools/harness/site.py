"""Builds sites of our apps, and serves them on this machine."""

from __future__ import annotations

import fcntl
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tools.harness.repository import ROOT
from wraft.web.builder.serve import SiteServer

HOST = "127.0.0.1"


def build_site(out: Path, *apps: str, is_local: bool = True) -> Path:
    """Build a site with `wraft web build`, as users do; return `out`.

    :param apps: folders of apps, relative to the repository
    :param is_local: with `--local`: each page starts from a snapshot, as at a later visit
    :raises subprocess.CalledProcessError: the build failed; the builder has printed why
    """
    program = str(Path(sys.executable).with_name("wraft"))
    command = [program, "web", "build", *apps, "--out", str(out)]
    command += ["--local"] if is_local else []
    out.parent.mkdir(parents=True, exist_ok=True)
    # One build at a time: two that start without a snapshot make two, and the second build deletes
    # the files of the first one while that is served.
    with out.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        subprocess.run(command, cwd=ROOT, check=True)
    return out


@contextmanager
def serve_folder(folder: Path, files: dict[str, bytes] | None = None) -> Iterator[int]:
    """Serve a folder during the block; yield the port.

    :param files: more files, by their paths such as "/site.json"; changes take effect at once
    """
    with SiteServer(folder, HOST, 0, extra={} if files is None else files) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05})
        thread.start()
        try:
            yield server.port
        finally:
            server.shutdown()
            thread.join()
