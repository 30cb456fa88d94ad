"""The rules of `Coordination`, including commands that are repeated or arrive out of order."""

from contextlib import suppress
from typing import Any, TypeAlias

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.coordination import Coordination, Entry, Holder, _state
from wraft.coordination._state import Grant, Kind, Progress
from wraft.core import Context, Refused
from wraft.core._state_machine.timeline import MAX_TIMERS
from wraft.testing import Replica

Store: TypeAlias = Replica[Coordination]


@pytest.fixture
def store() -> Store:
    return Replica(Coordination())


def claim(
    store: Store, who: str, kind: Kind = "lock", *, ttl: float = 10, wait: bool = True
) -> Progress:
    return store.propose(Coordination.claim(who, kind, "x", ttl=ttl, owner=who, wait=wait))


def grant_of(store: Store, who: str) -> Grant:
    progress = store.state.progress(who)
    assert isinstance(progress, Grant)
    return progress


def test_a_key_changes_only_if_it_has_the_expected_revision(store: Store) -> None:
    first = store.propose(Coordination.put("a", "1", 0))
    assert store.propose(Coordination.put("a", "2", 0)) == 0
    assert store.propose(Coordination.delete("a", 0)) is None
    assert store.state.entry("a") == Entry("a", "1", first)
    assert store.propose(Coordination.delete("a", first)) is True
    assert store.propose(Coordination.delete("a", first)) is None
    assert store.propose(Coordination.put("a", "1")) > first


def test_a_key_expires_unless_it_is_set_again(store: Store) -> None:
    for key in "expires", "extended", "permanent", "recreated":
        store.propose(Coordination.put(key, "", ttl=10))
    store.advance(9)
    assert len(store.state.entries()) == 4
    assert not store.propose(Coordination.put("expires", "", revision=0))
    store.propose(Coordination.put("extended", "", ttl=10))
    store.propose(Coordination.put("permanent", ""))
    store.propose(Coordination.delete("recreated"))
    store.propose(Coordination.put("recreated", ""))
    store.advance(2)
    assert store.state.sorted_keys == ["extended", "permanent", "recreated"]
    store.advance(9)
    assert store.state.sorted_keys == ["permanent", "recreated"]


@pytest.mark.parametrize("ttl", [0.0, -1.0, float("inf"), float("nan")])
def test_an_invalid_ttl_changes_nothing(store: Store, ttl: float) -> None:
    store.propose(Coordination.put("a", "1", ttl=10))
    before = msgspec.msgpack.encode(store.state)
    with pytest.raises(Refused, match="above 0"):
        store.propose(Coordination.put("a", "2", ttl=ttl))
    with pytest.raises(Refused, match="above 0"):
        claim(store, "ann", ttl=ttl)
    assert msgspec.msgpack.encode(store.state) == before
    store.advance(11)
    assert not store.state.values


