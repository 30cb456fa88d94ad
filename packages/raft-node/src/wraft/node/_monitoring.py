"""A member's Prometheus metrics, and the HTTP server for metrics and health probes."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager, suppress
from functools import partial
from time import monotonic
from typing import Any, Final

from prometheus_client import CONTENT_TYPE_PLAIN_0_0_4, Counter, Histogram, Metric, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily

from wraft.core import Node, NodeId, RaftError, Role, Status, Storage
from wraft.core.events import Event, MessagesDropped, RoleChanged
from wraft.core.unstable import GENERATION_BITS
from wraft.node._errors import NodeError

READY_TIMEOUT: Final = 4.0
"""Seconds that the read of `/readyz` may take. With a slow disk it waits for two writes."""
_REQUEST_TIMEOUT: Final = 10.0
_WRITE_BUCKETS: Final = (0.0001, 0.00025, 0.0005, 0.001, 0.0025, *Histogram.DEFAULT_BUCKETS)
"""In seconds. The library's default begins at 5 ms, which is slow for an SSD."""

_Done = Callable[[Exception | None], None]


class Metrics:
    """A prometheus-client collector for one member. Pass it as `Member(metrics=...)`.

    Register it with your registry. It reads the member's status, so collect it in the member's
    event loop, for example with `prometheus_client.make_asgi_app`. Every sample has a `node` label
    with the member's id.
    """

    def __init__(self) -> None:
        self._node: Node[Any] | None = None
        self._roles = Counter(
            "raft_roles", "How often this member took each role.", ["node", "role"], registry=None
        )
        self._dropped = Counter(
            "raft_messages_dropped", "Messages dropped.", ["node"], registry=None
        )
        self._written = Counter(
            "raft_written_bytes", "Bytes written to the journal.", ["node"], registry=None
        )
        self._write_seconds = Histogram(
            "raft_write_seconds",
            "Time until a write is durable.",
            ["node"],
            registry=None,
            buckets=_WRITE_BUCKETS,
        )

    def measure(self, storage: Storage, node_id: NodeId) -> Storage:
        """Return a storage that measures the writes to this one."""
        return _MeasuredStorage(
            storage, self._write_seconds.labels(node_id), self._written.labels(node_id)
        )

    def observe(self, node: Node[Any]) -> None:
        """Count the events of a node that is about to start, and report its status."""
        self._node = node
        dropped = self._dropped.labels(node.node_id)

        def count(event: Event) -> None:
            if isinstance(event, RoleChanged):
                self._roles.labels(node.node_id, event.role).inc()
            elif isinstance(event, MessagesDropped):
                dropped.inc(event.count)

        node.observe_events(count)

    def collect(self) -> Iterator[Metric]:
        """Return the current values. Status gauges are absent until the member starts."""
        for metric in (self._roles, self._dropped, self._written, self._write_seconds):
            yield from metric.collect()
        if self._node is not None:
            with suppress(RaftError):
                yield from _metrics_of_status(self._node.status())

    @asynccontextmanager
    async def serve(self, node: Node[Any], host: str, port: int) -> AsyncIterator[int]:
        """Serve `/metrics`, `/healthz` and `/readyz` during the block, and yield the port.

        :param port: 0 chooses a free port
        :raises NodeError: the address cannot be used
        """
        try:
            server = await asyncio.start_server(partial(_serve, self, node), host, port)
        except OSError as error:
            raise NodeError(
                f"metrics cannot be served on {host} port {port} ({error.strerror or error}): "
                "choose another --metrics-address"
            ) from error
        try:
            yield server.sockets[0].getsockname()[1]
        finally:
            server.close()


