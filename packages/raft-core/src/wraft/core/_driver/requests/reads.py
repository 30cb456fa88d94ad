"""Tracks linearizable reads from request to reply.

Reads that wait for the same step share one ReadIndex request to the leader. While many requests are
in flight, new reads wait and share the next one. An unanswered request is simply retried, as reads
have no side effects. The caller supplies the time; this module does no I/O.
"""

from collections.abc import Callable, Sequence
from math import inf
from typing import Final, NamedTuple, TypeAlias

from msgspec import Struct

from wraft.core._consensus.effects import ReadRequested
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index, NodeId, RequestId
from wraft.core.errors import NoLeader, Overloaded, RaftError

ReadDone: TypeAlias = Callable[[RaftError | None], None]
"""Called once: with None while the state is linearizable, or with an error."""


class StateCopy(NamedTuple):
    """A member's state after an entry, which the leader has confirmed (`unconfirmed_reads`)."""

    last_index: Index
    machine: StateMachine


OnCopy: TypeAlias = Callable[[StateCopy], None]
"""Called instead of `ReadDone` if a read must use this copy."""

MAX_REQUESTS: Final = 8
"""How many requests can be in flight. Each costs a round of heartbeats."""


class PendingRead(Struct, eq=False):
    """One read."""

    done: ReadDone
    expires: float
    on_copy: OnCopy | None
    """None if it does not look at the state."""
    awaits_mark: bool = False


class _Request(Struct):
    """A request to the leader, and the reads that it serves.

    `retry_at` is `inf` once the reads have joined a later request. A late reply still counts.
    """

    reads: list[PendingRead]
    retry_at: float


class PendingReads(Timed):
    """The pending reads of one incarnation of a member.

    :param first: the number of the first request. It must be random: an answer for an earlier
        incarnation may still arrive, and must not match a new request
    :param retry_interval: seconds without an answer after which a request is retried
    :param limit: how many reads may be pending
    """

    def __init__(self, *, first: RequestId, retry_interval: float, limit: int) -> None:
        self.is_ready = False
        """Whether to call `take` for the next step."""
        self.leader: NodeId | None = None
        """The last known leader, for error messages."""
        self._retry_interval = retry_interval
        self._limit = limit
        self._next = first
        self._pending: dict[PendingRead, None] = {}
        self._waiting: list[PendingRead] = []
        """Reads for the next request."""
        self._requests: dict[RequestId, _Request] = {}

    def __len__(self) -> int:
        return len(self._pending)

    def add(
        self, done: ReadDone, now: float, timeout: float, on_copy: OnCopy | None = None
    ) -> PendingRead:
        """Add a read to the next request.

        :raises Overloaded: too many are pending; nothing was added
        """
        if len(self._pending) >= self._limit:
            raise Overloaded("reads", self._limit)
        read = PendingRead(done, now + timeout, on_copy)
        self._pending[read] = None
        self._waiting.append(read)
        self.wake_by(read.expires)
        self._update_ready()
        return read

    def take(self, now: float) -> ReadRequested:
        """Return the request for all waiting reads, to be made in the next step."""
        request = self._next
        self._next += 1
        retry_at = now + self._retry_interval
        self._requests[request] = _Request(self._waiting, retry_at)
        self._waiting = []
        self.is_ready = False
        self.wake_by(retry_at)
        return ReadRequested(request)

    def on_ready(self, requests: Sequence[RequestId]) -> None:
        """Complete the reads of these requests, for which the state is now linearizable."""
        for number in requests:
            request = self._requests.pop(number, None)
            if request is None:
                continue  # It is from an earlier incarnation, or all its reads have ended.
            for read in request.reads:
                self.end(read, None)
        self._update_ready()

    def take_unconfirmed(self, requests: Sequence[RequestId]) -> list[PendingRead]:
        """Like `on_ready`, but return the reads that look at the state, which stay pending."""
        reads = []
        for request in filter(None, map(self._requests.get, requests)):
            reads += [read for read in request.reads if read.on_copy and read in self._pending]
            request.reads = [read for read in request.reads if not read.on_copy]
        for read in reads:
            read.awaits_mark = True
        self.on_ready(requests)
        return reads

    def retry_all(self) -> None:
        """Retry all requests, because there is a new leader."""
        for request in self._requests.values():
            self._retry(request)
        self.is_ready = bool(self._waiting)

    def due(self, now: float) -> None:
        """Fail the reads that have timed out, and retry unanswered requests."""
        if now < self.deadline:
            return
        for read in [read for read in self._pending if read.expires <= now]:
            reason = "no leader confirmed its leadership in time: nothing was read"
            if read.awaits_mark:
                reason = (
                    "this member's libraries or Python differ from the leader's, which has not "
                    "confirmed its state in time: nothing was read. Read at the leader, or finish "
                    "the upgrade"
                )
            self.end(read, NoLeader(reason, self.leader))
        for request in self._requests.values():
            if request.retry_at <= now:
                self._retry(request)
                self.is_ready = True
        self._requests = {
            number: request
            for number, request in self._requests.items()
            if any(read in self._pending for read in request.reads)
        }
        self._waiting = [read for read in self._waiting if read in self._pending]
        if not self._waiting:
            self.is_ready = False
        self._update_ready()
        self.wake_at(
            min(
                min((read.expires for read in self._pending), default=inf),
                min((request.retry_at for request in self._requests.values()), default=inf),
            )
        )

    def forget(self, read: PendingRead) -> None:
        """Do not call `done` of this read."""
        self._pending.pop(read, None)

    def fail_all(self, error: Callable[[], RaftError]) -> None:
        """Fail all reads, because this member is stopping."""
        reads = list(self._pending)
        self._waiting.clear()
        self._requests.clear()
        self.is_ready = False
        self.deadline = inf
        for read in reads:
            self.end(read, error())

    def is_pending(self, read: PendingRead) -> bool:
        """Whether this read has neither ended nor been forgotten."""
        return read in self._pending

    def end(self, read: PendingRead, error: RaftError | None) -> None:
        """Call `done`, if the read is pending."""
        if read in self._pending:
            del self._pending[read]
            read.done(error)

    def end_with_copy(self, read: PendingRead, copy: StateCopy) -> None:
        """Call `on_copy`, if the read is pending."""
        if read in self._pending and read.on_copy is not None:
            del self._pending[read]
            read.on_copy(copy)

    def _update_ready(self) -> None:
        if self._waiting and not self.is_ready:
            in_flight = sum(request.retry_at < inf for request in self._requests.values())
            self.is_ready = in_flight < MAX_REQUESTS

    def _retry(self, request: _Request) -> None:
        """Add its reads to the next request."""
        if request.retry_at < inf:
            request.retry_at = inf
            self._waiting.extend(read for read in request.reads if read in self._pending)
