"""The command `wraft web dev`: serves an app in three windows, and reloads them on each change.

The site is built only once. After that, a change takes milliseconds, because pages receive the
app's sources and compile them.
"""

from __future__ import annotations

import asyncio
import gzip
import hashlib
import html
import json
import os
import re
import socket
import webbrowser
from collections.abc import AsyncGenerator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from functools import partial
from http import HTTPStatus
from importlib import resources
from itertools import filterfalse
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

import msgspec
from websockets.http11 import Request

from wraft.cli.watching import stop_on_signals, watch_files
from wraft.introducer import Server, serve
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.archives import PACKAGES, join_files, split_files
from wraft.web._tools.builder.inspection import write_types
from wraft.web._tools.builder.pages import static_part
from wraft.web._tools.builder.project import (
    App,
    default_cache,
    files_of,
    find_root,
    private_in,
    read_app,
    translation_files,
)
from wraft.web._tools.builder.serve import Site, free_port, response_head
from wraft.web._tools.builder.site import Options, build
from wraft.web._tools.builder.views import prepare_view, view_files

_POLL_INTERVAL: Final = 0.05  # seconds
_HOSTS: Final = tuple(f"window{number}.wraft-web.localhost" for number in range(3))
"""Browsers let an embedded page store data only if it is same-site with its parent."""


# --- the site -------------------------------------------------------------------------------------


_ARCHIVE: Final = re.compile(r"packages/[0-9a-f]+/app\.bin")
_IN_PAGE: Final = "raft_web_errors"
"""The name of `errors_in_page.py` in the page."""


class SourceError(msgspec.Struct, frozen=True):
    """An error in a source file."""

    message: str
    place: str  # "src/my_app/page.py, line 12"
    code: str


class Revision(msgspec.Struct, frozen=True):
    """What pages compare with what they show."""

    page: str = ""  # they must reload if this changes
    styles: str = ""  # they must fetch their styles again
    error: SourceError | None = None


