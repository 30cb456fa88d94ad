"""The pages for orchestrators and for Prometheus: `/healthz`, `/readyz` and `/metrics`.

None of them has the name of a room, a member or an address.
"""

import http
from typing import Final, Protocol

import msgspec
from msgspec import Struct

from wraft.introducer.monitoring.metrics import CONTENT_TYPE, Counts, Metrics, prometheus_text

HEALTH_PATH: Final = "/healthz"
READY_PATH: Final = "/readyz"
METRICS_PATH: Final = "/metrics"


class Page(Struct, frozen=True):
    """An HTTP response."""

    body: str
    content_type: str = "text/plain; charset=utf-8"
    status: http.HTTPStatus = http.HTTPStatus.OK

    @property
    def headers(self) -> dict[str, str]:
        """All but those that depend on the connection."""
        return {
            "Content-Type": self.content_type,
            "Cache-Control": "no-store",
            # The pages are public, and pages of other origins show whether the introducer is up.
            "Access-Control-Allow-Origin": "*",
        }


class Health(Struct, frozen=True):
    """The body of the health check."""

    status: str
    rooms: int
    members: int
    connections: int


class Counted(Protocol):
    """What the pages are about: an `Introducer`, or several processes."""

    @property
    def metrics(self) -> Metrics:
        """What has happened since the start."""

    def counts(self) -> Counts:
        """Return how many rooms, members and connections there are."""


class StatusPages:
    """Makes the pages."""

    def __init__(self, introducer: Counted) -> None:
        self.is_ready = True
        """Set it to False while the introducer drains. Then a balancer sends it no new clients."""
        self._introducer = introducer

    def find(self, path: str) -> Page | None:
        """Return the page of a path; None if there is none."""
        if path == HEALTH_PATH:
            return self._health()
        if path == READY_PATH:
            if self.is_ready:
                return Page("ready\n")
            return Page("draining\n", status=http.HTTPStatus.SERVICE_UNAVAILABLE)
        if path == METRICS_PATH:
            counts = self._introducer.counts()
            return Page(prometheus_text(counts, self._introducer.metrics), CONTENT_TYPE)
        return None

    def _health(self) -> Page:
        counts = self._introducer.counts()
        health = Health("ok", counts.rooms, counts.members, counts.connections)
        return Page(msgspec.json.encode(health).decode(), "application/json")