def _metrics_of_status(status: Status) -> Iterator[Metric]:
    comparison = status.comparison
    corrupt = comparison.corrupt_members
    mismatch = comparison.mismatch
    for name, description, value in (
        ("term", "The current term, without its generation.", status.term % 2**GENERATION_BITS),
        ("leader", "1 on the leader.", int(status.role is Role.LEADER)),
        ("commit_index", "The last committed entry.", status.commit_index),
        ("applied_index", "The last applied entry.", status.applied_index),
        ("last_log_index", "The last entry in the log.", status.log.last_index),
        ("durable_index", "The last durable entry.", status.log.durable_index),
        ("snapshot_index", "The last entry in the latest snapshot.", status.log.snapshot_index),
        ("voters", "The number of voters.", len(status.voters)),
        ("connected", "The number of connected peers.", len(status.connected)),
        ("fault_tolerance", "How many voters may fail now.", status.fault_tolerance),
        (
            "lagging_members",
            "Connected voters that are lagging.",
            len(status.peers.lagging_members),
        ),
        ("recovering", "1 if this member is recovering.", int(status.recovering)),
        (
            "recovering_members",
            "Known recovering members.",
            len(status.recovery.recovering_members),
        ),
        ("other_clusters", "Connected peers of another cluster.", len(status.peers.other_clusters)),
        ("release", "The release of the State in use.", status.state.release),
        ("blocking_members", "Members that an update awaits.", len(status.state.blocking_members)),
        ("outdated", "1 if this member's state is unusable.", int(status.state.error is not None)),
        ("outdated_members", "Known outdated members.", len(status.state.outdated_members)),
        ("agreed_index", "The last entry after which states agreed.", comparison.agreed_index),
        ("corrupt", "1 if this member's state differs.", int(status.node_id in corrupt)),
        ("corrupt_members", "Known corrupt members.", len(corrupt)),
        ("mismatch_index", "Where states last differed.", mismatch.last_index if mismatch else 0),
        ("state_bytes", "The size of the state.", status.quota.state_bytes),
        ("quota_bytes", "The quota of the state.", status.quota.quota_bytes),
        ("quota_alarm", "1 at 80% of the quota or more.", int(status.quota.alarm)),
        ("quota_exceeded", "1 if growth is rejected.", int(status.quota.refuses_growth)),
        ("compaction_failed", "1 if snapshots fail.", int(status.log.compaction_error is not None)),
        ("halted", "1 if this member has stopped.", int(status.error is not None)),
    ):
        gauge = GaugeMetricFamily(f"raft_{name}", description, labels=["node"])
        gauge.add_metric([status.node_id], value)
        yield gauge
    matches = GaugeMetricFamily(
        "raft_match_index", "Each follower's match index (leader only).", labels=["node", "peer"]
    )
    for peer, progress in status.peers.progress.items():
        matches.add_metric([status.node_id, peer], progress.match_index)
    yield matches
    repairs = CounterMetricFamily("raft_repairs", "Corrupt states replaced.", labels=["node"])
    repairs.add_metric([status.node_id], comparison.repairs)
    yield repairs
    info = GaugeMetricFamily("raft_cluster_info", "The cluster id.", labels=["node", "cluster_id"])
    info.add_metric([status.node_id, status.cluster], 1)
    yield info


class _MeasuredStorage:
    """A storage that measures each successful write until it is durable."""

    def __init__(self, storage: Storage, seconds: Histogram, written: Counter) -> None:
        self._storage = storage
        self._seconds = seconds
        self._written = written
        self.load = storage.load
        self.close = storage.close
        methods = ("drop_last", "free_space", "can_store_checkpoint", "stage_checkpoint")
        for optional in (*methods, "is_transient", "is_volatile"):
            if hasattr(storage, optional):
                setattr(self, optional, getattr(storage, optional))

    def append(self, record: bytes, done: _Done, *, sync: bool = False) -> None:
        self._storage.append(record, self._measuring(record, done), sync=sync)

    def checkpoint(self, record: bytes, done: _Done) -> None:
        self._storage.checkpoint(record, self._measuring(record, done))

    def _measuring(self, record: bytes, done: _Done) -> _Done:
        start = monotonic()

        def measured(error: Exception | None) -> None:
            if error is None:
                self._seconds.observe(monotonic() - start)
                self._written.inc(len(record))
            done(error)

        return measured


# --- HTTP. The library's server has no probes, and would read the status from another thread ------


async def _serve(
    metrics: Metrics,
    node: Node[Any],
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
) -> None:
    with suppress(OSError, EOFError, asyncio.LimitOverrunError):
        async with asyncio.timeout(_REQUEST_TIMEOUT):
            head = await reader.readuntil(b"\r\n\r\n")
            writer.write(await _response(metrics, node, head.split(b"\r\n", 1)[0]))
            await writer.drain()
    writer.close()


async def _response(metrics: Metrics, node: Node[Any], request_line: bytes) -> bytes:
    method, _, rest = request_line.partition(b" ")
    path = rest.partition(b" ")[0].partition(b"?")[0] if method in (b"GET", b"HEAD") else b""
    status = "200 OK"
    kind = "text/plain; charset=utf-8"
    if path == b"/metrics":
        kind, text = CONTENT_TYPE_PLAIN_0_0_4, generate_latest(metrics).decode()
    elif path in (b"/healthz", b"/readyz"):
        reads = path == b"/readyz"
        error = await _why_not_ready(node) if reads else node.status().error
        text = f"{error or 'ok'}\n"
        if error is not None:
            status = "503 Service Unavailable"
    else:
        status, text = "404 Not Found", "try /metrics, /healthz and /readyz\n"
    body = text.encode()
    head = (
        f"HTTP/1.1 {status}\r\nContent-Type: {kind}\r\n"
        f"Content-Length: {len(body)}\r\nConnection: close\r\n\r\n"
    )
    return head.encode() + (b"" if method == b"HEAD" else body)


async def _why_not_ready(node: Node[Any]) -> str | None:
    """Return why clients should use another member, or None. Like etcd, this tries a read."""
    status = node.status()
    if status.error is not None:
        return status.error
    if status.leader is None:
        return "this member has no leader"
    if status.node_id in status.peers.lagging_members:
        return "this member is lagging"
    try:
        await node.admin.confirm_leader(timeout=READY_TIMEOUT)
    except RaftError as error:  # Its message may quote the State's data.
        return f"a linearizable read failed with {type(error).__name__}: see the log"
    return None
