"""Claims get a lock in their order, with rising fencing tokens."""

from __future__ import annotations

import pytest

from tests.unit.coordination.state.rules import State
from wraft.coordination import Holds, Put
from wraft.coordination._state.commands import (
    CONFLICT,
    LEASE_GONE,
    Acquire,
    Release,
    Revoke,
    Transaction,
)
from wraft.coordination._state.queries import GetHolders, GetToken


def holders(state: State, name: str = "lock") -> list[str]:
    return [holder.owner for holder in GetHolders(name).answer(state)]


def test_a_released_lock_goes_to_the_next_in_line_with_a_higher_token() -> None:
    state = State()
    lease = state.lease()
    tokens = []
    results = [state.do(Acquire("lock", lease, n, owner=f"{n}")) for n in (1, 2, 3)]
    assert results[0] > 0
    assert results[1:] == [-3, -4]
    for number in (1, 2, 3):
        assert holders(state) == [f"{number}"]
        tokens.append(GetToken("lock", lease, number, 0).answer(state) or 0)
        assert state.do(Release("lock", lease, number)) == 1
    assert tokens == sorted(set(tokens))
    assert tokens[0] == results[0]
    assert state.locks.by_name == {}
    assert state.leases.by_number[lease].locks == {}


def test_the_lock_of_a_lease_that_ends_goes_to_the_next() -> None:
    state = State()
    first, second = state.lease(), state.lease()
    token = state.do(Acquire("lock", first, 1))
    state.do(Acquire("lock", first, 2), Acquire("lock", second, 1), Revoke(first))
    assert GetToken("lock", first, 1, 0).answer(state) == 0
    assert (GetToken("lock", second, 1, 0).answer(state) or 0) > token


def test_a_claim_that_gives_up_does_not_get_the_lock() -> None:
    state = State()
    lease = state.lease()
    state.do(*(Acquire("lock", lease, n, owner=f"{n}") for n in (1, 2, 3)))
    assert state.do(Release("lock", lease, 2)) == 0
    state.do(Release("lock", lease, 1))
    assert holders(state) == ["3"]


def test_a_transaction_can_require_that_a_lock_was_not_lost() -> None:
    state = State()
    lease = state.lease()
    old = state.do(Acquire("lock", lease, 1))
    write = Transaction((Holds("lock", old), Put("a", "1")))
    assert state.do(write) != CONFLICT
    state.do(Release("lock", lease, 1), Acquire("lock", lease, 2))
    assert state.do(write) == CONFLICT
    assert state.do(Transaction((Holds("other", 0),))) == CONFLICT


def test_a_semaphore_has_several_holders() -> None:
    state = State()
    lease = state.lease()
    state.do(*(Acquire("lock", lease, n, limit=2, owner=f"{n}") for n in (1, 2, 3)))
    assert holders(state) == ["1", "2"]
    state.do(Release("lock", lease, 1))
    assert holders(state) == ["2", "3"]
    with pytest.raises(ValueError, match="limit"):
        state.do(Acquire("lock", lease, 4, limit=0))


def test_a_repeated_claim_is_the_same_claim() -> None:
    state = State()
    lease = state.lease()
    assert state.do(Acquire("lock", lease, 1)) == state.do(Acquire("lock", lease, 1)) > 0
    state.do(Release("lock", lease, 1))
    assert holders(state) == []


def test_a_claim_that_arrives_after_its_end_is_refused() -> None:
    state = State()
    lease = state.lease()
    assert state.do(Release("lock", lease, 1), Release("lock", lease, 1)) == 0
    assert state.do(Acquire("lock", lease, 1)) == LEASE_GONE
    assert state.do(Acquire("lock", lease, 2)) > 0


def test_a_member_that_is_behind_does_not_know_of_a_claim_yet() -> None:
    state = State()
    assert GetToken("lock", 1, 1, revision=state.revision + 1).answer(state) is None
