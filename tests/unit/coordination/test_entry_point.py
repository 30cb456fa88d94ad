"""`wraft run --state coordination` finds the State."""

from __future__ import annotations

from wraft.coordination import Coordination
from wraft.node._member.state_loader import load_state


def test_the_state_is_installed_under_its_name() -> None:
    assert type(load_state("coordination")) is Coordination
