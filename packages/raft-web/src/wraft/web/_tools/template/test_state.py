"""Run these tests with `pytest`. They need no browser."""

from wraft.testing import Replica, check_state
from wraft.web._tools.template.state import Items


def test_all_windows_get_the_same_state() -> None:
    """List every command here, to detect nondeterminism such as clocks or global variables."""
    check_state(Items, Items.add("milk"), Items.add("bread", id="b"), Items.remove("b"))


def test_new_items_come_last() -> None:
    """A replica applies commands the same way a window does."""
    replica = Replica(Items())
    replica.propose(Items.add("milk"))
    replica.propose(Items.add("bread"))
    assert [item.text for item in replica.state.items.values()] == ["milk", "bread"]
