"""Exports the metrics of a member in the text format of Prometheus, version 0.0.4."""

from collections.abc import Iterable

from wraft.core.observability.metrics import Histogram, Metrics
from wraft.core.observability.status import Status
from wraft.core.types import NodeId, Role


def prometheus_text(metrics: Metrics, status: Status) -> str:
    """Return the answer to a scrape: the metrics, and the numbers in ``status``.

    Each value has the member's id as the label ``node``, so the texts of several members can be
    joined.
    """
    text = _Text(status.node_id)
    for name, what, value in (
        ("term", "The current term.", status.term),
        ("leader", "1 on the leader.", int(status.role is Role.LEADER)),
        ("commit_index", "The last committed entry.", status.commit_index),
        ("applied_index", "The last applied entry.", status.applied_index),
        ("last_log_index", "The last entry in the log.", status.last_log_index),
        ("durable_index", "The last durable entry.", status.durable_index),
        ("snapshot_index", "The last entry in the latest snapshot.", status.snapshot_index),
        ("voters", "The number of voters.", len(status.voters)),
        ("connected", "The number of connected peers.", len(status.connected)),
        ("fault_tolerance", "How many connected voters may fail.", status.fault_tolerance),
        ("recovering", "1 if this member is recovering.", int(status.recovering)),
        ("recovering_members", "Known recovering members.", len(status.recovering_members)),
        ("other_clusters", "Connected peers of another cluster.", len(status.other_clusters)),
        ("state_version", "The version of the state in use.", status.state_version),
        ("outdated", "1 if this member applies no entries.", int(status.state_problem is not None)),
        ("outdated_members", "Known members of this kind.", len(status.outdated_members)),
        ("halted", "1 if this member has stopped.", int(status.problem is not None)),
    ):
        text.add(name, "gauge", what, [("", value)])
    matches = [(_label("peer", peer), of.match_index) for peer, of in status.progress.items()]
    text.add("match_index", "gauge", "Of each follower, on the leader.", matches)
    for name, what, values, label in (
        ("messages_sent_total", "Messages sent.", metrics.sent.messages, "kind"),
        ("sent_bytes_total", "Their size in bytes.", metrics.sent.bytes, "kind"),
        ("messages_received_total", "Messages received.", metrics.received.messages, "kind"),
        ("received_bytes_total", "Their size in bytes.", metrics.received.bytes, "kind"),
        ("proposals_total", "Ended proposals of this member.", metrics.proposals, "outcome"),
        ("reads_total", "Ended reads of this member.", metrics.reads, "outcome"),
        ("roles_total", "How often this member took each role.", metrics.roles, "role"),
    ):
        counts = [(_label(label, of), count) for of, count in values.items()]
        text.add(name, "counter", what, counts)
    text.add("messages_dropped_total", "counter", "Messages dropped.", [("", metrics.dropped)])
    text.add(
        "written_bytes_total",
        "counter",
        "Written to the journal.",
        [("", metrics.written_bytes)],
    )
    text.add_histogram("proposal_seconds", "From the call to the answer.", metrics.proposal_seconds)
    text.add_histogram("read_seconds", "From the call to the answer.", metrics.read_seconds)
    text.add_histogram("write_seconds", "Until a write is durable.", metrics.write_seconds)
    return text.join()


class _Text:
    """Collects lines, each with the member's id."""

    def __init__(self, node_id: NodeId) -> None:
        self._node = _label("node", node_id)
        self._lines: list[str] = []

    def add(self, name: str, kind: str, what: str, values: Iterable[tuple[str, float]]) -> None:
        self._lines += (f"# HELP raft_{name} {what}", f"# TYPE raft_{name} {kind}")
        self._lines += (
            f"raft_{name}{{{self._node}{',' if label else ''}{label}}} {value}"
            for label, value in values
        )

    def add_histogram(self, name: str, what: str, histogram: Histogram) -> None:
        self.add(name, "histogram", what, ())
        count = 0
        for bound, number in zip((*histogram.bounds, "+Inf"), histogram.counts, strict=True):
            count += number
            self._lines.append(f'raft_{name}_bucket{{{self._node},le="{bound}"}} {count}')
        self._lines.append(f"raft_{name}_sum{{{self._node}}} {histogram.sum}")
        self._lines.append(f"raft_{name}_count{{{self._node}}} {count}")

    def join(self) -> str:
        return "\n".join(self._lines) + "\n"


def _label(name: str, value: str) -> str:
    escaped = value.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")
    return f'{name}="{escaped}"'
