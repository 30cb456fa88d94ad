from __future__ import annotations

import pytest

from bench.measurement.history import Operation, Outcome
from bench.measurement.linearizability import LINEARIZABLE, NOT_LINEARIZABLE, check
from bench.state import BenchState, Register
from tests.unit.bench.simulated import SimulatedRun


def wrote(key: int, value: str, called: int, returned: int, number: int) -> Operation:
    return Operation(0, key, called, returned, Outcome.DONE, value, number)


def read(key: int, called: int, returned: int, writes: int, seen: Register | None) -> Operation:
    return Operation(0, key, called, returned, Outcome.DONE, None, writes, seen)


def failed(key: int, value: str, called: int, returned: int, outcome: Outcome) -> Operation:
    return Operation(0, key, called, returned, outcome, value, 0)


A, B = Register("a", 1), Register("b", 2)


@pytest.mark.parametrize(
    "history",
    [
        [wrote(1, "a", 1, 4, 1), read(1, 2, 3, 0, None), read(1, 2, 3, 1, A)],
        [wrote(1, "a", 1, 4, 2), wrote(2, "b", 2, 3, 1)],
        [wrote(1, "a", 1, 2, 1), read(1, 3, 4, 2, Register("of another client", 2))],
        [failed(1, "a", 1, 2, Outcome.UNKNOWN), read(1, 3, 4, 0, None), read(1, 5, 6, 1, A)],
        [failed(1, "a", 1, 2, Outcome.REFUSED), read(1, 3, 4, 0, None)],
    ],
    ids=["concurrent read", "concurrent writes", "another client", "applied late", "refused"],
)
def test_a_linearizable_history_passes(history: list[Operation]) -> None:
    verdict = check(history)
    assert (verdict.result, verdict.violation) == (LINEARIZABLE, "")


@pytest.mark.parametrize(
    "history,violation",
    [
        (
            [wrote(1, "a", 1, 2, 1), read(1, 3, 4, 0, None)],
            "a read of key 1 saw 0 writes after an earlier operation had seen 1",
        ),
        (
            [wrote(1, "a", 1, 2, 1), read(1, 3, 4, 1, None)],
            "a read of key 1 after 1 writes returned no value instead of write 1",
        ),
        (
            [read(1, 1, 2, 1, B)],
            "a read of key 1 after 1 writes returned write 2 instead of no value",
        ),
        (
            [wrote(1, "a", 1, 2, 2), wrote(2, "b", 3, 4, 1)],
            "a write to key 2 has number 1, but was called after an earlier operation had seen 2",
        ),
        ([wrote(1, "a", 1, 4, 1), wrote(2, "b", 2, 3, 1)], "two writes have number 1"),
        (
            [wrote(1, "a", 1, 2, 1), read(1, 3, 4, 3, Register("a", 3))],
            "one write to key 1 was applied twice, as numbers 1 and 3",
        ),
        (
            [failed(1, "a", 1, 2, Outcome.REFUSED), read(1, 3, 4, 1, A)],
            "a read of key 1 returned a write that was refused",
        ),
    ],
)
def test_a_violation_is_found_and_described(history: list[Operation], violation: str) -> None:
    verdict = check(history)
    assert verdict.result == NOT_LINEARIZABLE
    assert violation in verdict.violation


def test_stale_reads_are_detected() -> None:
    run = SimulatedRun(outstanding=20, reads=0.5, seconds=0.5)
    run.cluster.stale = BenchState()
    assert check(run.run().history.operations).result == NOT_LINEARIZABLE


def test_a_run_that_starts_only_a_few_of_its_many_operations_is_checked() -> None:
    run = SimulatedRun(outstanding=256, seconds=0.2)
    run.cluster.cost = 0.05  # a starved page
    load = run.run()
    assert load.recorder.measured.writes.count > 0
    assert check(load.history.operations).result == LINEARIZABLE
