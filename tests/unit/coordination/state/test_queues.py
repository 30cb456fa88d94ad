"""Each item of a queue is taken once, and returns if its worker dies."""

from __future__ import annotations

from tests.unit.coordination.state.rules import State
from wraft.coordination._state.commands import LEASE_GONE, Finish, Push, Revoke, Take
from wraft.coordination._state.queries import GetItem


def taken(state: State, lease: int, claim: int) -> str | None:
    item = GetItem("queue", lease, claim, 0).answer(state)
    return None if item is None else item.value


def test_items_are_taken_in_their_order_each_by_one() -> None:
    state = State()
    lease = state.lease()
    state.do(Push("queue", "a"), Push("queue", "b"))
    assert state.do(Take("queue", lease, 1)) > 0
    assert state.do(Take("queue", lease, 2)) > 0
    assert state.do(Take("queue", lease, 3), Take("queue", lease, 4)) < 0
    assert [taken(state, lease, claim) for claim in (1, 2, 3)] == ["a", "b", None]
    state.do(Push("queue", "c"))
    assert [taken(state, lease, claim) for claim in (3, 4)] == ["c", None]


def test_a_finished_item_is_gone_and_one_that_failed_returns_to_its_place() -> None:
    state = State()
    lease = state.lease()
    state.do(*(Push("queue", value) for value in "abcd"))
    state.do(*(Take("queue", lease, claim) for claim in (1, 2, 3)))
    assert state.do(Finish("queue", lease, 2, done=False)) == 1
    assert state.do(Finish("queue", lease, 1, done=False)) == 1
    assert state.do(Finish("queue", lease, 3)) == 1
    state.do(*(Take("queue", lease, claim) for claim in (4, 5, 6, 7)))
    assert [taken(state, lease, claim) for claim in (4, 5, 6, 7)] == ["a", "b", "d", None]


def test_the_item_of_a_worker_that_dies_goes_to_another() -> None:
    state = State()
    first, second = state.lease(), state.lease()
    state.do(Push("queue", "a"), Take("queue", first, 1), Take("queue", first, 2))
    state.do(Take("queue", second, 1), Revoke(first))
    assert taken(state, second, 1) == "a"
    item = GetItem("queue", first, 1, 0).answer(state)
    assert item is not None
    assert item.number == 0, "the claim is gone"


def test_a_claim_ends_without_an_item() -> None:
    state = State()
    lease = state.lease()
    state.do(Take("queue", lease, 1))
    assert state.do(Finish("queue", lease, 1)) == 0
    assert state.do(Take("queue", lease, 1)) < 0, "the number of a claim can be used again"
    state.do(Finish("queue", lease, 1), Finish("queue", lease, 2))
    assert state.do(Take("queue", lease, 2)) == LEASE_GONE, "its end has overtaken it"
    assert state.queues.by_name == {}
    assert state.leases.by_number[lease].queues == {}


def test_a_member_that_is_behind_does_not_know_of_a_claim_yet() -> None:
    state = State()
    assert GetItem("queue", 1, 1, revision=state.revision + 1).answer(state) is None
