"""Each check finds its violation, and accepts correct runs."""

from __future__ import annotations

from functools import partial

import pytest

import tests.chaos.checks
from tests.chaos.app.src.chaos.answers import QUEUED
from tests.chaos.checks import CheckResult, ExpectedStop, FinalState, Sample, check_run
from tests.chaos.history import Entry, Operation
from tests.chaos.injector import Occurrence
from tests.chaos.plan import Fault, FaultKind
from tests.chaos.run import queue_losses
from wraft.core import Role
from wraft.testing.linearizability import Get, Put, check

LINEARIZABLE, LOST, QUEUE, TERM, STOPPED, EQUAL, HEALTHY = range(7)
UNKNOWN = object()
"""Instead of an output: the outcome is unknown."""


def history(*operations: tuple[Operation, object]) -> list[Entry]:
    """Make entries of operations with their outputs, one after the other."""
    return [
        Entry(f"c{i}", "a", operation, 2.0 * i, 2.0 * i + 1, "unknown")
        if output is UNKNOWN
        else Entry(f"c{i}", "a", operation, 2.0 * i, 2.0 * i + 1, "done", output)  # type: ignore[arg-type]
        for i, (operation, output) in enumerate(operations)
    ]


def finals(*items: dict[str, str] | None) -> list[FinalState]:
    return [FinalState(f"m{number}", value, True) for number, value in enumerate(items)]


def failed(
    entries: list[Entry], ends: list[FinalState], samples: list[Sample] | None = None
) -> dict[int, CheckResult]:
    checks = check_run(entries, samples or [], ends).checks
    return {number: check for number, check in enumerate(checks) if not check.passed}


def test_a_stale_read_is_not_linearizable() -> None:
    entries = history((Put("k", "1"), None), (Put("k", "2"), "1"), (Get("k"), "1"))
    assert set(failed(entries, finals({"k": "2"}))) == {LINEARIZABLE}


def test_an_acknowledged_write_that_is_missing_at_the_end_is_lost() -> None:
    entries = history((Put("k", "1"), None), (Put("k", "2"), "1"))
    message = failed(entries, finals({"k": "1"}))[LOST].message
    assert message == "2 of c1 to key k was acknowledged at 3.00 s, but at the end m0 has 1."
    assert "m1 has no value" in failed(entries, finals({"k": "2"}, {}))[LOST].message


def test_two_writes_that_replaced_the_same_value_show_a_lost_write() -> None:
    entries = history((Put("k", "1"), None), (Put("k", "2"), "1"), (Put("k", "3"), "1"))
    found = failed(entries, finals({"k": "3"}))
    assert set(found) == {LINEARIZABLE, LOST}
    assert "both replaced 1" in found[LOST].message


def test_a_change_that_waited_in_a_queue_may_be_lost_only_by_a_fault_that_deletes_it() -> None:
    entry = Entry("c", "a", Put("queued.kept.1", "1"), 5.0, 6.0, "unknown", why=QUEUED)
    assert "queued.kept.1 at 5.00 s" in failed([entry], finals({}))[QUEUE].message
    assert not failed([entry], finals({"queued.kept.1": "1"}))
    killed = [Occurrence(1, Fault(FaultKind.KILL, 0), 30.0, 31.0)]
    for names, passed in ((["a", "b"], True), (["b", "a"], False)):
        checks = check_run([entry], [], finals({}), (), queue_losses(killed, names)).checks
        assert checks[QUEUE].passed is passed


def test_a_history_that_is_too_long_to_check_does_not_pass(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tests.chaos.checks, "check", partial(check, limit=1))
    entries = history((Put("k", "1"), None), (Put("k", "2"), "1"), (Put("k", "3"), "2"))
    assert set(failed(entries, finals({"k": "3"}))) == {LINEARIZABLE}


def test_a_term_has_one_leader() -> None:
    samples = [
        Sample(1.0, 0, Role.LEADER, "one", 3),
        Sample(1.0, 1, Role.FOLLOWER, "two", 3),
        Sample(2.0, 1, Role.LEADER, "two", 4),
    ]
    assert not failed([], finals({}), samples)
    found = failed([], finals({}), [*samples, Sample(3.0, 1, Role.LEADER, "two", 3)])
    assert found[TERM].message == "one and two were both leaders in term 3."


@pytest.mark.parametrize(
    "sample, message",
    [
        (
            Sample(7.0, 1, Role.FOLLOWER, "two", 3, error="the log has a gap"),
            "two had stopped at 7.0 s: the log has a gap",
        ),
        (
            Sample(7.0, 1, error="its process ended: 1"),
            "member 2 had stopped at 7.0 s: its process ended: 1",
        ),
    ],
)
def test_a_member_may_stop_only_when_that_is_expected(sample: Sample, message: str) -> None:
    others = [ExpectedStop(0, 0.0, 9.0), ExpectedStop(1, 8.0, 9.0)]
    assert check_run([], [sample], finals({}), others).checks[STOPPED].message == message
    assert check_run([], [sample], finals({}), [ExpectedStop(1, 6.0, 9.0)]).passed


def test_all_members_must_have_the_same_data() -> None:
    assert not failed([], finals({"k": "1"}, {"k": "1"}))
    found = failed([], finals({"k": "1"}, {"k": "1"}, {"k": "2"}))
    assert found[EQUAL].message == "Key k is 1 on m0 and 2 on m2."
    assert "do not answer: m1" in failed([], finals({"k": "1"}, None))[EQUAL].message


def test_all_members_must_be_healthy_and_accept_writes() -> None:
    ends = [FinalState("b", {}, True, "it knows no leader"), FinalState("c", {}, False)]
    found = failed([], [*finals({}), *ends])
    assert found[HEALTHY].message == "b: it knows no leader; c: it acknowledged no write."
