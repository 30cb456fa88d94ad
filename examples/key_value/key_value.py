"""A replicated key/value store over HTTP: `key_value.py HTTP_PORT OWN_PORT OTHER_PORTS`."""

import sys
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import msgspec
from anyio.from_thread import start_blocking_portal

from wraft.core import BlockingNode, Context, RaftError, command
from wraft.node import Member


class Store(msgspec.Struct):
    """The replicated state."""

    values: dict[str, str] = {}

    @command
    def put(self, context: Context, key: str, value: str, old: str = "") -> bool:
        """Set a value, unless `old` is given and differs from the current one (compare-and-swap).

        Each member checks its own copy of the state. The copies are identical, so they all agree.
        """
        if old and self.values.get(key) != old:
            return False
        self.values[key] = value
        return True

    @command
    def delete(self, context: Context, key: str) -> bool:
        """Delete a key. This always succeeds."""
        self.values.pop(key, None)
        return True


class Server(ThreadingHTTPServer):
    """Handles each request in a separate thread."""

    store: BlockingNode[Store]


class Handler(BaseHTTPRequestHandler):
    """`GET /colour`, `PUT /colour`, `PUT /colour?old=red`, `DELETE /colour`."""

    server: Server

    def do_GET(self) -> None:
        """Return a value. The read sees every write that any of the servers has acknowledged."""
        key = self.path[1:]
        self._answer(lambda store: store.read(lambda state: state.values.get(key)))

    def do_PUT(self) -> None:
        """Set a value. With `?old=`, set it only if the current value matches."""
        key, _, old = self.path[1:].partition("?old=")
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self._answer(lambda store: store.propose(Store.put(key, value, old)))

    def do_DELETE(self) -> None:
        """Delete a value."""
        self._answer(lambda store: store.propose(Store.delete(self.path[1:])))

    def _answer(self, call: Callable[[BlockingNode[Store]], str | bool | None]) -> None:
        try:
            result = call(self.server.store)
        except RaftError as error:  # For example, a majority of the members is down.
            result, status = str(error), HTTPStatus.SERVICE_UNAVAILABLE
        else:
            status = HTTPStatus.OK
            if result is None:
                status = HTTPStatus.NOT_FOUND
            elif result is False:
                status = HTTPStatus.CONFLICT
        text = result if isinstance(result, str) else status.phrase
        body = f"{text}\n".encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def main(http: str, port: str, *others: str) -> None:
    """Run a member, and a web server that uses it."""
    member = Member(
        Store(),
        Path("build/key").read_text(),
        listen=f"localhost:{port}",
        join=[f"localhost:{other}" for other in others],
        data_directory=f"build/store-{port}",
    )
    with (
        start_blocking_portal() as portal,
        portal.wrap_async_context_manager(member),
        Server(("localhost", int(http)), Handler) as server,
    ):
        server.store = member.node.blocking()
        with suppress(KeyboardInterrupt):
            server.serve_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
