"""An HTTP server for monitoring: `/metrics` for Prometheus, `/healthz` and `/readyz` for probes."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from types import TracebackType
from typing import Any, Final, Self

from wraft.core import Node, RaftError
from wraft.core.observability.metrics import Metrics, prometheus_text
from wraft.node.errors import NodeError

READY_TIMEOUT: Final = 4.0
"""Seconds that the read of `/readyz` may take. With a slow disk it waits for two writes."""
_REQUEST_TIMEOUT: Final = 10.0


class MetricsServer:
    """Serves the metrics and the health of a running node inside an `async with` block.

    :param port: 0 chooses a free port
    :raises NodeError: when the block is entered, if the address cannot be used
    """

    def __init__(self, metrics: Metrics, node: Node[Any, Any], host: str, port: int) -> None:
        self._metrics = metrics
        self._node = node
        self._address = (host, port)
        self._server: asyncio.Server

    @property
    def port(self) -> int:
        """The port that the server listens on."""
        return int(self._server.sockets[0].getsockname()[1])

    async def __aenter__(self) -> Self:
        host, port = self._address
        try:
            self._server = await asyncio.start_server(self._serve, host, port)
        except OSError as error:
            raise NodeError(
                f"metrics cannot be served on {host} port {port} ({error.strerror or error}): "
                "choose another --metrics-port"
            ) from error
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._server.close()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError, asyncio.IncompleteReadError, asyncio.LimitOverrunError):
            async with asyncio.timeout(_REQUEST_TIMEOUT):
                head = await reader.readuntil(b"\r\n\r\n")
                writer.write(await self._response(head.split(b"\r\n", 1)[0]))
                await writer.drain()
        writer.close()

    async def _response(self, request_line: bytes) -> bytes:
        method, _, rest = request_line.partition(b" ")
        path = rest.partition(b" ")[0].partition(b"?")[0] if method in (b"GET", b"HEAD") else b""
        status, kind = "200 OK", "text/plain; charset=utf-8"
        if path == b"/metrics":
            kind = "text/plain; version=0.0.4; charset=utf-8"
            text = prometheus_text(self._metrics, self._node.status())
        elif path in (b"/healthz", b"/readyz"):
            reads = path == b"/readyz"
            problem = await self._why_not_ready() if reads else self._node.status().problem
            text = f"{problem or 'ok'}\n"
            if problem is not None:
                status = "503 Service Unavailable"
        else:
            status, text = "404 Not Found", "there are /metrics, /healthz and /readyz\n"
        body = text.encode()
        head = (
            f"HTTP/1.1 {status}\r\nContent-Type: {kind}\r\n"
            f"Content-Length: {len(body)}\r\nConnection: close\r\n\r\n"
        )
        return head.encode() + (b"" if method == b"HEAD" else body)

    async def _why_not_ready(self) -> str | None:
        """Return why clients should use another member, or None. As etcd does, it tries a read."""
        status = self._node.status()
        if status.problem is not None:
            return status.problem
        if status.leader is None:
            return "this member knows no leader"
        if status.node_id in status.lagging_members:
            return "this member does not keep up"
        try:
            await self._node.read(lambda _: None, timeout=READY_TIMEOUT)
        except RaftError as error:
            return f"a linearizable read fails: {error}"
        return None
