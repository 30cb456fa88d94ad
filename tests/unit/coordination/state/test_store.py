"""Keys, revisions, conditions, transactions, and the history."""

from __future__ import annotations

from random import Random

import pytest

from tests.unit.coordination.state.rules import State
from wraft.coordination import Check, Delete, Entry, Put
from wraft.coordination._state import store
from wraft.coordination._state.commands import CONFLICT, Add, Transaction
from wraft.coordination._state.queries import Changes, GetChanges


def test_a_key_is_set_only_if_it_has_the_expected_revision() -> None:
    state = State()
    assert state.do(Put("a", "1", revision=0)) == 1
    assert state.do(Put("a", "2", revision=0)) == CONFLICT
    assert state.do(Put("a", "2", revision=1)) == 2
    assert state.do(Put("a", "3", revision=1), Delete("a", revision=1)) == CONFLICT
    assert (state.items, state.revision) == ({"a": "2"}, 2)
    assert state.do(Delete("a", revision=2)) == 3
    assert state.do(Delete("a")) == CONFLICT


def test_a_transaction_does_all_or_nothing() -> None:
    state = State()
    state.do(Put("a", "1"), Put("b", "1"))
    moved = (Check("a", 1), Put("c", "1", revision=0), Delete("a"), Delete("never"))
    assert state.do(Transaction(moved)) == 3
    assert state.items == {"b": "1", "c": "1"}
    assert state.do(Transaction(moved)) == CONFLICT
    assert state.do(Transaction((Put("d", "1"), Put("e", "1", lease=99)))) == CONFLICT
    with pytest.raises(ValueError, match="ttl"):
        state.do(Transaction((Put("d", "1"), Put("e", "1", ttl=0.0))))
    assert (state.items, state.revision) == ({"b": "1", "c": "1"}, 3)


def test_a_counter_is_a_key_with_a_whole_number() -> None:
    state = State()
    assert [state.do(Add("n")), state.do(Add("n", 41)), state.do(Add("n", -50))] == [1, 42, -8]
    assert state.items == {"n": "-8"}
    state.do(Put("text", "red"))
    with pytest.raises(ValueError, match="'text' is not an integer"):
        state.do(Add("text"))


# --- changes --------------------------------------------------------------------------------------


def test_changes_come_in_order_and_whole_transactions_together() -> None:
    state = State()
    state.do(Put("a/1", "1"), Put("b", "1"), Transaction((Put("a/2", "1"), Delete("a/1"))))
    events = (Entry("a/1", "1", 1), Entry("a/2", "1", 3), Entry("a/1", None, 3))
    assert GetChanges("a/", 0).answer(state) == Changes(events, 3)
    assert GetChanges("a/", 1).answer(state) == Changes(events[1:], 3)
    assert GetChanges("a/", 3).answer(state) is None
    assert GetChanges("a/", 99).answer(state) is None
    assert GetChanges("never", 0).answer(state) is None


@pytest.mark.parametrize("limit, size", [("MAX_EVENTS", 10), ("MAX_EVENT_CHARACTERS", 40)])
def test_the_history_is_limited_and_says_so(
    limit: str, size: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(store, limit, size)
    state = State()
    for number in range(100):
        state.do(Put(f"{number:02}", "xx"), Transaction((Delete(f"{number:02}"), Put("yy", "zz"))))
    history = state.store.history
    assert 0 < len(history) <= 10
    assert state.store.characters == sum(len(one.key) + len(one.value or "") for one in history)
    compacted = state.store.compacted
    assert history[0].revision == compacted + 1, "no transaction was cut"
    gap = f"the changes after revision {compacted - 1} are gone"
    assert GetChanges("", compacted - 1).answer(state) == Changes((), state.revision, gap)
    complete = GetChanges("", compacted).answer(state)
    assert complete is not None
    assert complete.events == tuple(history)


@pytest.mark.parametrize("limit", [1, 3, 1000])
def test_a_watch_gets_all_its_changes_or_is_told(
    limit: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(store, "MAX_EVENTS", 6)
    monkeypatch.setattr(store, "MAX_DROPPED", limit)
    rng, state = Random(limit), State()
    changes: list[Entry] = []

    def text() -> str:
        return "".join(rng.choices("ab/", k=rng.randint(0, 3)))

    for _ in range(300):
        keys = [text() for _ in range(rng.choice([1, 1, 5]))]
        revision = state.do(Transaction(tuple(Put(key, "") for key in keys)))
        changes += [Entry(key, "", revision) for key in keys]
        assert len(state.store.dropped) <= limit
        prefix, after = text(), revision - rng.randint(0, 8)
        wanted = [one for one in changes if one.revision > after and one.key.startswith(prefix)]
        answer = GetChanges(prefix, after).answer(state) or Changes((), revision)
        if answer.gap:
            assert wanted or limit < 1000, "with room for all keys, other keys never end a watch"
        else:
            assert list(answer.events) == wanted
