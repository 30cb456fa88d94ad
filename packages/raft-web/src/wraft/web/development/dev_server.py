"""The command `wraft web dev`: serves an app in three windows, and reloads them on each change."""

from __future__ import annotations

import asyncio
import signal
import threading
import webbrowser
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from typing import ClassVar, Final

import msgspec

from wraft.web.builder import BuildError
from wraft.web.builder.serve import SiteHandler, SiteServer
from wraft.web.development.dev_site import DevSite, Problem, Revision
from wraft.web.development.local_cluster import HOST, LocalCluster, serve_cluster

SCAN_INTERVAL: Final = 0.15  # seconds
_SITE: Final = "wraft-web.localhost"
"""Browsers let a page store data inside of another one only if both are of one site."""
_KEEP_ALIVE: Final = 15.0  # seconds; a write to a closed connection ends its thread


class Revisions:
    """The newest revision of the site; threads can wait for the next one."""

    def __init__(self, first: Revision) -> None:
        self._newest = first
        self._changed = threading.Condition()

    def publish(self, revision: Revision) -> None:
        """Wake all that wait."""
        with self._changed:
            self._newest = revision
            self._changed.notify_all()

    def wait(self, known: Revision | None, timeout: float) -> Revision:
        """Return the newest revision, at once unless it is `known`, and at the latest then."""
        with self._changed:
            self._changed.wait_for(lambda: self._newest != known, timeout)
            return self._newest


class DevHandler(SiteHandler):
    """Also tells pages about changes, as server-sent events."""

    def do_GET(self) -> None:  # noqa: N802  (the base class's name)
        """Answer a request."""
        if self.path != "/dev/events":
            super().do_GET()
            return
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Connection", "close")
        self.end_headers()
        self.close_connection = True
        revisions: Revisions = self.server.revisions  # type: ignore[attr-defined]
        known = None
        while True:
            newest = revisions.wait(known, _KEEP_ALIVE)
            event = b": still here\n\n"
            if newest != known:
                event = b"data: " + msgspec.json.encode(newest) + b"\n\n"
            self.wfile.write(event)
            self.wfile.flush()
            known = newest

    def end_headers(self) -> None:
        """Ask for a process for each window, although all are of one site."""
        self.send_header("Origin-Agent-Cluster", "?1")
        super().end_headers()


class DevServer(SiteServer):
    """Serves a `DevSite`."""

    handler: ClassVar[type[SiteHandler]] = DevHandler

    def __init__(self, site: DevSite, revisions: Revisions, port: int) -> None:
        self.revisions = revisions
        super().__init__(site.folder, HOST, port, extra=site.files)


async def serve_app(
    app: Path, port: int, say: Callable[[str], None], *, open_browser: bool
) -> None:
    """Serve the app until the process gets a signal to end.

    :param app: its folder
    :param say: gets a line for each event
    :raises BuildError: its site cannot be built
    :raises OSError: it cannot listen
    """
    site = DevSite(app, say)
    site.build()
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in (signal.SIGINT, signal.SIGTERM):
        with suppress(NotImplementedError):  # on Windows, where Ctrl-C raises KeyboardInterrupt
            loop.add_signal_handler(number, stop.set)
    revisions = Revisions(site.revision)

    def make_server(port: int) -> DevServer:
        return DevServer(site, revisions, port)

    async with serve_cluster(make_server, port, site.files, f"window{{}}.{_SITE}") as cluster:
        windows = f"http://{_SITE}:{cluster.port}/"
        say(_links(site, cluster, windows))
        if open_browser:
            await asyncio.to_thread(webbrowser.open, windows)
        while not stop.is_set():
            await _update(site, revisions, say)
            with suppress(asyncio.TimeoutError):
                await asyncio.wait_for(stop.wait(), SCAN_INTERVAL)


async def _update(site: DevSite, revisions: Revisions, say: Callable[[str], None]) -> None:
    """Look for changes, and publish them."""
    try:
        if not await asyncio.to_thread(site.refresh):
            return
    except BuildError as error:
        site.revision = msgspec.structs.replace(
            site.revision, problem=Problem(str(error), "wraft web cannot build the app", "")
        )
    problem = site.revision.problem
    say(f"{problem.message} ({problem.place})" if problem else "changed: the windows reload")
    revisions.publish(site.revision)


def _links(site: DevSite, cluster: LocalCluster, windows: str) -> str:
    return (
        f"{site.app.title} runs in three windows at\n\n    {windows}\n\n"
        f"One window alone: http://{cluster.hosts[0]}/{site.app.name}/\n"
        f"The introducer, for a process or another page that joins: {cluster.introducer}\n"
        "Save a file, and all windows reload and keep their data. Ctrl-C ends this."
    )
