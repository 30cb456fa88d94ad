"""The parts of a split cluster, and the choice between them."""

from __future__ import annotations

from unittest.mock import AsyncMock, Mock

import pytest

from tests.unit.statuses import make_status
from wraft.core import Admin, errors
from wraft.core.driver.peer_headers import OtherCluster
from wraft.web.administration.split_cluster import choice_question, choose_part, parts

SPLIT = make_status(
    cluster="c1",
    connected=("b", "x", "y"),
    other_clusters={"x": OtherCluster("c2", 3, 50), "y": OtherCluster("c2", 3, 51)},
)


def test_each_part_is_shown_with_its_data_and_windows() -> None:
    assert parts(make_status()) == []
    assert parts(SPLIT) == [
        ("c1", "The version of this device", "7 saved changes; a (this device), b"),
        ("c2", "The other version", "51 saved changes; x, y"),
    ]


def test_the_question_names_the_windows_that_lose_their_data() -> None:
    question = choice_question(SPLIT)
    assert "instead of their own: x, y." in question.lines[0]
    assert "offers its old version as a file" in question.lines[1]


@pytest.mark.parametrize(
    "error, sentence",
    [
        (errors.OutcomeUnknown("late"), "No answer came in time."),
        (errors.NoLeader("none"), "too few devices with this version are here"),
        (errors.OperationRefused("not connected"), "open a device with the other version"),
        (errors.Stopped("it has stopped"), "Nothing was changed: it has stopped."),
    ],
)
async def test_a_choice_that_fails_is_reported(error: errors.RaftError, sentence: str) -> None:
    admin = Mock(spec=Admin, replace_cluster=AsyncMock(side_effect=error))
    message = await choose_part(admin, ["c2"])
    admin.replace_cluster.assert_awaited_once_with("c2")
    assert sentence in message.text
    assert message.kind == "error"
