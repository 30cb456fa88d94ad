"""`Replica.read` checks that a query changes nothing."""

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


def test_a_query_that_evidently_only_reads_is_not_checked(monkeypatch: pytest.MonkeyPatch) -> None:
    pile, checks = Replica(Pile([1])), list[None]()
    monkeypatch.setattr(pile, "check_unchanged", lambda: checks.append(None))
    assert (pile.read(Pile.count()), checks) == (1, [])
    assert (pile.read(Pile.peek(False)), checks) == (1, [None])


@pytest.mark.parametrize("harmless_calls", range(4))
def test_a_change_is_found_in_whichever_call_makes_it(harmless_calls: int) -> None:
    pile = Replica(Pile([1]), check_seconds=0)
    for _ in range(harmless_calls):
        pile.read(Pile.peek(False))
    with pytest.raises(NondeterminismError, match="outside a command"):
        pile.read(Pile.peek(True))
    assert pile.state.cards == [1]
