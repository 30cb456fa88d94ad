"""The introducer's metrics, and their Prometheus text format.

No metric identifies a room, a member or an address.
"""

from collections import Counter
from collections.abc import Iterable
from typing import Final

from msgspec import Struct, field

CONTENT_TYPE: Final = "text/plain; version=0.0.4; charset=utf-8"


KEEPER_METRICS: Final = {
    "rooms": ("gauge", "Clusters with connected members."),
    "members": ("gauge", "Connected members."),
    "viewers": ("gauge", "Connected viewers."),
    "copies": ("gauge", "Copies of clusters in the database."),
    "stored_bytes": ("gauge", "Size of all copies, as counted towards --keep-total-bytes."),
    "requests": ("counter", "Votes, appends, heartbeats and reads."),
    "transactions": ("counter", "Database transactions. Queued requests share one."),
    "relayed_bytes": ("counter", "Bytes relayed between members."),
    "expired": ("counter", "Copies deleted because nobody used them."),
}
"""Fields of `wraft.keeper.Statistics`."""


class Counts(Struct, frozen=True):
    """How many rooms, members and connections there are now."""

    rooms: int
    members: int
    connections: int


class Metrics(Struct):
    """Counters since the server started."""

    opened: int = 0
    """WebSockets."""
    joins: int = 0
    signals: int = 0
    signal_bytes: int = 0
    refusals: Counter[str] = field(default_factory=Counter)
    """By the code of the `refused` frame, or "buffers_full" for a connection that was evicted."""
    rejections: Counter[str] = field(default_factory=Counter)
    """HTTP requests that got no WebSocket, by the status of the response."""
    keeper: dict[str, int] = field(default_factory=dict)
    """The values of `KEEPER_METRICS`, if there is a keeper."""
    keeper_refusals: dict[str, int] = field(default_factory=dict)


def prometheus_text(counts: Counts, metrics: Metrics) -> str:
    """Return the answer to a scrape."""
    lines: list[str] = []

    def add(name: str, kind: str, what: str, values: Iterable[tuple[str, int]]) -> None:
        lines.extend((f"# HELP introducer_{name} {what}", f"# TYPE introducer_{name} {kind}"))
        lines.extend(f"introducer_{name}{labels} {value}" for labels, value in values)

    for name, what, value in (
        ("rooms", "Rooms with members.", counts.rooms),
        ("members", "Members in rooms.", counts.members),
        ("connections", "Open WebSockets.", counts.connections),
    ):
        add(name, "gauge", what, [("", value)])
    for name, what, value in (
        ("opened_total", "WebSockets opened.", metrics.opened),
        ("joins_total", "Members that joined a room.", metrics.joins),
        ("signals_total", "Signals relayed.", metrics.signals),
        ("signal_bytes_total", "Bytes of signals relayed.", metrics.signal_bytes),
    ):
        add(name, "counter", what, [("", value)])
    for name, value in metrics.keeper.items():
        kind, what = KEEPER_METRICS[name]
        add(f"keeper_{name}{'_total' if kind == 'counter' else ''}", kind, what, [("", value)])
    groups: list[tuple[str, str, str, dict[str, int]]] = [
        ("refusals_total", "Rejected frames and connections.", "code", metrics.refusals),
        ("rejections_total", "Rejected HTTP requests.", "status", metrics.rejections),
    ]
    if metrics.keeper:
        groups.append(("keeper_refusals_total", "Refusals.", "reason", metrics.keeper_refusals))
    for name, what, label, values in groups:
        labelled = [(f'{{{label}="{key}"}}', value) for key, value in sorted(values.items())]
        add(name, "counter", what, labelled)
    return "\n".join(lines) + "\n"
