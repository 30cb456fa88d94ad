"""Requests of an operator, at the leader and at other members."""

import pytest

from tests.unit.core.rig import Rig
from wraft.core._driver import control, stopping
from wraft.core._wire.messages import MembersChange
from wraft.core.errors import Stopped

CHANGE = MembersChange(add=("d",))


def test_a_stopped_member_refuses_operations() -> None:
    rig = Rig("abc").follow()
    rig.driver.halt(Stopped("over"))
    with pytest.raises(Stopped, match="over"):
        control.change_members(rig.driver, CHANGE, 0, 10.0, lambda _: None)
    with pytest.raises(Stopped, match="over"):
        control.transfer_leadership(rig.driver, None, 10.0, lambda _: None)
    assert not stopping.step_down(rig.driver)
