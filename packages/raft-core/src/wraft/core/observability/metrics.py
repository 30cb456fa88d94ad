"""Counters and histograms of one member, for ``Node(metrics=Metrics())``.

They stand between the member and its transport, storage and clients. Without them nothing is
measured, and it costs nothing. ``prometheus_text`` exports them in the text format of
Prometheus, version 0.0.4.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Sequence
from itertools import pairwise
from math import inf
from typing import Final, get_args

from wraft.core.errors import InvalidConfig, RaftError
from wraft.core.interfaces import BoundedStorage, Storage
from wraft.core.observability.events import Event, MessagesDropped, RoleChanged
from wraft.core.observability.status import Status
from wraft.core.state_machine.sessions import Outcome
from wraft.core.types import NodeId, Role
from wraft.core.wire.codec import header_size
from wraft.core.wire.messages import FAILED, AnyMessage

SECONDS: Final = (
    *(0.00001, 0.000025, 0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005),
    *(0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0),
)
"""The bounds of the histograms. Writes take microseconds in memory, and milliseconds on a disk."""

_KINDS: Final = {kind.__struct_config__.tag: kind.__name__ for kind in get_args(AnyMessage)}

_Done = Callable[[Outcome | RaftError], None]


class Histogram:
    """Counts values by size: ``counts`` has a number for each bound, and one for larger values.

    :param bounds: numbers, each larger than the one before
    :raises InvalidConfig: they are something else
    """

    __slots__ = ("bounds", "counts", "sum")

    def __init__(self, bounds: Sequence[float] = SECONDS) -> None:
        if not _are_increasing(bounds):
            raise InvalidConfig(f"bounds is {bounds!r}, but must be a list of increasing numbers")
        self.bounds = bounds
        self.counts = [0] * (len(bounds) + 1)
        self.sum = 0.0

    @property
    def total(self) -> int:
        """The number of values."""
        return sum(self.counts)

    def observe(self, value: float) -> None:
        self.counts[bisect_left(self.bounds, value)] += 1
        self.sum += value


def _are_increasing(bounds: object) -> bool:
    return (
        isinstance(bounds, Sequence)
        and all(isinstance(bound, int | float) for bound in bounds)
        and all(low < high for low, high in pairwise((-inf, *bounds, inf)))
    )


class Traffic:
    """The number and the bytes of messages, by kind."""

    __slots__ = ("bytes", "messages")

    def __init__(self) -> None:
        self.messages: dict[str, int] = {}
        self.bytes: dict[str, int] = {}

    def count(self, payload: bytes) -> None:
        try:
            tag = payload[header_size(payload) + 1]  # After the start of the array.
        except (IndexError, RaftError):
            tag = -1
        kind = _KINDS.get(tag, "unknown")
        self.messages[kind] = self.messages.get(kind, 0) + 1
        self.bytes[kind] = self.bytes.get(kind, 0) + len(payload)


class Metrics:
    """What one member has done since its start. Times are in seconds."""

    def __init__(self) -> None:
        self.sent = Traffic()
        self.received = Traffic()
        self.proposals: dict[str, int] = {}
        """This member's proposals by outcome: "applied", "failed", or the name of the error."""
        self.proposal_seconds = Histogram()
        """From the call to the answer."""
        self.reads: dict[str, int] = {}
        """This member's reads by outcome: "read", or the name of the error."""
        self.read_seconds = Histogram()
        self.write_seconds = Histogram()
        """Until a record or checkpoint is durable."""
        self.written_bytes = 0
        self.roles: dict[str, int] = {}
        """How often the member took each role."""
        self.dropped = 0
        """The number of dropped messages."""

    # --- what Node puts between a member and its surroundings -----------------------------------

    def sending(self, send: Callable[[NodeId, bytes], bool]) -> Callable[[NodeId, bytes], bool]:
        """Return a ``Transport.send`` that counts the messages sent."""
        count = self.sent.count

        def counted(peer: NodeId, payload: bytes) -> bool:
            taken = send(peer, payload)
            if taken:
                count(payload)
            return taken

        return counted

    def delivering(
        self, deliver: Callable[[NodeId, bytes], None]
    ) -> Callable[[NodeId, bytes], None]:
        """Return a ``deliver`` that counts the messages received."""
        count = self.received.count

        def counted(peer: NodeId, payload: bytes) -> None:
            count(payload)
            deliver(peer, payload)

        return counted

    def proposing(self, done: _Done, clock: Callable[[], float]) -> _Done:
        """Return a callback that measures a proposal which starts now."""
        start = clock()

        def timed(answer: Outcome | RaftError) -> None:
            if isinstance(answer, Outcome):
                kind = "failed" if answer.status == FAILED else "applied"
            else:
                kind = type(answer).__name__
            self.proposals[kind] = self.proposals.get(kind, 0) + 1
            self.proposal_seconds.observe(clock() - start)
            done(answer)

        return timed

    def reading(
        self, answer: Callable[[RaftError | None], None], clock: Callable[[], float]
    ) -> Callable[[RaftError | None], None]:
        """Return a callback that measures a read which starts now."""
        start = clock()

        def timed(error: RaftError | None) -> None:
            kind = "read" if error is None else type(error).__name__
            self.reads[kind] = self.reads.get(kind, 0) + 1
            self.read_seconds.observe(clock() - start)
            answer(error)

        return timed

    def storing(self, storage: Storage, clock: Callable[[], float]) -> Storage:
        """Return a storage that measures its writes."""
        if isinstance(storage, BoundedStorage):
            return _TimedBoundedStorage(storage, self, clock)
        return _TimedStorage(storage, self, clock)

    def on_event(self, event: Event) -> None:
        """Count an event."""
        if isinstance(event, RoleChanged):
            self.roles[event.role] = self.roles.get(event.role, 0) + 1
        elif isinstance(event, MessagesDropped):
            self.dropped += event.count


