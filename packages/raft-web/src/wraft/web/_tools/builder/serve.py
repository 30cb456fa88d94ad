"""The command `wraft web serve`: a site, its introducer and its keeper on one port.

The introducer's server accepts the connections and parses the requests. `Site` answers those that
are not for the introducer or the keeper.
"""

from __future__ import annotations

import copy
import io
import json
import mimetypes
import os
import re
import socket
from collections.abc import AsyncGenerator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from email.utils import formatdate
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any, BinaryIO, Final
from urllib.parse import quote, unquote

import click
from msgspec.structs import replace
from websockets.datastructures import Headers
from websockets.http11 import Request, Response

from wraft.cli.options import Command, option
from wraft.introducer import KEEPER_PATH, Server, cli, parse_keeper_host, parse_origin
from wraft.web._tools.builder import BuildError

IMMUTABLE: Final = "public, max-age=31536000, immutable"
REVALIDATE: Final = "no-cache"
_VERSIONED: Final = re.compile(r"/(?:pyodide|packages|static)/[0-9a-f.]+/[^/]+$")
_PUBLIC: Final = re.compile(r"(/[^./\\:][^/\\:]*)+")
"""A path that stays inside the folder, also on Windows, and has no hidden part such as `.env`."""
_HOST_PORT: Final = re.compile(r":[0-9]+$")
_LOCALHOST: Final = re.compile(r"(([\w.-]+\.)?localhost|127\.0\.0\.1|\[::1\])(:[0-9]+)?")
_PIECE_BYTES: Final = 16_384
"""Several must fit into the introducer's send buffer, or each waits for a delayed ACK."""
_TYPES: Final = {  # The machine's own table may lack some.
    ".css": "text/css; charset=utf-8",
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".json": "application/json",
    ".mjs": "text/javascript; charset=utf-8",
    ".svg": "image/svg+xml",
    ".txt": "text/plain; charset=utf-8",
    ".wasm": "application/wasm",
    ".zip": "application/zip",
}


@dataclass
class Site:
    """Serves the files in a folder, whose contents may change while it runs.

    :param files: in-memory files by path, which take precedence over those in the folder
    :param hosts: replaces `hosts` in `site.json`, unless it is empty. Only these hosts may show
        each other's pages in a frame
    :param has_keeper: add this server's keeper to `site.json` if that lists no keepers
    :param is_keeper_local: that keeper serves only `localhost`, so pages at other names get none
    """

    folder: Path
    files: Mapping[str, bytes]
    hosts: Sequence[str] = ()
    has_keeper: bool = False
    is_keeper_local: bool = False

    async def __call__(self, request: Request) -> AsyncGenerator[bytes]:
        """Yield the response in pieces."""
        status, headers, body = self._find(request)
        headers["Content-Security-Policy"] = self._frame_policy(request)
        with body:
            if status is not HTTPStatus.NOT_MODIFIED:
                headers["Content-Length"] = str(body.seek(0, os.SEEK_END))
                body.seek(0)
            yield response_head(status, headers)
            while request.method == "GET" and (piece := body.read(_PIECE_BYTES)):
                yield piece

    def _frame_policy(self, request: Request) -> str:
        """As in a page's links, a host without a port has that of the request."""
        found = _HOST_PORT.search("".join(request.headers.get_all("Host")))
        port = found[0] if found else ""
        hosts = (host if _HOST_PORT.search(host) else host + port for host in self.hosts)
        return " ".join(["frame-ancestors 'self'", *hosts])

    def _find(self, request: Request) -> tuple[HTTPStatus, dict[str, str], BinaryIO]:
        if request.method not in {"GET", "HEAD"}:
            return HTTPStatus.METHOD_NOT_ALLOWED, {"Allow": "GET, HEAD"}, io.BytesIO()
        escaped, mark, query = request.path.partition("?")
        path = unquote(escaped)
        name = f"{path}index.html" if path.endswith("/") else path
        file = self.folder / name[1:]
        headers = {"Content-Type": _content_type(name)}
        if path in self.files:
            return HTTPStatus.OK, headers, io.BytesIO(self.files[path])
        if _PUBLIC.fullmatch(name):
            if _is_inside(self.folder, file / "index.html"):
                location = f"./{quote(file.name)}/{mark}{quote(query, safe='%&=/')}"
                return HTTPStatus.MOVED_PERMANENTLY, {"Location": location}, io.BytesIO()
            with suppress(FileNotFoundError):
                if _is_inside(self.folder, file):
                    if name == "/site.json" and self.hosts:
                        return HTTPStatus.OK, headers, io.BytesIO(self._settings(file, request))
                    return _open(file, request, headers, is_versioned=bool(_VERSIONED.search(name)))
        return HTTPStatus.NOT_FOUND, {"Content-Type": _TYPES[".txt"]}, io.BytesIO(b"Not found.\n")

    def _settings(self, file: Path, request: Request) -> bytes:
        try:
            settings = _read_settings(file) | {"hosts": self.hosts}
        except BuildError as error:
            # A page shows where the JSON is invalid. It would accept the other mistakes, and then
            # run without this server's hosts and keeper.
            is_invalid_json = isinstance(error.__cause__, json.JSONDecodeError)
            return file.read_bytes() if is_invalid_json else b"unreadable"
        headers = request.headers
        names = [*headers.get_all("Host"), *headers.get_all("X-Forwarded-Host")]
        is_served = not self.is_keeper_local or all(map(_LOCALHOST.fullmatch, names))
        if self.has_keeper and is_served and not settings.get("keepers"):
            settings["keepers"] = [f".{KEEPER_PATH}"]  # A proxy may serve the site at a sub-path.
        return json.dumps(settings).encode()