class DevSite:
    """Builds the site of one app, and updates it.

    :param app: its folder
    :param say: gets a line for each step that takes time
    """

    def __init__(self, app: Path, say: Callable[[str], None]) -> None:
        self.files: dict[str, bytes] = {}
        """By path. A server must send these instead of the files in `folder`."""
        self.revision = Revision()
        self.path = app.resolve()
        self._say = say
        self._cache = default_cache(find_root(self.path, Path.cwd()))
        self._seen: dict[Path, tuple[int, int]] = {}
        self._built_from: dict[Path, bytes] | None = None
        self.view_server = ""
        """The origin of the view's own development server, if it has one."""
        self.app: App
        self.folder: Path

    def build(self) -> None:
        """Build the site as it is now.

        :raises BuildError: it cannot be built
        """
        settings, self._built_from = self._read_settings(), None
        self.app = read_app(self.path)
        self._seen = self._scan()
        digest = hashlib.sha256(str(self.path).encode()).hexdigest()[:8]
        self.folder = self._cache / "dev" / f"{self.app.name}-{digest}"
        options = Options(
            apps=(str(self.path),), out=self.folder, is_local=True, view_server=self.view_server
        )
        build(options, self._say)
        self._built_from = settings
        self._update()

    def refresh(self) -> bool:
        """Update the site if a file has changed since the last call; return whether one has.

        :raises BuildError: the project's settings or translations are wrong
        """
        seen = self._scan()
        if seen == self._seen:
            return False
        self._seen = seen
        if self._read_settings() != self._built_from:
            self.build()
        else:
            self._update()
        return True

    def _read_settings(self) -> dict[Path, bytes]:
        """Return the files whose change needs a new build."""
        contents = {}
        for path in (self.path / "pyproject.toml", *translation_files(self.path)):
            with suppress(OSError):  # The build explains it.
                contents[path] = path.read_bytes()
        return contents

    def _scan(self) -> dict[Path, tuple[int, int]]:
        found = {}
        paths = [*files_of(self.path), *translation_files(self.path)]
        if self.app.view and not self.view_server:
            paths += self.app.view.parent.rglob("*")
        for path in paths:
            try:
                status = path.stat()
            except FileNotFoundError:
                continue  # an editor has just replaced it
            found[path] = (status.st_mtime_ns, status.st_size)
        return found

    def _update(self) -> None:
        """Serve the sources as they are now, unless they have a syntax error."""
        public = sorted(filterfalse(private_in(self.path), self._seen))
        sources = {path: path.read_bytes() for path in public if path.is_file()}
        error = self._find_syntax_error(sources)
        if error is not None:
            self.revision = msgspec.structs.replace(self.revision, error=error)
            return
        page = (self.folder / self.app.name / "index.html").read_text(encoding="utf-8")
        write_types(self.app)
        view = {} if self.view_server else view_files(self.app)
        self.files |= {f"/dev/view/{name}": content for name, content in view.items()}
        if built := re.search(r'"view": "\.\./(static/\w+/)', page):
            page = page.replace(built[1], "dev/view/")
        packages = self._packages(page, sources)
        self.files["/dev/app.bin"] = packages
        styles = [path.read_bytes() for path in self.app.styles]
        scripts = [path.read_bytes() for path in self.app.scripts]
        names = [path.name for path in (*self.app.styles, *self.app.scripts)]
        for name, content in zip(names, [*styles, *scripts], strict=True):
            self.files[f"/dev/{self.app.name}-{name}"] = content
        digest = _digest(packages, page.encode(), *scripts, *view.values())
        self._write_pages(page, digest)
        self.revision = Revision(page=digest, styles=_digest(*styles))  # last: pages then reload

    def _find_syntax_error(self, sources: dict[Path, bytes]) -> SourceError | None:
        for path, source in sources.items():
            if path.suffix != ".py":
                continue
            place = path.relative_to(self.path).as_posix()
            try:
                compile(source, place, "exec", dont_inherit=True)
            except SyntaxError as error:
                code = (error.text or "").strip()
                return SourceError(
                    f"SyntaxError: {error.msg}", f"{place}, line {error.lineno}", code
                )
            except ValueError as error:
                return SourceError(f"ValueError: {error}", place, "")
        return None

    def _packages(self, page: str, sources: dict[Path, bytes]) -> bytes:
        """The archive of the built site, with the sources of the app as they are now."""
        built = _ARCHIVE.search(page)
        assert built is not None  # noqa: S101  (the builder has just written it)
        files = split_files(gzip.decompress((self.folder / built[0]).read_bytes()))
        folder = self.path / "src"
        own = {
            path.relative_to(folder).as_posix(): content
            for path, content in sources.items()
            if folder in path.parents and path not in self.app.styles
        }
        tops = {name.partition("/")[0] for name in own}
        others = {
            name: content
            for name, content in files.items()
            if not (name.startswith(PACKAGES) and name.split("/")[1] in tops)
        }
        own[f"{_IN_PAGE}.py"] = _part("errors_in_page.py")
        return join_files(others | {PACKAGES + name: content for name, content in own.items()})

    def _write_pages(self, page: str, digest: str) -> None:
        """Write the app's page with a script that reloads it, and the page with three windows."""
        name = re.escape(self.app.name)
        entry = json.dumps(self.app.entry)
        page = _ARCHIVE.sub("dev/app.bin", page)
        size = len(self.files["/dev/app.bin"])
        page = re.sub(r'(?<="dev/app\.bin": )\[.*?\]', f"[{size}, {size}]", page)
        page = re.sub(rf"static/[0-9a-f]+/({name}-[^\"]+\.(?:css|js))", r"dev/\1", page)
        page = page.replace(f'"entry": {entry}', f'"entry": "{_IN_PAGE}:{self.app.entry}"')
        page = page.replace('"parent_page": null', '"parent_page": "dev"')
        modules = sorted({path.name for path in (self.path / "src").iterdir()})
        script = (
            '<script src="../dev/framed.js"></script>\n'
            f'<script src="../dev/reload.js" data-page="{digest}" '
            f'data-modules="{html.escape(" ".join(modules))}"></script>'
        )
        page = page.replace("<head>", f"<head>\n{script}", 1)
        self.files[f"/{self.app.name}/"] = page.encode()
        self.files["/dev/front.mjs"] = _part("front.mjs")
        self.files["/dev/reload.js"] = _part("reload.js")
        for shared in "framed.js", "hosts.mjs", "windows.css", "windows.mjs":
            self.files[f"/dev/{shared}"] = static_part(shared)
        self.files["/sw.js"] = _part("no_worker.js")
        windows = _part("windows.html").decode()
        for field, value in (("title", self.app.title), ("name", self.app.name)):
            windows = windows.replace(f"{{{{{field}}}}}", html.escape(value))
        self.files["/"] = windows.encode()


def _part(name: str) -> bytes:
    return (resources.files("wraft.web._tools.development") / name).read_bytes()


def _digest(*contents: bytes) -> str:
    return hashlib.sha256(b"\0".join(contents)).hexdigest()[:16]


