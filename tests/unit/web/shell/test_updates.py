"""What a page does with its pending changes after a reload, and when it is out of date."""

from __future__ import annotations

import pytest

from tests.unit.web.shell.browser import Add, Devices
from wraft.web.storage.cluster_store import WaitingChanges


@pytest.mark.parametrize("in_snapshot", [False, True])
async def test_a_pending_change_that_the_stored_data_includes_is_not_shown_twice(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, *, in_snapshot: bool
) -> None:
    leader, other = await devices.add(bootstrap=True), await devices.add()
    with monkeypatch.context() as patch:  # as if the page were closed just before the removal
        patch.setattr(WaitingChanges, "__delitem__", lambda *_: None)
        await other.app.member.propose(Add(5))
    if in_snapshot:
        other.display.node.admin.take_snapshot()
        await other.until(lambda: other.app.member.status.snapshot_index > 1)
    await devices.close(leader)
    await devices.reload(other)
    room = other.app.member
    assert (room.state.total, room.optimistic_state.total, room.changes) == (5, 5, ())
    assert other.messages == []
