"""The pages for orchestrators and for Prometheus: `/healthz` and `/metrics`.

Neither has the name of a room, a member or an address.
"""

import asyncio
import http
import logging
from functools import partial
from typing import Final, Protocol

import msgspec
from msgspec import Struct
from websockets.datastructures import Headers
from websockets.http11 import Request, Response
from websockets.server import ServerProtocol

from wraft.introducer.metrics import CONTENT_TYPE, Counts, Metrics, prometheus_text

HEALTH_PATH: Final = "/healthz"
METRICS_PATH: Final = "/metrics"


class Page(Struct, frozen=True):
    """An HTTP response."""

    body: str
    content_type: str = "text/plain; charset=utf-8"
    status: http.HTTPStatus = http.HTTPStatus.OK

    def response(self) -> Response:
        """Return the response, after which the connection ends."""
        body = self.body.encode()
        headers = {
            "Connection": "close",
            "Content-Length": str(len(body)),
            "Content-Type": self.content_type,
            "Cache-Control": "no-store",
            # The pages are public, and pages of other origins show whether the introducer is up.
            "Access-Control-Allow-Origin": "*",
        }
        return Response(self.status.value, self.status.phrase, Headers(headers), body)


class Health(Struct, frozen=True):
    """The body of the health check."""

    status: str
    rooms: int
    members: int
    connections: int


class Counted(Protocol):
    """What the pages are about."""

    @property
    def metrics(self) -> Metrics:
        """What has happened since the start."""

    def counts(self) -> Counts:
        """Return how many rooms, members and connections there are."""


class StatusPages:
    """Makes the pages."""

    def __init__(self, introducer: Counted) -> None:
        self._introducer = introducer

    def find(self, path: str) -> Page | None:
        """Return the page of a path; None if there is none."""
        if path == HEALTH_PATH:
            return self._health()
        if path == METRICS_PATH:
            counts = self._introducer.counts()
            return Page(prometheus_text(counts, self._introducer.metrics), CONTENT_TYPE)
        return None

    def _health(self) -> Page:
        counts = self._introducer.counts()
        health = Health("ok", counts.rooms, counts.members, counts.connections)
        return Page(msgspec.json.encode(health).decode(), "application/json")


# --- serving them at an address of their own, which can be private -------------------------------

# At level DEBUG the library logs every frame, and the content of signals must not get into a log.
_websockets_logger = logging.getLogger("wraft.introducer.websockets")
_websockets_logger.setLevel(logging.WARNING)

_TIMEOUT: Final = 10.0
"""Seconds for a request and its response."""
_NOT_FOUND: Final = Page("Not found.\n", status=http.HTTPStatus.NOT_FOUND)


class MetricsAddressError(OSError):
    """The introducer cannot listen at the address for the status pages."""

    def __init__(self, error: OSError, host: str, port: int) -> None:
        super().__init__(error.errno, error.strerror)
        self.host = host
        self.port = port


async def serve_pages(pages: StatusPages, host: str, port: int) -> asyncio.Server:
    """Listen at this address.

    :raises MetricsAddressError: that is impossible.
    """
    try:
        return await asyncio.start_server(partial(answer, pages), host, port)
    except OSError as error:
        raise MetricsAddressError(error, host, port) from error


async def answer(
    pages: StatusPages, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    """Answer the request of one connection, and close it."""
    try:
        async with asyncio.timeout(_TIMEOUT):
            path = path_of(await reader.readuntil(b"\r\n\r\n"))
            page = pages.find(path.partition("?")[0]) or _NOT_FOUND
            writer.write(page.response().serialize())
            await writer.drain()
    except (OSError, TimeoutError, ValueError, asyncio.IncompleteReadError):
        pass  # a scraper repeats its request
    except asyncio.LimitOverrunError:
        pass  # it is none
    finally:
        writer.close()


def make_parser(largest_frame: int) -> ServerProtocol:
    """Return a protocol of `websockets`, which parses all that clients send."""
    return ServerProtocol(max_size=largest_frame, logger=_websockets_logger)


def path_of(request: bytes) -> str:
    """Return the path of an HTTP request, with its query; "" if the request is invalid."""
    parser = make_parser(0)
    parser.receive_data(request)
    return next(
        (event.path for event in parser.events_received() if isinstance(event, Request)), ""
    )
