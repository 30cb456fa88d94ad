"""Showing pending changes must not alter the globals that the real commands will use."""

from typing import Any
from unittest.mock import Mock

from tests.unit.core.careless import DEFAULTS, Careless, Item
from wraft.core._state_machine.timeline import Timeline
from wraft.core.host import Contents
from wraft.core.unstable import Guess
from wraft.web._view.optimistic import OptimisticState


def test_a_pending_change_does_not_modify_a_stored_global() -> None:
    commands = Careless.share("global"), Careless.tag("sea")
    changes: Any = [Mock(command=command, error=None) for command in commands]
    shown = OptimisticState().of(lambda: Contents(Careless(), Timeline()), changes, Guess)
    assert shown is not None
    assert shown.state.items == [Item("global", ["salt", "sea"])]
    assert DEFAULTS == ["salt"]
