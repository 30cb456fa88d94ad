"""The log, compared with a list of entries."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from tests.unit.core.support import entries, entry
from wraft.core._consensus.log import Log
from wraft.core._types import Entry
from wraft.core.errors import InvariantBroken

increments = st.lists(st.sampled_from([0, 0, 1, 3]), max_size=8)


def rising(steps: list[int], first: int = 1) -> list[int]:
    terms = []
    for step in steps:
        first += step
        terms.append(first)
    return terms


logs = increments.map(rising)


class AgainstAList(RuleBasedStateMachine):
    """Any order of operations gives the same entries in the log and in the list."""

    def __init__(self) -> None:
        super().__init__()
        self.base = 0
        self.base_term = 0
        self.log = Log()
        self.model: list[Entry] = []

    @property
    def last(self) -> int:
        return self.base + len(self.model)

    @property
    def last_term(self) -> int:
        return self.model[-1].term if self.model else self.base_term

    @precondition(lambda self: not self.model)
    @rule(base=st.integers(0, 5), terms=logs)
    def start(self, base: int, terms: list[int]) -> None:
        self.base, self.base_term = base, min(base, 1)
        self.model = entries(terms, base + 1)
        self.log = Log(self.model, base_index=base, base_term=self.base_term)

    @rule(steps=increments)
    def append(self, steps: list[int]) -> None:
        new = entries(rising(steps, self.last_term), self.last + 1)
        self.log.append(new)
        self.model += new

    @precondition(lambda self: self.model)
    @rule(data=st.data())
    def compact(self, data: st.DataObject) -> None:
        count = data.draw(st.integers(1, len(self.model)))
        self.base, self.base_term = self.base + count, self.model[count - 1].term
        self.model = self.model[count:]
        self.log.compact(self.base)

    @rule(ahead=st.integers(0, 3), newer=st.integers(0, 2))
    def reset(self, ahead: int, newer: int) -> None:
        self.base, self.base_term = self.last + ahead, self.last_term + newer
        self.model = []
        self.log.reset(self.base, self.base_term)

    @rule(gap=st.sampled_from([-2, -1, 0, 1, 2]), back=st.integers(1, 3))
    def append_what_does_not_follow(self, gap: int, back: int) -> None:
        wrong = entry(self.last + 1 + gap, self.last_term - (0 if gap else back))
        with pytest.raises(InvariantBroken, match="cannot follow"):
            self.log.append([wrong])

    @rule(data=st.data())
    def truncate(self, data: st.DataObject) -> None:
        index = data.draw(st.integers(self.base + 1, self.last + 2))
        self.log.truncate_from(index)
        del self.model[index - self.base - 1 :]

    @rule(data=st.data())
    def slice(self, data: st.DataObject) -> None:
        start = data.draw(st.integers(self.base + 1, self.last + 1))
        stop = data.draw(st.integers(start, self.last + 2))
        wanted = [item for item in self.model if start <= item.index < stop]
        assert self.log.slice(start, stop) == wanted

    @invariant()
    def the_entries_are_equal(self) -> None:
        log = self.log
        assert (log.first_index, log.last_index) == (self.base + 1, self.last)
        assert log.last_term == self.last_term
        for item in self.model:
            assert log.entry(item.index) is item
            assert log.term_at(item.index) == item.term
        assert log.term_at(self.base) == self.base_term
        for missing in (self.base, self.last + 1):
            with pytest.raises(IndexError, match=f"no entry {missing}"):
                log.entry(missing)
            with pytest.raises(IndexError):
                log.compact(missing)
        assert log.term_at(self.base - 1) is log.term_at(self.last + 1) is None


TestAgainstAList = AgainstAList.TestCase
TestAgainstAList.settings = settings(max_examples=40, stateful_step_count=20)


@given(base=st.integers(0, 5), terms=logs)
def test_terms_lists_the_first_entry_of_each_term(base: int, terms: list[int]) -> None:
    log = Log(entries(terms, base + 1), base_index=base)
    firsts: dict[int, int] = {}
    for index, term in enumerate(terms, base + 1):
        firsts.setdefault(term, index)
    assert log.terms() == [(index, term) for term, index in firsts.items()]


def test_the_agreement_hint_is_not_below_the_compacted_part() -> None:
    log = Log(entries([5, 5], 11), base_index=10, base_term=4)
    assert log.agreement_hint(12, 3) == 10


@given(logs, logs, st.integers(0, 8))
def test_no_entry_above_the_agreement_hint_agrees(
    ours: list[int], theirs: list[int], index: int
) -> None:
    index = min(index, len(theirs))
    term = Log(entries(theirs)).term_at(index)
    assert term is not None
    hint = Log(entries(ours)).agreement_hint(index, term)
    last = min(index, len(ours))
    assert hint <= last
    assert all(ours[place] != theirs[place] for place in range(hint, last))
