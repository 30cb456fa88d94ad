"""The entries of the log."""

from wraft.core.wire.entries import HOLD, Entry, name_entry, named_entry


def test_a_hold_names_an_entry() -> None:
    assert named_entry(Entry(9, 1, HOLD, name_entry(7))) == 7
