"""The replicated state of the bench: a fixed number of registers.

Commands are cheap to apply, so that a run measures the cluster. The state has a bounded size, so
that a run of any length fits into a window's storage. Each write returns its number among all
writes, from which `measurement.linearizability` reconstructs their order.
"""

from __future__ import annotations

from typing import Final

from msgspec import Struct

from bench.member_reports import Report, store_report
from wraft.core import Context, Refused, command

KEYS: Final = 64
"""The number of registers. Their keys are 0 to 63, so each takes one byte in a command."""

MAX_VALUE: Final = 16 * 1024
"""The longest value, in characters."""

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


class BenchState(Struct):
    """The replicated registers, the last report of each member, and the latest scores."""

    registers: dict[int, Register] = {}
    writes: int = 0
    """The number of writes applied."""
    reports: dict[str, Report] = {}
    """Reports by member id, the newest last."""
    scores: dict[int, Score] = {}
    """Scores by the number of writes in flight."""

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
    def set_scores(self, context: Context, scores: dict[int, Score]) -> None:
        """Replace the scores, so that all windows show the same ones."""
        self.scores = scores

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
