"""Removing members that are not connected."""

from unittest.mock import AsyncMock, Mock

import pytest

from tests.unit.statuses import make_status
from wraft.core import Admin
from wraft.core.errors import NoLeader, OperationRefused, OutcomeUnknown, RaftError
from wraft.web._shell.ui.members import removable_members, remove_member
from wraft.web._shell.ui.messages import Message

X_LEARNS = {"connected": ("b", "x"), "learners": ("x",)}


@pytest.mark.parametrize(
    "changes, removable",
    [
        ({"connected": ("b", "c", "x"), "learners": ("x",)}, set()),
        (X_LEARNS, {"c"}),
        ({"connected": ("b",)}, {"c"}),
        ({"learners": ("x",)}, {"x"}),
        ({"node_id": "x", "leader": "a", "learners": ("x", "y"), "connected": ("a", "b")}, {"c"}),
        ({**X_LEARNS, "leader": None}, set()),
        ({**X_LEARNS, "outgoing": ("a", "b", "old")}, set()),
        ({**X_LEARNS, "error": "stopped"}, set()),
    ],
)
def test_members_that_are_not_connected_can_be_removed(
    changes: dict[str, object], removable: set[str]
) -> None:
    assert removable_members(make_status(**changes)) == removable


async def test_a_removal_is_made_and_reported() -> None:
    admin = Mock(spec=Admin, change_members=AsyncMock())
    assert await remove_member(admin, "c") == Message("c was removed.", "note")
    admin.change_members.assert_awaited_once_with(remove=("c",))


@pytest.mark.parametrize(
    "error, text",
    [
        (OperationRefused("x is too slow"), "Nothing was changed: x is too slow."),
        (NoLeader("none"), "too few devices are here"),
        (OutcomeUnknown("late"), "may be done or not"),
    ],
)
async def test_a_failure_has_a_sentence(error: RaftError, text: str) -> None:
    admin = Mock(spec=Admin, change_members=AsyncMock(side_effect=error))
    message = await remove_member(admin, "c")
    assert text in message.text
    assert message.kind == "error"
