"""The pages for orchestrators and for Prometheus: `/healthz` and `/metrics`.

Neither has the name of a room, a member or an address.
"""

import http
import logging
from typing import Final, Protocol

import msgspec
from msgspec import Struct
from websockets.asyncio.server import Server, ServerConnection, serve
from websockets.datastructures import Headers
from websockets.http11 import Request, Response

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
LIBRARY_LOGGER = logging.getLogger("wraft.introducer.websockets")
LIBRARY_LOGGER.setLevel(logging.WARNING)

_NOT_FOUND: Final = Page("Not found.\n", status=http.HTTPStatus.NOT_FOUND)


class MetricsAddressError(OSError):
    """The introducer cannot listen at the address for the status pages."""

    def __init__(self, error: OSError, host: str, port: int) -> None:
        super().__init__(error.errno, error.strerror)
        self.host = host
        self.port = port


async def serve_pages(pages: StatusPages, host: str, port: int) -> Server:
    """Listen at this address.

    :raises MetricsAddressError: that is impossible.
    """

    def answer(_: ServerConnection, request: Request) -> Response:
        return (pages.find(request.path.partition("?")[0]) or _NOT_FOUND).response()

    try:  # Each request gets a page, so the handler for WebSockets is never called.
        return await serve(
            ServerConnection.wait_closed, host, port, process_request=answer, logger=LIBRARY_LOGGER
        )
    except OSError as error:
        raise MetricsAddressError(error, host, port) from error
