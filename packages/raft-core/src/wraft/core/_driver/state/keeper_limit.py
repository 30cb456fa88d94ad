"""Keeps a state within the size limit of its keepers, so that deleting always works.

A keeper cannot read commands, and an entry that it rejects blocks all later ones. The leader must
therefore refuse a command *before* it is in the log. Near the limit, it tries each batch on a copy
of the state, and replaces the commands that would exceed the limit with `DROPPED`. Every member
fails such a command without running it, and the sessions record that like any other outcome.

`Quota` cannot do this job: it needs a `SizedState`, refuses a command only once the keepers have
stored it, and a member that does not know the keepers' limit would apply what the others refuse.
"""

import logging
from collections.abc import Callable, Iterator
from heapq import nlargest
from itertools import groupby
from math import inf
from typing import Final

from msgspec.structs import replace

from wraft.core._consensus.effects import Output
from wraft.core._consensus.raft import Raft
from wraft.core._driver.health import StateHealth
from wraft.core._driver.state.entries import apply_entry
from wraft.core._driver.timer_queue import Timed
from wraft.core._journal.writer import Compaction
from wraft.core._release import DROPPED
from wraft.core._state_machine import (
    SessionCommands,
    StateMachine,
    decode_session_commands,
    encode_session_commands,
    encode_timer_entry,
)
from wraft.core._types import COMMAND, NOOP, Index, NodeId, Term

_log = logging.getLogger("wraft.core")

_MIN_EXPANSION: Final = 4.0
"""The bytes of state that one byte of a command is assumed to add, unless more was observed."""
_MIN_INTERVAL: Final = 1.0
"""Seconds between a change and the measurement that follows it."""
_TIME_SHARE: Final = 0.02
"""The share of a member's time that these measurements may take."""
_MAX_KEEPERS: Final = 64
_TRIAL_BYTES: Final = 256 << 20
"""The bytes to encode for one batch. Beyond that, similar commands are tried together."""


