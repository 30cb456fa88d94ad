"""The parts of a split cluster, and the choice between them."""

from __future__ import annotations

from unittest.mock import AsyncMock, Mock

import pytest

from tests.unit.statuses import make_status
from wraft.core import Admin, errors
from wraft.core.driver.peer_headers import OtherCluster
from wraft.web.administration.split_cluster import Difference, choice_question, choose_part, parts

SPLIT = make_status(
    cluster="c1",
    connected=("b", "x", "y"),
    other_clusters={"x": OtherCluster("c2", 3, 50), "y": OtherCluster("c2", 3, 51)},
)


def test_each_part_is_shown_with_the_items_that_only_it_has() -> None:
    assert parts(make_status(), pytest.fail) == []
    assert parts(SPLIT, lambda _: Difference([], [("jam", "add jam"), ("ham", None)])) == [
        ("The version of this device", "It has no item that the other one lacks.", (), ""),
        ("The other version", "Only this one has:", ("jam", "ham"), "c2"),
    ]
    assert not parts(SPLIT, lambda _: Difference([], [("ham", None)]))[1].adds_from


def test_without_items_each_part_is_shown_with_the_number_of_its_changes() -> None:
    facts = [part.facts for part in parts(SPLIT, lambda _: None)]
    assert facts == ["7 saved changes", "51 saved changes"]


def test_the_question_names_the_items_that_get_lost() -> None:
    difference = Difference([("here", None)], [(letter, None) for letter in "abcdefg"])
    lines = choice_question(parts(SPLIT, lambda _: difference)).lines
    assert "It lacks “a”, “b”, “c”, “d”, “e” and 2 more." in lines
    assert "lacks" not in str(choice_question(parts(SPLIT, lambda _: None)))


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
