"""Checks whether a run kept the guarantees of a cluster.

The checks overlap on purpose: a lost write also makes the history not linearizable, but "lost" is
easier to understand.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

import msgspec

from tests.chaos.app.src.chaos.answers import QUEUED
from tests.chaos.history import KEPT, Entry, for_checker
from wraft.core import Role
from wraft.testing.linearizability import KeyValueModel, Result, check


class Sample(msgspec.Struct, frozen=True):
    """The status of a member at one time. Without an answer, it has no role and no id."""

    at: float
    member: int
    role: Role | None = None
    node_id: str = ""
    term: int = 0
    leader: str | None = None
    recovering: bool = False
    error: str | None = None


class FinalState(msgspec.Struct, frozen=True):
    """A member at the end of a run, when all faults are over."""

    name: str
    items: Mapping[str, str] | None
    """All of its items; None if it did not answer."""
    wrote: bool
    """Whether it accepted a write."""
    error: str = ""
    """Why it is not healthy: for example, it has stopped, or does not vote."""


class ExpectedStop(NamedTuple):
    """A time in which a member may stop, as its storage is full or deleted."""

    member: int
    start: float
    end: float


class QueueLoss(NamedTuple):
    """A fault that may delete what waits in a member's queue."""

    member: str
    since: float
    """Changes that were queued before may not be lost."""
    until: float


class CheckResult(msgspec.Struct, frozen=True):
    """The result of one check."""

    name: str
    passed: bool
    message: str


class Results(msgspec.Struct, frozen=True):
    """The results of all checks."""

    checks: tuple[CheckResult, ...]

    @property
    def passed(self) -> bool:
        return all(check.passed for check in self.checks)


def check_run(
    entries: Sequence[Entry],
    samples: Sequence[Sample],
    finals: Sequence[FinalState],
    expected_stops: Sequence[ExpectedStop] = (),
    queue_losses: Sequence[QueueLoss] = (),
) -> Results:
    """Make all checks. The entries should include reads of all keys after the last fault."""
    operations = for_checker(entries)
    verdict = check(KeyValueModel(), operations)
    linearizable = verdict.result is Result.LINEARIZABLE
    message = f"{len(operations)} operations were checked" if linearizable else f"{verdict}"
    return Results(
        (
            CheckResult("The history is linearizable", linearizable, f"{message}."),
            _no_write_lost(entries, finals),
            _no_queued_change_lost(entries, finals, queue_losses),
            _one_leader_per_term(samples),
            _no_unexpected_stop(samples, expected_stops),
            _equal_states(finals),
            _all_healthy(finals),
        ),
    )


def _no_write_lost(entries: Sequence[Entry], finals: Sequence[FinalState]) -> CheckResult:
    """Check that no healthy member has a value older than an acknowledged write of its key."""
    name = "No acknowledged write is lost"
    by_key: dict[str, list[Entry]] = defaultdict(list)
    for entry in entries:
        if entry.possibly_written is not None:
            by_key[entry.key].append(entry)
    for key, writes in by_key.items():
        if conflict := _replaced_same_value(writes):
            return CheckResult(name, False, conflict)
        for final in finals:
            if final.error or final.items is None:
                continue
            value = final.items.get(key)
            if lost := _lost_write(writes, value):
                message = (
                    f"{lost.written} of {lost.client} to key {key} was acknowledged at "
                    f"{lost.returned:.2f} s, but at the end {final.name} has {value or 'no value'}."
                )
                return CheckResult(name, False, message)
    acknowledged = sum(entry.written is not None for entry in entries)
    return CheckResult(name, True, f"{acknowledged} writes were acknowledged, and none is lost.")