class _TimedStorage:
    """Measures how long writes take."""

    def __init__(self, storage: Storage, metrics: Metrics, clock: Callable[[], float]) -> None:
        self._storage = storage
        self._metrics = metrics
        self._clock = clock
        self.load = storage.load
        self.close = storage.close

    def append(
        self, record: bytes, done: Callable[[Exception | None], None], *, sync: bool = False
    ) -> None:
        self._storage.append(record, self._timed(record, done), sync=sync)

    def checkpoint(self, record: bytes, done: Callable[[Exception | None], None]) -> None:
        self._storage.checkpoint(record, self._timed(record, done))

    def _timed(
        self, record: bytes, done: Callable[[Exception | None], None]
    ) -> Callable[[Exception | None], None]:
        start = self._clock()

        def timed(error: Exception | None) -> None:
            if error is None:
                self._metrics.write_seconds.observe(self._clock() - start)
                self._metrics.written_bytes += len(record)
            done(error)

        return timed


class _TimedBoundedStorage(_TimedStorage):
    def __init__(
        self, storage: BoundedStorage, metrics: Metrics, clock: Callable[[], float]
    ) -> None:
        super().__init__(storage, metrics, clock)  # type: ignore[arg-type]  # it is a Storage too
        self.free_space = storage.free_space
        self.can_store_checkpoint = storage.can_store_checkpoint


def prometheus_text(metrics: Metrics, status: Status) -> str:
    """Return the answer to a scrape: the metrics, and the numbers in ``status``.

    Each value has the member's id as the label ``node``, so the texts of several members can be
    joined.
    """
    text, comparison = _Text(status.node_id), status.comparison
    corrupt, mismatch = comparison.corrupt_members, comparison.mismatch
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
        ("fault_tolerance", "How many voters may fail now.", status.fault_tolerance),
        ("lagging_members", "Connected voters that do not keep up.", len(status.lagging_members)),
        ("recovering", "1 if this member is recovering.", int(status.recovering)),
        ("recovering_members", "Known recovering members.", len(status.recovering_members)),
        ("other_clusters", "Connected peers of another cluster.", len(status.other_clusters)),
        ("state_version", "The version of the state in use.", status.state_version),
        ("outdated", "1 if this member applies no entries.", int(status.state_problem is not None)),
        ("outdated_members", "Known members of this kind.", len(status.outdated_members)),
        ("agreed_index", "The last entry after which states agreed.", comparison.agreed_index),
        ("corrupt", "1 if this member's state differs.", int(status.node_id in corrupt)),
        ("corrupt_members", "Known members of this kind.", len(corrupt)),
        ("mismatch_index", "Where states last differed.", mismatch.last_index if mismatch else 0),
        ("state_bytes", "The size of the state.", status.quota.state_bytes),
        ("quota_bytes", "The quota of the state.", status.quota.quota_bytes),
        ("quota_alarm", "1 from 80% of the quota on.", int(status.quota.alarm)),
        ("quota_exceeded", "1 if growth is refused.", int(status.quota.refuses_growth)),
        ("compaction_failed", "1 if snapshots fail.", int(status.compaction_problem is not None)),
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
    text.add("repairs_total", "counter", "Corrupt states replaced.", [("", comparison.repairs)])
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
