"""The search agrees with a brute-force one, and is fast for histories of real clusters."""

from itertools import permutations
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec import Struct
from msgspec.structs import replace

from tests.unit.testing.linearizability.diagrams import KeyValueOperation
from wraft.testing.linearizability import (
    UNKNOWN,
    CompareAndSet,
    Delete,
    Get,
    KeyValueModel,
    Model,
    Operation,
    Put,
    Result,
    check,
)
from wraft.testing.linearizability._models import CounterModel, KeyValueInput, Value

MODEL = KeyValueModel()

values = st.sampled_from(["1", "2"])
inputs = st.one_of(
    st.just(Get("x")),
    st.just(Delete("x")),
    st.builds(Put, st.just("x"), values),
    st.builds(CompareAndSet, st.just("x"), st.none() | values, values),
)


@st.composite
def histories(draw: st.DrawFn) -> list[KeyValueOperation]:
    operations: list[KeyValueOperation] = []
    for client in "abcdef"[: draw(st.integers(0, 6))]:
        called = draw(st.integers(0, 12))
        returned = draw(st.none() | st.integers(called, 14))
        output = None if returned is None else draw(st.none() | values)
        operations.append(Operation(client, "x", draw(inputs), output, called, returned))
    return operations


class SilentModel(KeyValueModel):
    """Only reads return a value, so that a write can fit without an effect."""

    def apply(self, state: Value, wanted: KeyValueInput, /) -> tuple[Value, str | None]:
        after, before = super().apply(state, wanted)
        return after, before if isinstance(wanted, Get) else None


def has_order(history: list[KeyValueOperation], model: KeyValueModel) -> bool:
    """Try all orders, with every selection of the operations without a return."""
    known = [operation for operation in history if operation.returned is not None]
    selections: list[list[KeyValueOperation]] = [[]]
    for operation in history:
        if operation.returned is None:
            selections += [[*selection, operation] for selection in selections]
    return any(
        explains(order, model)
        for selection in selections
        for order in permutations([*known, *selection])
    )


def explains(order: tuple[KeyValueOperation, ...], model: KeyValueModel = MODEL) -> bool:
    state: Value | None = ()
    for position, operation in enumerate(order):
        later = [other.returned for other in order[position + 1 :] if other.returned is not None]
        if any(returned < operation.called for returned in later) or state is None:
            return False
        state = model.step(
            state, operation.input, UNKNOWN if operation.returned is None else operation.output
        )
    return state is not None


@given(histories())
@pytest.mark.slow
def test_the_search_agrees_with_brute_force(history: list[KeyValueOperation]) -> None:
    verdict = check(MODEL, history)
    assert (verdict.result is Result.LINEARIZABLE) == has_order(history, MODEL), verdict


@pytest.mark.slow
@given(histories())
def test_it_agrees_if_writes_return_nothing(history: list[KeyValueOperation]) -> None:
    model = SilentModel()
    history = [
        operation if isinstance(operation.input, Get) else replace(operation, output=None)
        for operation in history
    ]
    verdict = check(model, history)
    assert (verdict.result is Result.LINEARIZABLE) == has_order(history, model), verdict


@given(histories())
def test_a_failure_is_the_first_return_without_an_order(history: list[KeyValueOperation]) -> None:
    verdict = check(MODEL, history)
    if verdict.stuck is None or verdict.stuck.returned is None:
        return
    time = verdict.stuck.returned
    assert check(MODEL, until(history, time, inclusive=True)).result is Result.NOT_LINEARIZABLE
    assert check(MODEL, until(history, time, inclusive=False)).result is Result.LINEARIZABLE
    assert explains(tuple(until(list(verdict.order), time, inclusive=False)))


def until(
    history: list[KeyValueOperation], time: float, *, inclusive: bool
) -> list[KeyValueOperation]:
    """Return the history as it was at this time: without later calls and returns."""
    return [
        operation
        if operation.returned is not None
        and (operation.returned < time or (inclusive and operation.returned == time))
        else replace(operation, output=None, returned=None)
        for operation in history
        if operation.called <= time
    ]


# --- speed ----------------------------------------------------------------------------------------


def test_equal_operations_without_a_return_are_tried_in_one_order() -> None:
    lost = [Operation[int, int](f"lost {n}", 0, 1, None, float(n), None) for n in range(40)]
    reads = [Operation("reader", 0, 0, n, 50.0 + 2 * n, 51.0 + 2 * n) for n in (3, 9, 25)]
    verdict = check(CounterModel(), [*lost, *reads], limit=200)
    assert verdict.result is Result.LINEARIZABLE, verdict
    decreased = Operation("reader", 0, 0, 24, 200.0, 201.0)
    verdict = check(CounterModel(), [*lost, *reads, decreased], limit=200)
    assert verdict.result is Result.NOT_LINEARIZABLE
    too_early = Operation("reader", 0, 0, 5, 3.5, 3.7)
    assert check(CounterModel(), [*lost, too_early]).result is Result.NOT_LINEARIZABLE


def test_concurrent_reads_are_not_permuted() -> None:
    reads = [Operation(f"reader {n}", 0, 0, n % 5, 0.0, 100.0) for n in range(40)]
    writes = [Operation("writer", 0, 1, n, 2.0 * n, 2.0 * n + 1) for n in range(1, 5)]
    assert check(CounterModel(), [*reads, *writes], limit=200).result is Result.LINEARIZABLE
    wrong = Operation("writer", 0, 1, 7, 50.0, 51.0)
    assert check(CounterModel(), [*reads, *writes, wrong], limit=200).stuck == wrong


class Add(Struct):
    """A command without a hash, since it is mutable."""

    number: int


class Sum(Model[int, Add, int]):
    initial = 0

    def apply(self, state: int, wanted: Add, /) -> tuple[int, int]:
        return state + wanted.number, state + wanted.number


def test_inputs_need_no_hash() -> None:
    lost: Operation[Add, int] = Operation("a", "sum", Add(1), None, 1, None)
    known = Operation("b", "sum", Add(1), 3, 2, 3)
    read = Operation("c", "sum", Add(0), 3, 4, 5)
    model = Sum()
    assert check(model, [lost, lost, known, read]).result is Result.LINEARIZABLE
    assert check(model, [lost, known, read]).result is Result.NOT_LINEARIZABLE


def linearizable_history(rng: Random, keys: int) -> list[KeyValueOperation]:
    """Return 4000 operations of 8 clients. Each takes effect between its call and its return."""
    free = [0.0] * 8
    planned = []
    for _ in range(4000):
        client = min(range(len(free)), key=free.__getitem__)
        called = free[client] + rng.random()
        effect = called + rng.random()
        free[client] = effect + rng.random()
        returned = None if rng.random() < 0.02 else free[client]
        planned.append((effect, str(client), called, returned))
    states: dict[str, Value] = {}
    history: list[KeyValueOperation] = []
    for effect, client_name, called, returned in sorted(planned):
        key = f"k{rng.randrange(keys)}"
        choice: list[KeyValueInput] = [
            Get(key),
            Put(key, f"{effect}"),
            CompareAndSet(key, "0", "1"),
        ]
        wanted = rng.choice(choice)
        states[key], output = MODEL.apply(states.get(key, ()), wanted)
        history.append(Operation(client_name, key, wanted, output, called, returned))
    return history


@pytest.mark.parametrize("keys", [1, 20])
def test_a_long_history_needs_few_more_states_than_operations(keys: int) -> None:
    history = linearizable_history(Random(1), keys)
    verdict = check(MODEL, history)
    assert verdict.result is Result.LINEARIZABLE
    assert verdict.explored < 10 * len(history)
