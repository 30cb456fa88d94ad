"""Admission control: bounds the backlog of slow commands in time.

Every member must apply a command that is in the log, even if its caller has long given up. So while
commands are slow, a member proposes only a small *window* of them at a time, and queues the other
batches. It does this for itself and its clients, because only the proposing member can promise that
a rejected batch never reaches the log.

One slow entry shrinks the window, which only delays the next batches. Rejecting them takes more
evidence: the queue must persist while the member spends a second applying commands.
"""

from collections.abc import Callable
from math import inf
from typing import Final

from msgspec import Struct

from wraft.core._config import MAX_PENDING, MAX_UNAPPLIED_BYTES
from wraft.core._consensus.effects import Input, Proposed
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine import decode_session_commands
from wraft.core._types import RequestId
from wraft.core._wire.messages import OVERLOADED, Answer

SLOW_ENTRY_SECONDS: Final = 0.005
"""An entry that takes less time does not shrink the window."""
_WINDOW_SECONDS: Final = 0.25
_MAX_WINDOW: Final = 512
"""If this many commands fit into the window, they are fast enough to need none."""
_QUEUE_SECONDS: Final = 2.0
_SAMPLE_SECONDS: Final = 1.0
_LOST_AFTER: Final = 4.0
"""Seconds after which a batch leaves the window, because it may never be applied."""


class _InFlight(Struct, frozen=True):
    commands: int
    expires: float


class _Queued(Struct, frozen=True):
    commands: int
    attempts: list[Proposed]
    """The proposer needs a rejection for each one to know that the batch is not applied."""


class _Sample(Struct):
    """The entries that were applied while batches were queued."""

    commands: int = 0
    seconds: float = 0.0
    longest: float = 0.0


class Throttle(Timed):
    """Decides when the batches of a member and of its clients are proposed.

    :param reject: delivers the answers to all attempts of one batch
    """

    def __init__(self, reject: Callable[[list[Answer]], None]) -> None:
        self.window = 0
        """How many commands may be in flight, or 0 for any number."""
        self._reject = reject
        self._in_flight: dict[RequestId, _InFlight] = {}
        self._queue: dict[RequestId, _Queued] = {}
        self._queued_commands = self._queued_bytes = 0
        self._max_queued = MAX_PENDING
        self._sample = _Sample()

    def on_applied(self, first: RequestId, commands: int, seconds: float, now: float) -> None:
        """Note an entry from any proposer. Without a window, only slow ones matter."""
        if not commands:  # It has only fired timers.
            return
        self._in_flight.pop(first, None)
        self.window = (self.window or _MAX_WINDOW) + commands
        if seconds > SLOW_ENTRY_SECONDS:
            self.window = min(self.window, _fitting(_WINDOW_SECONDS, commands, seconds))
        if self._queue:
            self._measure(commands, seconds)
            self.wake_by(now)
        elif self.window >= _MAX_WINDOW:
            self.window = 0
            self._in_flight.clear()

    def _measure(self, commands: int, seconds: float) -> None:
        sample = self._sample
        sample.commands += commands
        sample.seconds += seconds
        sample.longest = max(sample.longest, seconds)
        # A single long entry proves nothing: the process may have been suspended.
        if sample.seconds - sample.longest >= _SAMPLE_SECONDS:
            self._max_queued = _fitting(_QUEUE_SECONDS, sample.commands, sample.seconds)
            self._sample = _Sample()

    def admit(self, inputs: list[Input], now: float) -> list[Input]:
        """Return the inputs for a step, without the batches that must wait or are rejected."""
        admitted: list[Input] = []
        for item in inputs:
            if type(item) is not Proposed or item.request in self._in_flight:
                admitted.append(item)
            elif commands := len(decode_session_commands(item.data).commands):
                self._enqueue(item, commands)
            else:  # Timers must fire under any load.
                admitted.append(item)
        if self._queue:
            admitted += self.due(now)
        return admitted

    def _enqueue(self, batch: Proposed, commands: int) -> None:
        if batch.request not in self._queue:
            self._queue[batch.request] = _Queued(commands, [])
            self._queued_commands += commands
        self._queue[batch.request].attempts.append(batch)
        self._queued_bytes += len(batch.data)

    def _dequeue(self, request: RequestId) -> _Queued:
        queued = self._queue.pop(request)
        self._queued_commands -= queued.commands
        self._queued_bytes -= sum(len(attempt.data) for attempt in queued.attempts)
        return queued

    def due(self, now: float) -> list[Proposed]:
        """Return the oldest batches if the window has room, and reject those beyond the limits."""
        in_flight = self._in_flight = {
            request: batch for request, batch in self._in_flight.items() if batch.expires > now
        }
        room = self.window - sum(batch.commands for batch in in_flight.values())
        admitted = []
        while self._queue and room > 0:
            oldest = next(iter(self._queue))
            queued = self._dequeue(oldest)
            in_flight[oldest] = _InFlight(queued.commands, now + _LOST_AFTER)
            room -= queued.commands
            admitted += queued.attempts
        while self._queued_commands > self._max_queued or self._queued_bytes > MAX_UNAPPLIED_BYTES:
            newest = next(reversed(self._queue))
            queued = self._dequeue(newest)
            self._reject([Answer(newest, OVERLOADED)] * len(queued.attempts))
        if self._queue:
            self.wake_at(min(batch.expires for batch in in_flight.values()))
        else:
            self.deadline = inf
            self._max_queued = MAX_PENDING
            self._sample = _Sample()
        return admitted


def _fitting(available: float, commands: int, seconds: float) -> int:
    """Return how many commands fit into the `available` seconds at this rate, at least one."""
    return max(1, int(available * commands / seconds))
