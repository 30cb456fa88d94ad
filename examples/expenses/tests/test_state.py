"""Tests the rules, without a browser."""

import pytest

from expenses.state import Group
from wraft.core import Refused
from wraft.testing import Replica


def test_rounding_loses_no_cent() -> None:
    """Ann joined first, so she pays the leftover cent."""
    group = Replica(Group())
    group.propose(Group.add("Taxi", "10,3"), sender="ann")
    group.propose(Group.join(), sender="ben")
    group.propose(Group.join(), sender="eva")
    assert group.state.balances() == {"ann": 686, "ben": -343, "eva": -343}


def test_only_the_payer_deletes_an_expense() -> None:
    """Hiding the button is not enough."""
    group = Replica(Group())
    group.propose(Group.add("Taxi", "10", id="taxi"), sender="ann")
    with pytest.raises(Refused):
        group.propose(Group.delete("taxi"), sender="ben")
    group.propose(Group.delete("taxi"), sender="ann")
    assert group.state.total() == 0
