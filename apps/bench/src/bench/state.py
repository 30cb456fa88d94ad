"""The replicated state of the bench: a fixed number of registers.

Commands are cheap to apply, so that a run measures the cluster. The state has a bounded size, so
that a run of any length fits into a window's storage. Each write returns its number among all
writes, from which `measurement.linearizability` reconstructs their order.
"""

from __future__ import annotations

from typing import Any, Final

from msgspec import Struct

from bench.member_reports import Report, store_report
from wraft.core import Context, Refused, command

KEYS: Final = 64
"""The number of registers. Their keys are 0 to 63, so each takes one byte in a command."""

MAX_VALUE: Final = 16 * 1024
"""The longest value, in characters."""

LEASE: Final = 12.0
"""Seconds after which a run that has not been renewed counts as abandoned."""

_OVERHEAD: Final = 21
"""The bytes of an encoded `put` apart from its value: its name, its key and the field names."""


class Register(Struct, frozen=True, array_like=True):
    """The last value written to a register, and the number of that write."""

    value: str
    write: int


class Score(Struct, frozen=True):
    """The result of one half of the standard benchmark."""

    writes_per_second: float
    median_ms: float
    run: str = ""
    """The id of its run; "" if it is from release 1, which did not record disturbances."""
    disturbances: tuple[str, ...] = ()


class Run(Struct, frozen=True):
    """A run, as all windows know it."""

    id: str
    member: str
    description: str
    is_standard: bool


class StandardRun(Struct):
    """A standard run. It is complete once both scores have its id."""

    id: str
    member: str
    started: float
    """Seconds since 1970."""
    failure: str = "its window was closed or disconnected"
    """Why it was abandoned, if it ends without both scores. The default is for a silent end."""


class BenchState(Struct):
    """The replicated registers, the last report of each member, the runs and their scores."""

    registers: dict[int, Register] = {}
    writes: int = 0
    """The number of writes applied."""
    reports: dict[str, Report] = {}
    """Reports by member id, the newest last."""
    scores: dict[int, Score] = {}
    """The latest scores by the number of writes in flight. They may be of different runs."""
    run: Run | None = None
    """The run that holds the lease, without which no window starts one."""
    lease_timer: int = 0
    standard: StandardRun | None = None
    """The standard run that began last."""

    @staticmethod
    def migrate_command(command: dict[str, Any], version: int) -> dict[str, Any] | None:
        """Drop pending scores of release 1, which would replace newer ones."""
        return None if version < 2 and command["type"] == "set_scores" else command

    @command
    def put(self, context: Context, key: int, value: str) -> int:
        """Set a register, and return the number of this write among all writes, from 1."""
        if not 0 <= key < KEYS:
            raise Refused(f"there is no register {key}: keys are 0 to {KEYS - 1}")
        if len(value) > MAX_VALUE:
            raise Refused(f"a value has {MAX_VALUE} characters at most")
        self.writes += 1
        self.registers[key] = Register(value, self.writes)
        return self.writes

    @command
    def report(self, context: Context, report: Report) -> None:
        """Replace a member's last report."""
        store_report(self.reports, report)

    @command
    def begin_run(self, context: Context, run: Run) -> None:
        """Give `run` the lease. A member has one run at a time, so it may replace its own."""
        if self.run is not None and self.run.member != run.member:
            raise Refused("a run is in progress in another window")
        self._lease(context, run)
        if run.is_standard:
            self.standard = StandardRun(run.id, run.member, context.now)

    @command
    def renew_run(self, context: Context, run: Run, scores: dict[int, Score]) -> None:
        """Store the scores so far, and extend or regain the lease unless another run has it."""
        if self.standard is not None and self.standard.id == run.id:
            self.scores.update(scores)
        if self.run is None or self.run.id == run.id:
            self._lease(context, run)

    @command
    def end_run(self, context: Context, run: str, scores: dict[int, Score], failure: str) -> None:
        """Store the outcome of the run with the id `run`, and release its lease. Idempotent."""
        if self.standard is not None and self.standard.id == run:
            self.scores.update(scores)
            self.standard.failure = failure
        self._release(context, run)

    @command
    def expire_run(self, context: Context, run: str) -> None:
        """Release the lease of a run whose window is gone."""
        self._release(context, run)

    def _lease(self, context: Context, run: Run) -> None:
        if self.run is not None:
            context.cancel(self.lease_timer)
        self.run = run
        self.lease_timer = context.call_later(LEASE, BenchState.expire_run, run.id)

    def _release(self, context: Context, run: str) -> None:
        if self.run is not None and self.run.id == run:
            context.cancel(self.lease_timer)
            self.run = None
            self.lease_timer = 0

    def read(self, key: int) -> Register | None:
        """Return a register; None if it was never written."""
        return self.registers.get(key)


def value_length(command_bytes: int) -> int:
    """Return the length of an ASCII value that makes a `put` of `command_bytes` bytes.

    Two sizes are impossible in MessagePack: there the command is one byte longer.
    """
    length = command_bytes - _OVERHEAD - 1
    while _OVERHEAD + _header(length) + length > command_bytes:
        length -= 1
    if _OVERHEAD + _header(length) + length < command_bytes:
        length += 1
    return length


def _header(length: int) -> int:
    """Return the size of MessagePack's header for a string of `length` bytes."""
    if length < 32:
        return 1
    return 2 if length < 256 else 3
