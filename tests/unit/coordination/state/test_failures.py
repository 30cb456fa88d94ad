"""A command that raises changes nothing, and each other one has a result that can be sent."""

from __future__ import annotations

from random import Random

import msgspec
import pytest

from tests.unit.coordination.state.rules import State
from wraft.coordination import Check, Delete, Holds, Put
from wraft.coordination._state.commands import (
    Acquire,
    Add,
    Command,
    Expire,
    Finish,
    Grant,
    Push,
    Release,
    Renew,
    Revoke,
    Take,
    Transaction,
)
from wraft.core import Context


@pytest.mark.parametrize("start, amount", [(2**64 - 1, 1), (-(2**63), -1)])
def test_a_sum_out_of_range_changes_nothing(start: int, amount: int) -> None:
    state = State()
    state.do(Add("n", start))
    with pytest.raises(ValueError, match="out of range"):
        state.do(Add("n", amount))
    assert (state.items, state.revision) == ({"n": str(start)}, 1)


@pytest.mark.parametrize("value", ["", "1_0", "\N{ARABIC-INDIC DIGIT ONE}", "0" * 5000])
def test_what_is_a_number_does_not_depend_on_python(value: str) -> None:
    """Its versions know different digits, and its settings limit how many there can be."""
    with pytest.raises(ValueError, match="not an integer"):
        State().do(Put("n", value), Add("n"))


def test_a_key_cannot_have_both_a_lease_and_a_time() -> None:
    state = State()
    with pytest.raises(ValueError, match="either a lease or a ttl"):
        state.do(Put("a", "1", lease=state.lease(), ttl=1.0))


def test_holders_that_get_a_semaphore_together_have_different_tokens() -> None:
    """Otherwise the token of one that has lost it would still be good."""
    state = State()
    first, second, third = state.lease(), state.lease(), state.lease()
    state.do(Acquire("s", first, 1, 2), Acquire("s", first, 2, 2))
    state.do(Acquire("s", second, 1, 2), Acquire("s", third, 1, 2), Revoke(first))
    lost, kept = (claim.token for claim in state.locks.holders("s"))
    assert lost < kept <= state.revision
    assert not state.do(Revoke(second), Transaction((Holds("s", lost),)))


EXTREMES = (-(2**63), 2**64 - 1)
"""MessagePack has no integers beyond these."""


def random_command(rng: Random, revision: int) -> Command:
    name, claim = rng.choice("ab"), rng.choice([1, *EXTREMES])
    number = rng.choice([0, -1, *EXTREMES, *range(max(revision - 6, 1), revision + 1)])
    ttl = rng.choice([1.0, 5e-324, 1e308, 0.0, float("nan"), float("inf")])
    value = rng.choice(["1", "x", str(2**64 - 1), "9" * 30])
    puts = (Put(name, value), Put(name, value, lease=number), Put(rng.choice("ab"), value, ttl=ttl))
    operations = (*puts, Delete(name), Check(name, number), Holds(name, number))
    commands: list[Command] = [
        *puts,
        Delete(name),
        Transaction(tuple(rng.sample(operations, 3))),
        Add(name, rng.choice([1, *EXTREMES])),
        Grant(ttl),
        Renew(number),
        Revoke(number),
        Expire(number, rng.choice([0, *EXTREMES])),
        Acquire(name, number, claim, rng.choice([0, 1, 2, *EXTREMES])),
        Release(name, number, claim),
        Push(name, value),
        Take(name, number, claim),
        Finish(name, number, claim, rng.random() < 0.5),
    ]
    return rng.choice(commands)


def test_any_command_either_has_a_result_or_changes_nothing() -> None:
    for seed in range(100):
        rng, state = Random(seed), State()
        for _ in range(60):
            before, command = state.snapshot(), random_command(rng, state.revision)
            try:
                result = state.apply(command, Context())
            except ValueError:
                assert state.snapshot() == before, (seed, command)
            else:
                msgspec.msgpack.encode(result)
        restored = State()
        restored.restore(state.snapshot())
        assert restored.snapshot() == state.snapshot()
