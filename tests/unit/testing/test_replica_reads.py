"""`Replica.read` checks that a query changes nothing, within a budget."""

from math import inf
from operator import methodcaller

import pytest
from msgspec import Struct

from wraft.core import command, query
from wraft.core.errors import NondeterminismError
from wraft.testing import Replica


class Pile(Struct):
    cards: list[int] = []

    @command
    def add(self, card: int) -> None:
        self.cards.append(card)

    @query
    def count(self) -> int:
        return len(self.cards)

    @query
    def peek(self, take: bool) -> int:
        pop = methodcaller("pop")  # The check at the start would refuse an evident change.
        return int(pop(self.cards) if take else self.cards[-1])


@pytest.mark.parametrize("seconds, expected", [(0, 7), (inf, 100)])
def test_checks_become_rare_after_the_budget(
    seconds: float, expected: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    pile, checks = Replica(Pile(), check_seconds=seconds), list[None]()
    monkeypatch.setattr(pile, "check_unchanged", lambda: checks.append(None))
    for _ in range(100):
        pile.read(Pile.count())
    assert len(checks) == expected


def test_the_first_run_of_a_query_is_always_checked() -> None:
    pile = Replica(Pile([1]), check_seconds=0)
    for _ in range(10):
        pile.read(Pile.count())
    with pytest.raises(NondeterminismError, match="outside a command"):
        pile.read(Pile.peek(True))


def test_a_change_by_an_unchecked_query_is_found_later_and_undone() -> None:
    pile = Replica(Pile([1]), check_seconds=0)
    for take in False, False, True:
        pile.read(Pile.peek(take))
    with pytest.raises(NondeterminismError, match="outside a command"):
        pile.check_unchanged()
    assert pile.state.cards == [1]