def _no_queued_change_lost(
    entries: Sequence[Entry], finals: Sequence[FinalState], losses: Sequence[QueueLoss]
) -> CheckResult:
    """Check that each healthy member has all changes that a window had put into its queue."""
    name = "No queued change is lost"
    queued = [entry for entry in entries if entry.key.startswith(KEPT) and entry.why == QUEUED]
    kept = [
        entry
        for entry in queued
        if not any(
            loss.member == entry.member and loss.since <= entry.called <= loss.until
            for loss in losses
        )
    ]
    for final in finals:
        if final.error or final.items is None:
            continue
        for entry in kept:
            if entry.key not in final.items:
                message = f"{entry.member} queued {entry.key} at {entry.called:.2f} s"
                return CheckResult(name, False, f"{message}, but {final.name} does not have it.")
    return CheckResult(name, True, f"{len(kept)} changes had to wait, and none is lost.")


def _replaced_same_value(writes: Sequence[Entry]) -> str:
    """Describe two writes that replaced the same value; "" without such writes.

    As each value is written once, one of the two writes was lost when the other one was applied.
    """
    by_old_value: dict[str | None, Entry] = {}
    for entry in writes:
        if entry.written is None:
            continue
        other = by_old_value.setdefault(entry.output, entry)
        if other is not entry:
            return (
                f"{other.written} of {other.client} and {entry.written} of {entry.client} both "
                f"replaced {entry.output or 'no value'} in key {entry.key}: one of them was lost."
            )
    return ""


def _lost_write(writes: Sequence[Entry], value: str | None) -> Entry | None:
    """Return an acknowledged write that is newer than the final value."""
    last = next((entry for entry in writes if entry.possibly_written == value), None)
    for entry in writes:
        if entry.written is None or entry is last:
            continue
        # A write with an unknown outcome may be applied at any time after its call.
        if last is None or (last.written is not None and last.returned < entry.called):
            return entry
    return None


def _one_leader_per_term(samples: Iterable[Sample]) -> CheckResult:
    name = "Each term has at most one leader"
    leaders: dict[int, str] = {}
    for sample in samples:
        if sample.role is Role.LEADER:
            other = leaders.setdefault(sample.term, sample.node_id)
            if other != sample.node_id:
                message = f"{other} and {sample.node_id} were both leaders in term {sample.term}."
                return CheckResult(name, False, message)
    return CheckResult(name, True, f"{len(leaders)} terms had a leader.")


def _no_unexpected_stop(
    samples: Iterable[Sample], expected_stops: Sequence[ExpectedStop]
) -> CheckResult:
    """Check that no member has stopped: a broken invariant or damaged data makes it stop."""
    name = "No member stopped unexpectedly"
    for sample in samples:
        if sample.error is not None and not any(
            stop.member == sample.member and stop.start <= sample.at <= stop.end
            for stop in expected_stops
        ):
            member = sample.node_id or f"member {sample.member + 1}"
            message = f"{member} had stopped at {sample.at:.1f} s: {sample.error}"
            return CheckResult(name, False, message)
    return CheckResult(name, True, "Members stopped only when their storage was full or deleted.")


def _equal_states(finals: Sequence[FinalState]) -> CheckResult:
    name = "All members have the same data"
    if missing := ", ".join(final.name for final in finals if final.items is None):
        return CheckResult(name, False, f"These do not answer: {missing}.")
    first = finals[0]
    items = first.items or {}
    for final in finals[1:]:
        others = final.items or {}
        if items != others:
            key = next(key for key in {**items, **others} if items.get(key) != others.get(key))
            message = (
                f"Key {key} is {items.get(key)} on {first.name} and {others.get(key)} on "
                f"{final.name}."
            )
            return CheckResult(name, False, message)
    return CheckResult(name, True, f"{len(finals)} members have the same {len(items)} keys.")


def _all_healthy(finals: Sequence[FinalState]) -> CheckResult:
    name = "All members are healthy"
    problems = [
        f"{final.name}: {final.error or 'it acknowledged no write'}"
        for final in finals
        if final.error or not final.wrote
    ]
    if problems:
        return CheckResult(name, False, "; ".join(problems) + ".")
    return CheckResult(name, True, "After the last fault each member acknowledged a write.")
