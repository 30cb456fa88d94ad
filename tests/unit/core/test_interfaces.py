"""A class needs only the right methods to be a storage, a transport or a state."""

from typing import Any

import pytest

from wraft.core.errors import InvalidConfig
from wraft.core.interfaces import (
    BoundedStorage,
    Journal,
    LossyJournal,
    State,
    Storage,
    TearingStorage,
    Transport,
)
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.state_machine.keyvalue import KeyValue, KeyValueCommand


def test_the_adapters_in_memory_have_the_right_methods() -> None:
    """The type checker compares them."""
    transport: Transport = MemoryNetwork().transport()
    storage: Storage = MemoryStorage()
    state: State[KeyValueCommand, str | None] = KeyValue()
    assert None not in (transport, storage, state)


class Plain:
    """A storage without optional methods."""

    async def load(self) -> Journal:
        return Journal([])


@pytest.mark.parametrize("optional", [TearingStorage, BoundedStorage])
def test_optional_interfaces_are_recognized_by_their_methods(optional: type) -> None:
    assert isinstance(MemoryStorage(), optional)
    assert not isinstance(Plain(), optional)


def test_a_journal_has_lost_nothing_by_default() -> None:
    journal = Journal([])
    assert isinstance(journal, LossyJournal)
    assert (journal.may_tear, journal.unclean_shutdown, journal.last_synced) == (False, False, None)


@pytest.mark.parametrize(
    "values,error",
    [
        ({"records": None}, "records is None, but must be a list of bytes"),
        ({"records": b"1"}, "records is b'1', but must be a list of bytes"),
        ({"records": [b"1", "2"]}, "records is .*, but must be a list of bytes"),
        ({"checkpoint": "1"}, "checkpoint is '1', but must be bytes or None"),
        ({"last_synced": 1}, "last_synced is 1, but must be bytes or None"),
        ({"may_tear": None}, "may_tear is None, but must be True or False"),
        ({"unclean_shutdown": "no"}, "unclean_shutdown is 'no', but must be True or False"),
    ],
)
def test_a_journal_refuses_wrong_types(values: dict[str, Any], error: str) -> None:
    with pytest.raises(InvalidConfig, match=error):
        Journal(**({"records": []} | values))
