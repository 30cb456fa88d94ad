"""Somebody else's reverse proxy, which may ask for a login, add headers or fail."""

from __future__ import annotations

import socket
from base64 import b64encode
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from email.message import Message
from http.client import parse_headers
from socketserver import StreamRequestHandler, ThreadingTCPServer
from threading import Thread
from typing import NamedTuple
from urllib.parse import parse_qs, quote, urlsplit

FORM = '<form action="/session"><input type="hidden" name="next" value="{}"><button>Enter</button>'
"""Like any form, it drops the fragment of the address."""
USER, PASSWORD = "ann", "secret"


class Request(NamedTuple):
    target: str
    headers: Message

    def parameter(self, name: str) -> str:
        return parse_qs(urlsplit(self.target).query).get(name, [""])[0]


Gate = Callable[[Request], bytes | None]
"""Returns a response, or None to forward the request. With b"" the connection hangs."""


def response(status: int, *headers: str, body: str = "") -> bytes:
    common = ("Content-Type: text/html", "Connection: close", f"Content-Length: {len(body)}")
    return "\r\n".join([f"HTTP/1.1 {status} Status", *common, *headers, "", body]).encode()


class Proxy:
    """Forwards requests and WebSockets below `prefix`, which it removes from the path."""

    def __init__(self, port: int, upstream: int) -> None:
        self.port = port
        self.prefix = ""
        self.gate: Gate = lambda _: None
        self.header = ""
        """It is added to each forwarded response."""
        self.requests: list[Request] = []
        self._upstream = upstream
        self._connections: list[socket.socket] = []

    def origin(self, name: str = "ann") -> str:
        return f"http://{name}.localhost:{self.port}"

    def disconnect(self) -> None:
        for connection in self._connections:
            with suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def handle(self, client: StreamRequestHandler) -> None:
        self._connections.append(client.connection)
        if not (line := client.rfile.readline()):
            return
        request = Request(line.split()[1].decode(), parse_headers(client.rfile))
        self.requests.append(request)
        answer = self.gate(request)
        if answer is None and not request.target.startswith(f"{self.prefix}/"):
            answer = response(404)
        if answer is not None:
            client.wfile.write(answer)
            client.rfile.read()
            return
        with socket.create_connection(("127.0.0.1", self._upstream)) as server:
            headers = "".join(f"{name}: {value}\r\n" for name, value in request.headers.items())
            server.sendall(line.replace(self.prefix.encode(), b"", 1) + f"{headers}\r\n".encode())
            Thread(target=_forward, args=(client.connection, server), daemon=True).start()
            with server.makefile("rb", buffering=0) as stream:
                client.wfile.write(stream.readline())
            if self.header:
                client.wfile.write(f"{self.header}\r\n".encode())
            _forward(server, client.connection)


def _forward(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


@contextmanager
def proxy_to(upstream: int) -> Iterator[Proxy]:
    class Handler(StreamRequestHandler):
        def handle(self) -> None:
            with suppress(OSError):
                proxy.handle(self)

    class Server(ThreadingTCPServer):
        daemon_threads = True
        request_queue_size = 100

    with Server(("127.0.0.1", 0), Handler) as server:
        proxy = Proxy(server.server_address[1], upstream)
        Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield proxy
        finally:
            server.shutdown()
            proxy.disconnect()


# --- logins ---------------------------------------------------------------------------------------


def login(kind: str, proxy: Proxy) -> Gate:
    """Return a gate at which everybody must log in again."""
    cookie = f"session={kind.replace(' ', '-')}"
    admit = f"Set-Cookie: {cookie}; Path=/"
    own = proxy.origin()

    def gate(request: Request) -> bytes | None:
        path, target = urlsplit(request.target).path, request.parameter("next")
        if path == "/login":
            return response(200, body=FORM.format(target))
        if path == "/session" and kind == "other origin":  # OAuth, with a page as its callback
            return response(302, f"Location: {own}/?code=1&state={quote(target)}")
        if path == "/session":
            return response(302, admit, f"Location: {'/todo/' if kind == '403' else target}")
        if request.parameter("code"):
            return response(302, admit, f"Location: {request.parameter('state')}")
        if cookie in request.headers.get("Cookie", ""):
            return None
        if kind.isdigit():
            return response(int(kind), body=FORM.format(request.target))
        origin = proxy.origin("login") if kind == "other origin" else own
        return response(302, f"Location: {origin}/login?next={quote(request.target)}")

    return gate


def basic_auth(request: Request) -> bytes | None:
    credentials = b64encode(f"{USER}:{PASSWORD}".encode()).decode()
    if request.headers.get("Authorization") == f"Basic {credentials}":
        return None
    return response(401, 'WWW-Authenticate: Basic realm="site"')
