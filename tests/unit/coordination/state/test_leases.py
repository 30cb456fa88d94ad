"""Leases end when the leader says so, unless they were renewed."""

from __future__ import annotations

import pytest

from tests.unit.coordination.state.rules import State
from wraft.coordination import Delete, Put
from wraft.coordination._state.commands import (
    CONFLICT,
    LEASE_GONE,
    Acquire,
    Add,
    Expire,
    Grant,
    Renew,
    Revoke,
    Take,
    Transaction,
)


def test_keys_disappear_with_their_lease() -> None:
    state = State()
    lease = state.lease()
    state.do(Put("a", "1", lease=lease), Put("b", "1", lease=lease), Put("c", "1"))
    assert state.do(Revoke(lease)) == 1
    assert state.items == {"c": "1"}
    assert state.events[-2:] == [("a", None), ("b", None)]
    assert state.do(Put("a", "1", lease=lease)) == CONFLICT
    assert state.do(Renew(lease)) == state.do(Revoke(lease)) == LEASE_GONE


def test_a_key_that_is_set_again_leaves_its_lease() -> None:
    state = State()
    lease = state.lease()
    state.do(Put("a", "1", lease=lease), Put("a", "2"), Revoke(lease))
    assert state.items == {"a": "2"}


def test_a_renewal_wins_against_the_end_that_the_leader_proposed_before() -> None:
    state = State()
    lease = state.lease(7.0)
    assert state.timers() == {(lease, 0): 7.0}
    late = state.on_timer((lease, 0))
    assert state.do(Renew(lease)) == 1
    assert state.do(late) == LEASE_GONE
    assert state.timers() == {(lease, 1): 7.0}
    assert state.do(Expire(lease, 1)) == 1
    assert state.timers() == {}


def test_a_key_can_have_a_time_of_its_own() -> None:
    state = State()
    state.do(Put("a", "1", ttl=5.0))
    ((old, seconds),) = state.timers().items()
    assert seconds == 5.0
    state.do(Put("a", "2", ttl=6.0), state.on_timer(old))
    assert state.items == {"a": "2"}
    state.do(Add("a"))
    ((new, seconds),) = state.timers().items()
    assert seconds == 6.0, "a counter keeps its time"
    state.do(state.on_timer(new))
    assert state.items == {}
    assert state.timers() == {}


def test_each_key_of_a_transaction_can_have_its_own_time() -> None:
    state = State()
    puts = (Put("a", "1", ttl=5.0), Put("b", "1", ttl=6.0), Put("c", "1"), Put("d", "1", ttl=7.0))
    assert state.do(Transaction(puts)) == 1
    assert {entry.revision for entry in state.store.entries.values()} == {1}
    keys = {seconds: key for key, seconds in state.timers().items()}
    assert keys.keys() == {5.0, 6.0, 7.0}
    state.do(state.on_timer(keys[6.0]))
    assert state.items == {"a": "1", "c": "1", "d": "1"}
    assert state.do(Put("a", "2")) > max(number for number, _ in keys.values())


@pytest.mark.parametrize("last", [Put("a", "2"), Delete("a")])
def test_the_time_of_a_key_ends_with_the_key(last: Put | Delete) -> None:
    state = State()
    state.do(Put("a", "1", ttl=5.0), last)
    assert state.timers() == {}


@pytest.mark.parametrize("ttl", [0.0, -1.0, float("inf"), float("nan")])
def test_a_time_must_be_a_number_above_0(ttl: float) -> None:
    for command in (Grant(ttl), Put("a", "1", ttl=ttl)):
        with pytest.raises(ValueError, match="ttl"):
            State().do(command)


def test_a_lease_that_is_gone_can_claim_nothing() -> None:
    state = State()
    assert state.do(Acquire("lock", 99, 1)) == state.do(Take("queue", 99, 1)) == LEASE_GONE