def _read_settings(file: Path) -> dict[str, Any]:
    try:
        settings = json.loads(file.read_bytes())
    except UnicodeDecodeError:
        raise BuildError(f"{file} is not UTF-8 text: save it as UTF-8") from None
    except json.JSONDecodeError as error:
        raise BuildError(f"{file} is not valid JSON: {error}") from error
    if not isinstance(settings, dict):
        raise BuildError(f"{file} must contain a JSON object")
    return settings


def _is_inside(folder: Path, file: Path) -> bool:
    """Whether the file exists, and no symbolic link leads out of the folder."""
    exists = os.path.isfile(file)  # noqa: PTH113  `Path` raises for long names
    return exists and file.resolve().is_relative_to(folder.resolve())


def _content_type(name: str) -> str:
    known = _TYPES.get(Path(name).suffix) or mimetypes.types_map.get(Path(name).suffix)
    return known or "application/octet-stream"


def _open(
    file: Path, request: Request, headers: dict[str, str], *, is_versioned: bool
) -> tuple[HTTPStatus, dict[str, str], BinaryIO]:
    """Open the file, or its compressed copy if the browser accepts that."""
    accepted = ",".join(request.headers.get_all("Accept-Encoding"))
    for encoding, packed in (("br", Path(f"{file}.br")), ("gzip", Path(f"{file}.gz"))):
        if (
            re.search(rf"\b{encoding}\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))", accepted)
            and _is_inside(file.parent, packed)
            and (
                is_versioned or packed.stat().st_mtime >= file.stat().st_mtime
            )  # else it was edited
        ):
            file = packed
            headers["Content-Encoding"] = encoding
            break
    status = file.stat()
    headers["ETag"] = f'"{status.st_mtime_ns:x}-{status.st_size:x}"'
    headers["Cache-Control"] = IMMUTABLE if is_versioned else REVALIDATE
    if headers["ETag"] in request.headers.get_all("If-None-Match"):
        return HTTPStatus.NOT_MODIFIED, headers, io.BytesIO()
    return HTTPStatus.OK, headers, file.open("rb")