# --- the server -----------------------------------------------------------------------------------


def _answer(site: DevSite, request: Request) -> AsyncGenerator[bytes]:
    if request.path == "/dev/events":
        return _events(site)
    host = urlsplit(f"//{request.headers.get('Host', '')}")
    if urlsplit(request.path).path == "/" and host.hostname not in _HOSTS:
        return _redirect(f"http://{_HOSTS[0]}:{host.port or 80}/")
    return Site(site.folder, site.files, _HOSTS)(request)


async def _redirect(url: str) -> AsyncGenerator[bytes]:
    yield response_head(HTTPStatus.FOUND, {"Location": url, "Content-Length": "0"})


async def _events(site: DevSite) -> AsyncGenerator[bytes]:
    """Tell a page about each revision, as server-sent events."""
    yield response_head(HTTPStatus.OK, {"Content-Type": "text/event-stream"})
    known = None
    while True:
        newest = site.revision
        # The server notices a closed connection only when we yield.
        yield b"" if newest == known else b"data: " + msgspec.json.encode(newest) + b"\n\n"
        known = newest
        await asyncio.sleep(_POLL_INTERVAL)


async def serve_app(
    app: Path, port: int | None, say: Callable[[str], None], *, open_browser: bool
) -> None:
    """Serve the app until the process receives SIGINT or SIGTERM.

    :param app: its folder
    :param say: gets a line for each event
    :raises BuildError: its site cannot be built, or it cannot listen
    """
    site = DevSite(app, say)
    async with AsyncExitStack() as stack:
        try:  # Vite must know the port, so it is reserved until the site is built.
            reserved = socket.create_server(("127.0.0.1", free_port() if port is None else port))
        except OSError as error:
            raise BuildError(f"{error.strerror}: choose another port with --port") from None
        with reserved:
            port = int(reserved.getsockname()[1])
            if (project := read_app(site.path)).view_source is not None:
                site.view_server = await stack.enter_async_context(_serve_view(project, port, say))
            site.build()
        stop = stop_on_signals()
        server = serve(port=port, site=partial(_answer, site), is_local=True)
        await stack.enter_async_context(server)
        windows = f"http://{_HOSTS[0]}:{server.port}/"
        say(_links(site, server, windows))
        if open_browser:
            await asyncio.to_thread(webbrowser.open, windows)
        async for _ in watch_files(site.path, stop):
            await _update(site, say)


@asynccontextmanager
async def _serve_view(app: App, page_port: int, say: Callable[[str], None]) -> AsyncGenerator[str]:
    """Run the app's Vite, and yield its origin. Through npm, no signal would reach it."""
    prepare_view(app, say)
    pages = (f"http://{name}:{page_port}".removesuffix(":80") for name in (*_HOSTS, "localhost"))
    with socket.create_server(("127.0.0.1", 0)) as probe:
        host, port = probe.getsockname()
    process = await asyncio.create_subprocess_exec(
        *("node", "node_modules/vite/bin/vite.js", f"--host={host}", f"--port={port}"),
        cwd=app.folder,
        env={**os.environ, "VIEW_ORIGIN": f"http://{host}:{port}", "PAGE_ORIGINS": " ".join(pages)},
        stdin=asyncio.subprocess.DEVNULL,
    )
    try:
        while process.returncode is None:
            with suppress(OSError), socket.create_connection((host, port)):
                break
            await asyncio.sleep(_POLL_INTERVAL)
        else:
            raise BuildError("Vite did not start. It needs Node.js 26 or newer, and `npm ci`")
        yield f"http://{host}:{port}"
    finally:
        with suppress(ProcessLookupError):
            process.terminate()
        await process.wait()


async def _update(site: DevSite, say: Callable[[str], None]) -> None:
    """Look for changes, and publish them."""
    try:
        if not await asyncio.to_thread(site.refresh):
            return
    except BuildError as error:
        site.revision = msgspec.structs.replace(
            site.revision, error=SourceError(str(error), "wraft web cannot build the app", "")
        )
    failure = site.revision.error
    say(f"{failure.message} ({failure.place})" if failure else "changed: the windows reload")


def _links(site: DevSite, server: Server, windows: str) -> str:
    return (
        f"{site.app.title} runs in three windows at\n\n    {windows}\n\n"
        f"One window alone: http://{_HOSTS[0]}:{server.port}/{site.app.name}/\n"
        f"The introducer, for a process or another page that joins: {server.url}\n"
        "When you save a file, all windows reload and keep their data. Press Ctrl-C to stop."
    )
