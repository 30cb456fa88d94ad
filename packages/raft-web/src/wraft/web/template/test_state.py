"""Run these tests with `pytest`. They need no browser."""

from wraft.web.template.state import Add, Items


def test_new_items_come_last() -> None:
    """Commands go through `apply`, as in the page."""
    state = Items()
    state.apply(Add("milk"))
    state.apply(Add("bread"))
    assert [item.text for item in state.items.values()] == ["milk", "bread"]
