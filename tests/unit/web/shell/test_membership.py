"""Replacing and removing members that are not connected."""

from unittest.mock import AsyncMock, Mock

import pytest

from tests.unit.statuses import make_status
from wraft.core import Admin
from wraft.core.errors import NoLeader, OperationRefused, OutcomeUnknown, RaftError
from wraft.web._shell.ui.members import MemberAction, change_member, member_actions
from wraft.web._shell.ui.messages import Message

REPLACE = MemberAction("replace", "c", "x")
REMOVE = MemberAction("remove", "c")
X_LEARNS = {"connected": ("b", "x"), "learners": ("x",)}


@pytest.mark.parametrize(
    "changes, actions",
    [
        ({"connected": ("b", "c", "x"), "learners": ("x",)}, {}),
        (X_LEARNS, {"c": (REPLACE, REMOVE)}),
        ({"connected": ("b",)}, {"c": (REMOVE,)}),  # no replacement
        ({"connected": ("b", "x")}, {"c": (REPLACE, REMOVE)}),
        # A learner has the log already, so it is preferred.
        ({"connected": ("b", "first", "x"), "learners": ("x",)}, {"c": (REPLACE, REMOVE)}),
        ({"connected": ("b", "x"), "tombstones": ("x",)}, {"c": (REMOVE,)}),  # x was removed
        ({"learners": ("x",)}, {"x": (MemberAction("remove", "x"),)}),
        # This window itself can be the replacement.
        (
            {"node_id": "x", "leader": "a", "learners": ("x",), "connected": ("a", "b")},
            {"c": (REPLACE, REMOVE)},
        ),
        ({**X_LEARNS, "leader": None}, {}),
        ({**X_LEARNS, "outgoing": ("a", "b", "old")}, {}),
        ({**X_LEARNS, "error": "stopped"}, {}),
    ],
)
def test_members_that_are_not_connected_can_be_replaced_or_removed(
    changes: dict[str, object],
    actions: dict[str, tuple[MemberAction, ...]],
) -> None:
    assert member_actions(make_status(**changes)) == actions


def test_each_missing_voter_gets_another_replacement() -> None:
    status = make_status(
        voters=("a", "b", "c", "d", "e"), connected=("b", "c", "x", "y"), learners=("x", "y")
    )
    actions = member_actions(status)
    assert {member: actions[member][0].by for member in actions} == {"d": "x", "e": "y"}


@pytest.mark.parametrize(
    "action, arguments, text",
    [
        (REPLACE, {"replace": {"c": "x"}}, "x has replaced c."),
        (REMOVE, {"remove": ("c",)}, "c was removed."),
    ],
)
async def test_a_change_is_made_and_reported(
    action: MemberAction, arguments: dict[str, object], text: str
) -> None:
    admin = Mock(spec=Admin, change_members=AsyncMock())
    assert await change_member(admin, action) == Message(text, "note")
    admin.change_members.assert_awaited_once_with(**arguments)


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
    message = await change_member(admin, REPLACE)
    assert text in message.text
    assert message.kind == "error"