def response_head(status: HTTPStatus, headers: Mapping[str, str]) -> bytes:
    """Return a response's status line and headers, including the common ones."""
    common = {
        "Cache-Control": REVALIDATE,
        "Connection": "close",
        "Cross-Origin-Resource-Policy": "same-origin",  # scripts and styles need no CORS
        "Date": formatdate(usegmt=True),  # A page checks its clock against this.
        "Origin-Agent-Cluster": "?1",  # one process per window, although they are same-site
        "Vary": "Accept-Encoding",
        "X-Content-Type-Options": "nosniff",
    }
    return Response(status.value, status.phrase, Headers({**common, **headers})).serialize()


# --- the command ----------------------------------------------------------------------------------

_PORT: Final = 8000
_LOCAL_HOSTS: Final = ("a.wraft.localhost", "b.wraft.localhost", "c.wraft.localhost")
"""They are same-site, because a browser may deny storage to a frame from another site."""


def free_port() -> int:
    """Return the first free port from 8000 on. Browsers store data by port, so it is not random."""
    for port in range(_PORT, _PORT + 20):
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    return 0


def _own_parameter(parameter: click.Parameter) -> click.Parameter:
    """Adapt an option of the introducer, which by default admits the pages of all sites."""
    own = copy.copy(parameter)
    if isinstance(own, click.Option) and own.name == "origin":
        own.help = (
            "also allow pages from this origin, e.g. https://example.org; can be repeated "
            "(default: only this site's pages)"
        )
    return own


@click.command(
    cls=Command,
    params=list(map(_own_parameter, cli.introducer.params)),
    context_settings={"default_map": {"port": free_port}},
)
@click.argument("folder", metavar="SITE", type=Path)
@option("--domain NAME ...", "the public host names, for which a proxy forwards HTTPS to --port")
def serve(folder: Path, domain: Sequence[str], **given: Any) -> int:
    """Serve the output of `wraft web build`, its introducer and (with --keep) its keeper.

    All share one port, by default the first free one from 8000.
    """
    if not (folder / "index.html").is_file():
        raise BuildError(f"{folder} has no site: run `wraft web build APP --out {folder}`")
    if given["keep"] and Path(given["keep"]).resolve().is_relative_to(folder.resolve()):
        raise click.UsageError(
            "--keep: anybody could download a folder inside the site. Choose another one"
        )
    try:
        names = [parse_keeper_host(name) for name in domain]
        given["origin"] = (*given["origin"], *(parse_origin(f"https://{name}") for name in domain))
    except ValueError as error:
        raise click.UsageError(f"--domain: {error}") from None
    if given["keep"]:
        given["keep_host"] = (*names, *given["keep_host"])
    options = cli.read_options(given)
    site = Site(
        folder,
        {},
        domain or _LOCAL_HOSTS,
        has_keeper=bool(given["keep"]),
        is_keeper_local=not given["keep_host"],
    )
    options = replace(options, settings=replace(options.settings, site=site, is_local=not domain))
    return cli.run("wraft web", options, partial(_announce, folder, domain, options.host))


def _announce(folder: Path, domains: Sequence[str], host: str, server: Server) -> None:
    origin = f"https://{domains[0]}" if domains else f"http://{_LOCAL_HOSTS[0]}:{server.port}"
    print(f"wraft web: serving {folder} on port {server.port}. Open\n\n    {origin}/\n")
    if not domains and (host == "::1" or _LOCALHOST.fullmatch(host)):
        print("Only this machine can open it.")
    elif not domains:
        print(f"It listens on {host}. If another port is forwarded to it, put that in the address.")
    try:
        with suppress(FileNotFoundError):
            _read_settings(folder / "site.json")
    except BuildError as error:  # Pages that have cached their settings still need this server.
        print(f"warning: {error}")
    print("Ctrl-C stops the server.")