class KeeperLimit(Timed):
    """Measures the state on every member, and refuses growth on the leader."""

    def __init__(
        self,
        raft: Raft,
        machine: StateMachine,
        health: StateHealth,
        compaction: Compaction,
        clock: Callable[[], float],
    ) -> None:
        self.limits: dict[NodeId, tuple[int, int]] = {}
        """The limit and the available size that each keeper has last reported, in bytes."""
        self.size: int | None = None
        """The size of the state at the latest measurement, or None if it is unknown."""
        self._raft = raft
        self._machine = machine
        self._health = health
        self._compaction = compaction
        self._clock = clock
        self._unmeasured = 0
        """The bytes of the commands that were applied since."""
        self._expansion = _MIN_EXPANSION
        self._interval = _MIN_INTERVAL
        self._trial: tuple[Term, Index, StateMachine] | None = None
        """A copy of the state, which has applied the log of this term's leader up to the index."""

    @property
    def limit(self) -> int:
        """The size that every voting keeper allows, and a majority has space for; 0 for none.

        A keeper that has run out of space is a failure, which the others are there to mask.
        """
        voting = self._raft.configuration.keepers
        if not (known := [sizes for keeper, sizes in self.limits.items() if keeper in voting]):
            return 0
        limits, available = zip(*known, strict=True)
        return int(min(*limits, *nlargest(len(voting) // 2 + 1, available)))

    def on_limit(self, keeper: NodeId, limit: int, available: int) -> None:
        """Note what a keeper has reported."""
        voting = self._raft.configuration.keepers
        if len(self.limits) > _MAX_KEEPERS:  # A server can claim one new copy after another.
            self.limits = {known: self.limits[known] for known in voting if known in self.limits}
        self.limits[keeper] = limit, available
        self._raft.keepers.screen = self.screen
        self.wake_by(self._clock() + self._interval)

    def on_applied(self, out: Output, now: float) -> None:
        """Schedule a measurement, if the state or the keepers may have changed."""
        changes = [entry for entry in out.apply if entry.kind != NOOP]
        self._unmeasured += sum(len(entry.data) for entry in changes if entry.kind == COMMAND)
        if out.install is not None:
            self.size = None
        if changes or out.install is not None:
            self.wake_by(now + self._interval)

    def due(self, _now: float) -> None:
        """Measure the state, and drop a copy that is no longer needed."""
        self.deadline = inf
        if limit := self.limit:
            self._compaction.keeper_limit = limit
            self._measure()
        if self._raft.leadership is None or 2 * (self.size or 0) < limit:
            self._trial = None

    def _measure(self) -> None:
        started = self._clock()
        try:
            size = _size_of(self._machine)
        except Exception:  # noqa: BLE001 - the user's code or values; a snapshot reports it
            size = 0
        if self.size is not None and self._unmeasured:
            observed = 2 * (size - self.size) / self._unmeasured
            self._expansion = max(_MIN_EXPANSION, self._expansion / 2, observed)
        self.size = size
        self._unmeasured = 0
        self._interval = max(_MIN_INTERVAL, min(self._clock() - started, 1.0) / _TIME_SHARE)

    # --- on the leader -------------------------------------------------------------------------

    def screen(self, data: bytes) -> bytes:
        """Return the data for the next entry: this batch, without the commands that do not fit."""
        raft = self._raft
        limit = self.limit
        if not limit or self._health.error or raft.applied_index < raft.log.base_index:
            return data
        # This runs within a step of the algorithm, which a heartbeat must not interrupt.
        with self._machine.observers.replaced(on_progress=None):
            is_stale = self._unmeasured or self.size is None
            if is_stale and self._trial is None and not self._surely_fits(data, limit):
                self._measure()
            if self._surely_fits(data, limit):
                return data
            try:
                return self._without_excess(data, limit)
            except Exception as error:  # noqa: BLE001 - applying or saving it will report that
                _log.debug("a batch cannot be checked against the keepers' limit: %r", error)
                self._trial = None
                return data

    def _surely_fits(self, data: bytes, limit: int) -> bool:
        leadership = self._raft.leadership
        unknown = self._unmeasured + len(data) + (leadership.unapplied_bytes if leadership else 0)
        return self.size is not None and self.size + self._expansion * unknown < limit

    def _without_excess(self, data: bytes, limit: int) -> bytes:
        batch = decode_session_commands(data)
        if not batch.commands:
            return data
        commands = list(batch.commands)
        # A refused command stays in the copy and may hide the growth of another, so start over.
        while any(commands):
            trial = self._take_trial()
            if self._try(trial, batch, commands, limit):
                self._trial = self._raft.term, self._raft.log.last_index + 1, trial
                break
        if tuple(commands) == batch.commands:
            return data
        return encode_session_commands(replace(batch, commands=tuple(commands)))

    def _try(
        self, trial: StateMachine, batch: SessionCommands, commands: list[bytes], limit: int
    ) -> bool:
        """Apply `commands`, and replace those that do not fit. Return whether all of them did."""
        time = self._raft.time / 1e6
        trial.apply(encode_timer_entry(), time)  # What a timer adds is not a command's fault.
        size = accepted_size = _size_of(trial)
        all_fit = True
        for start, stop in _groups(trial, batch, size):
            group = tuple(commands[start:stop])
            part = replace(batch, first=batch.first + start, commands=group)
            trial.apply(encode_session_commands(part), time)
            if not any(group):
                continue
            growth = _size_of(trial) - size
            size += growth
            if growth > 0 and accepted_size + growth > limit:
                commands[start:stop] = [DROPPED] * len(group)
                all_fit = False
            else:
                accepted_size += growth
        return all_fit

    def _take_trial(self) -> StateMachine:
        """Return a copy of the state that has applied the whole log."""
        raft = self._raft
        saved, self._trial = self._trial, None
        if saved is not None and saved[0] == raft.term and saved[1] >= raft.log.base_index:
            _, index, trial = saved
        else:
            index, trial = raft.applied_index, self._machine.copy()
        for entry in raft.log.slice(index + 1, raft.log.last_index + 1):
            if entry.kind != NOOP:
                apply_entry(entry, trial)
        return trial


def _size_of(machine: StateMachine) -> int:
    """Return the bytes that the state and its timers take in a snapshot."""
    timers = sum(len(timer.command) for timer in machine.timeline.timers.values())
    return machine.programs.active.serializer.size() + timers


def _groups(machine: StateMachine, batch: SessionCommands, size: int) -> Iterator[tuple[int, int]]:
    """Yield the ranges of commands to try together. A deletion never joins another kind."""
    longest = max(1, len(batch.commands) * size // _TRIAL_BYTES)
    start = 0
    for _, run in groupby(machine.programs.decode_batch(batch), type):
        stop = start + len(list(run))
        for first in range(start, stop, longest):
            yield first, min(first + longest, stop)
        start = stop