def test_expiring_keys_leave_timers_for_locks(
    store: Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert _state.MAX_EXPIRING_KEYS <= MAX_TIMERS // 2
    monkeypatch.setattr(_state, "MAX_EXPIRING_KEYS", 1)
    for _ in range(2):
        store.propose(Coordination.put("a", "", ttl=10))
    with pytest.raises(Refused, match="already have a ttl"):
        store.propose(Coordination.put("b", "", ttl=10))
    assert isinstance(claim(store, "ann"), Grant)


def test_a_released_lock_goes_to_the_next_in_line_with_a_higher_token(store: Store) -> None:
    for who in "dan", "cy", "bob", "ann":
        claim(store, who)
    first = store.state.holder("x")
    store.propose(Coordination.release("cy"))
    assert store.state.holder("x") == first
    token = 0
    for who in "dan", "bob", "ann":
        assert grant_of(store, who).token > token
        token = grant_of(store, who).token
        assert store.state.holder("x") == Holder(who, token)
        assert store.propose(Coordination.release(who))
    assert store.state.holder("x") is None


def test_a_lease_ends_one_ttl_after_its_last_renewal(store: Store) -> None:
    claim(store, "ann")
    claim(store, "bob", ttl=60)
    store.advance(9)
    assert store.propose(Coordination.renew("ann"))
    store.advance(9)
    assert store.state.progress("bob") == "waiting"
    store.advance(2)
    assert grant_of(store, "bob").token
    assert not store.propose(Coordination.renew("ann"))
    assert not store.propose(Coordination.release("ann"))
    assert grant_of(store, "bob").token


@pytest.mark.parametrize("kind", ["lock", "queue"])
def test_a_repeated_claim_is_the_same_claim(store: Store, kind: Kind) -> None:
    for value in "ab":
        store.propose(Coordination.enqueue("x", value))
    assert claim(store, "ann", kind) == claim(store, "ann", kind) == grant_of(store, "ann")


@pytest.mark.parametrize("kind", ["lock", "queue"])
def test_a_claim_that_is_late_or_does_not_wait_leaves_no_trace(store: Store, kind: Kind) -> None:
    claim(store, "ann", kind)
    assert not store.propose(Coordination.release("late"))
    assert claim(store, "late", kind) == "gone"
    assert claim(store, "hasty", kind, wait=False) == "gone"
    assert list(store.state.claims) == ["ann"]


def test_only_the_latest_withdrawals_are_kept() -> None:
    state = Coordination()
    ids = [str(number) for number in range(_state.MAX_WITHDRAWN + 1)]
    for claim_id in ids:
        state.release(Context(), claim_id)
    assert list(state.withdrawn) == ids[1:]


def test_a_finished_item_is_gone_and_one_that_failed_goes_to_the_end(store: Store) -> None:
    for who in "leaves", "finishes", "dies", "fails":
        claim(store, who, "queue")
    store.propose(Coordination.release("leaves"))
    for value in "dcba":
        store.propose(Coordination.enqueue("x", value))
    assert [grant_of(store, who).value for who in ("finishes", "dies", "fails")] == [*"dcb"]
    for _ in range(2):
        assert store.propose(Coordination.finish("finishes"))
    store.propose(Coordination.release("fails"))
    store.advance(11)
    assert not store.propose(Coordination.finish("dies"))
    for value, attempts in ("a", 1), ("b", 2), ("c", 2):
        claim(store, value, "queue")
        grant = grant_of(store, value)
        assert (grant.value, grant.attempts) == (value, attempts)
    assert claim(store, "last", "queue") == "waiting"


def test_claims_have_a_reserve_that_ends() -> None:
    state, name = Coordination(), "x" * (_state.CLAIMS_RESERVE // 8)
    another = Coordination.claim("another", "lock", "y", ttl=1)
    for who in "abcd":
        assert not state.grows_with(another)
        state.claim(Context(), who, "lock", name, ttl=1)
    assert state.grows_with(another)
    for command in Coordination.renew, Coordination.finish, Coordination.release:
        assert not state.grows_with(command("a"))


def calls(command: Any, *args: st.SearchStrategy[Any], **kwargs: Any) -> st.SearchStrategy[Any]:
    return st.tuples(*args).map(lambda values: command(*values, **kwargs))


NAMES = st.sampled_from(["", "a", "ab", "a\U0010ffff", "é"])
KINDS: tuple[Kind, ...] = "lock", "queue"
COMMANDS = st.one_of(
    calls(Coordination.put, NAMES, NAMES, st.none() | st.just(0), st.sampled_from([None, 0, 5])),
    calls(Coordination.enqueue, st.just("a"), NAMES),
    calls(Coordination.claim, NAMES, st.sampled_from(KINDS), st.just("a"), ttl=5),
    calls(Coordination.delete, NAMES),
    calls(Coordination.delete_prefix, NAMES),
    calls(Coordination.renew, NAMES),
    calls(Coordination.finish, NAMES),
    calls(Coordination.release, NAMES),
)


@pytest.mark.slow
@given(
    history=st.lists(COMMANDS, min_size=15, max_size=40), prefix=NAMES, is_restored=st.booleans()
)
def test_the_index_and_the_sizes_follow_any_commands(
    history: list[Any], prefix: str, *, is_restored: bool
) -> None:
    store = Replica(Coordination(), check_seconds=None)
    state = store.state
    for command in history:
        with suppress(Refused):
            store.propose(command)
        store.advance(0.5)
        expected = sorted(key for key in state.values if key.startswith(prefix))
        assert [entry.key for entry in state.entries(prefix)] == expected
        assert not state.queues.keys() & state.workers.keys()
    if is_restored:
        store.machine.on_forced_recovery(10**15)
    store.advance(6)
    store.propose(Coordination.delete_prefix(""))
    while state.queues:
        store.propose(Coordination.claim("worker", "queue", "a", ttl=5))
        store.propose(Coordination.finish("worker"))
        store.propose(Coordination.release("worker"))
    assert state == Coordination(revision=state.revision, withdrawn=state.withdrawn)
