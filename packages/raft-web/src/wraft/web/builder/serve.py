"""Serves a built site on this machine. In production any web server can do it.

A server must send `.mjs` as text/javascript and `.wasm` as application/wasm. It should let browsers
cache files in folders that are named by a version or hash, and send compressed files (`.br`,
`.gz`).
"""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from functools import partial
from http import HTTPStatus
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, ClassVar, Final

_VERSIONED: Final = re.compile(r"/(?:pyodide|packages|static)/[0-9a-f.]+/[^/]+$")
IMMUTABLE: Final = "public, max-age=31536000, immutable"
REVALIDATE: Final = "no-cache"


class SiteHandler(SimpleHTTPRequestHandler):
    """Sends the files of the site, and those in `extra`, by path, from memory."""

    protocol_version = "HTTP/1.1"  # keeps connections open: a page fetches some twenty files
    server_version = "wraft-web"
    sys_version = ""
    extensions_map = {  # noqa: RUF012  (the machine's own table may lack some)
        "": "application/octet-stream",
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

    def __init__(self, *arguments: Any, extra: Mapping[str, bytes], **named: Any) -> None:
        self._extra = extra
        self._encoding = ""
        super().__init__(*arguments, **named)

    def send_head(self) -> Any:
        """Send the headers; return the file whose content follows."""
        path = self.path.partition("?")[0]
        content = self._extra.get(path)
        if content is None:
            self._prefer_compressed(path)
            return super().send_head()
        self.send_response(HTTPStatus.OK)
        name = f"{path}index.html" if path.endswith("/") else path
        self.send_header("Content-Type", self.guess_type(name))
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content if self.command == "GET" else b"")
        return None

    def _prefer_compressed(self, path: str) -> None:
        """Switch to the compressed file if there is one and the browser accepts it."""
        accepted = self.headers.get("Accept-Encoding", "")
        name = f"{path}index.html" if path.endswith("/") else path
        for encoding, suffix in (("br", ".br"), ("gzip", ".gz")):
            file, compressed = (Path(self.translate_path(one)) for one in (name, name + suffix))
            if (
                re.search(rf"\b{encoding}\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))", accepted)
                and file.is_file()
                and compressed.is_file()
                and compressed.stat().st_mtime >= file.stat().st_mtime  # else it was edited later
            ):
                self.path, self._encoding = name + suffix, encoding
                return

    def guess_type(self, path: Any) -> str:
        """Return the type of the file, without its compression."""
        return super().guess_type(Path(path).stem if self._encoding else path)

    def end_headers(self) -> None:
        """Add the headers for caching and compression."""
        versioned = _VERSIONED.search(self.path.partition("?")[0])
        self.send_header("Cache-Control", IMMUTABLE if versioned else REVALIDATE)
        self.send_header("X-Content-Type-Options", "nosniff")
        self.send_header("Vary", "Accept-Encoding")
        if self._encoding:
            self.send_header("Content-Encoding", self._encoding)
            self._encoding = ""  # this object handles the next request as well
        super().end_headers()

    def list_directory(self, path: Any) -> None:  # noqa: ARG002  (the base class's signature)
        """Send no listings of folders."""
        self.send_error(HTTPStatus.NOT_FOUND)

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002  (the base class's name)
        """Log nothing."""


class SiteServer(ThreadingHTTPServer):
    """Serves one site. Its threads do not keep the program alive.

    :param extra: more files by path; may change while the server runs
    :raises FileNotFoundError: `folder` has no site
    """

    daemon_threads = True
    allow_reuse_address = True
    handler: ClassVar[type[SiteHandler]] = SiteHandler

    def __init__(
        self, folder: Path, host: str, port: int, *, extra: Mapping[str, bytes] | None = None
    ) -> None:
        if not (folder / "index.html").is_file():
            raise FileNotFoundError(
                f"{folder} has no site: make one with `wraft web build APP --out {folder}`"
            )
        # `extra or {}` would replace an empty mapping to which the caller adds files later.
        served = {} if extra is None else extra
        handler = partial(self.handler, directory=str(folder), extra=served)
        super().__init__((host, port), handler)

    @property
    def port(self) -> int:
        """The port it listens on."""
        return int(self.server_address[1])

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Report an error, unless the browser closed the connection."""
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)
