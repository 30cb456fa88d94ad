"""Builds sites of our apps, and serves them on this machine."""

from __future__ import annotations

import fcntl
import subprocess
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from anyio.from_thread import start_blocking_portal

from tools.harness.repository import ROOT
from wraft.introducer import _settings as settings
from wraft.introducer import serve
from wraft.web._tools.builder.history import RECORD
from wraft.web._tools.builder.serve import Site

HOST = "127.0.0.1"


def build_site(out: Path, *apps: str, is_local: bool = True, is_demo: bool = False) -> Path:
    """Build a site with `wraft web build`, as users do; return `out`.

    :param apps: folders of apps, relative to the repository
    :param is_local: with `--local`: each page starts from a snapshot, as at a later visit
    :param is_demo: with `--demo`
    :raises subprocess.CalledProcessError: the build failed; the builder has printed why
    """
    program = str(Path(sys.executable).with_name("wraft"))
    command = [program, "web", "build", *apps, "--out", str(out)]
    command += ["--local"] if is_local else []
    command += ["--demo"] if is_demo else []
    out.parent.mkdir(parents=True, exist_ok=True)
    # One build at a time: two that start without a snapshot make two, and the second build deletes
    # the files of the first one while that is served.
    with out.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        for record in out.glob(f"*/{RECORD}"):  # It may be another branch's, and was not deployed.
            record.unlink()
        subprocess.run(command, cwd=ROOT, check=True)
    return out


def release(app: Path) -> str:
    """Run `wraft release` for an app that a test has written; return it for `build_site`."""
    subprocess.run([sys.executable, "-m", "wraft", "release", app], check=True)
    return str(app)


def member_hosts(port: int, count: int = 3) -> list[str]:
    """Return host names of this machine, one per member, each a separate origin."""
    return [f"wraft{number}.localhost:{port}" for number in range(count)]


def serve_folder(
    folder: Path, files: dict[str, bytes] | None = None
) -> AbstractContextManager[int]:
    """Serve a folder during the block; yield the port.

    :param files: more files, by their paths such as "/site.json"; changes take effect immediately
    """
    return serve_in_thread(Site(folder, {} if files is None else files))


@contextmanager
def serve_in_thread(site: settings.Site) -> Iterator[int]:
    """Run the server of `wraft web serve` during the block; yield the port.

    Its introducer admits no page. Tests that need one start their own, which they can kill.
    """
    with (
        start_blocking_portal() as portal,
        portal.wrap_async_context_manager(serve(HOST, origins=[], site=site)) as server,
    ):
        yield server.port
