"""Which histories are linearizable, and what a verdict says about others."""

import pytest

from tests.unit.testing.linearizability.diagrams import history
from wraft.testing.linearizability import KeyValueModel, Operation, Result, check
from wraft.testing.linearizability._models import CounterModel

MODEL = KeyValueModel()


@pytest.mark.parametrize(
    "diagram, stuck",
    [
        pytest.param(
            """
            a |put 1| |put 2 = 1|
            b                      |get = 1|
            """,
            "b@23",
            id="a stale read",
        ),
        pytest.param(
            """
            a |put 0|
            b         |cas 0 1 = 0|
            c           |cas 0 2 = 0|
            """,
            "c@12",
            id="a lost update",
        ),
        pytest.param(
            """
            a |put 1|            |put 3 = 1|
            b         |put 2 = 1|
            """,
            "a@21",
            id="a lost write",
        ),
        pytest.param(
            """
            a |put 1| |-----put 2 = 1-----|
            b           |get = 2|
            c                    |get = 1|
            """,
            "c@21",
            id="a read of the old value after the new one",
        ),
        pytest.param(
            """
            a |put 1|
            b          |get = 2|
            c                    |put 2
            """,
            "b@11",
            id="a read before the write",
        ),
        pytest.param(
            """
            a |put 1|   |get = 2| |put 3 = 2| |get = 2|
            b    |put 2
            """,
            "a@34",
            id="a write without a return that takes effect twice",
        ),
    ],
)
def test_not_linearizable(diagram: str, stuck: str) -> None:
    verdict = check(MODEL, history(diagram))
    assert verdict.result is Result.NOT_LINEARIZABLE
    assert verdict.stuck is not None
    assert f"{verdict.stuck.client}@{int(verdict.stuck.called)}" == stuck
    assert "no place for" in str(verdict)


def test_each_key_is_checked_alone() -> None:
    x, y = history("a |put 1| |get = 1|"), history("b |put 2| |get = 1|", "y")
    verdict = check(MODEL, [*x, *y])
    assert (verdict.result, verdict.key) == (Result.NOT_LINEARIZABLE, "y")
    assert list(verdict.operations) == y


@pytest.mark.parametrize(
    "called, result", [(1.0, Result.LINEARIZABLE), (1.5, Result.NOT_LINEARIZABLE)]
)
def test_operations_are_concurrent_if_one_returns_when_the_other_is_called(
    called: float, result: Result
) -> None:
    first, second = Operation("a", 0, 1, 2, 0.0, 1.0), Operation("b", 0, 1, 1, called, 2.0)
    assert check(CounterModel(), [first, second]).result is result


def test_an_operation_cannot_return_before_it_was_called() -> None:
    with pytest.raises(ValueError, match="returned before it was called"):
        check(CounterModel(), [Operation("a", 0, 1, 1, 2.0, 1.0)])


def test_the_check_gives_up_at_its_limit_unless_another_key_fails() -> None:
    hard = [
        *(Operation(f"{n}", 0, 2**n, None, 0.0, None) for n in range(12)),
        Operation("reader", 0, 0, -1, 1.0, 2.0),
    ]
    verdict = check(CounterModel(), hard, limit=500)
    assert (verdict.result, verdict.explored) == (Result.GAVE_UP, 500)
    assert "raise the limit" in str(verdict)
    wrong = Operation("a", 1, 1, 2, 0.0, 1.0)
    assert check(CounterModel(), [*hard, wrong], limit=500).result is Result.NOT_LINEARIZABLE
