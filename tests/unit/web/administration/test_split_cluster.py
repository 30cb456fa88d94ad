"""The parts of a split cluster, and the choice between them."""

from __future__ import annotations

import pytest

from tests.unit.statuses import make_status
from wraft.core.driver.peer_headers import OtherCluster
from wraft.web.administration.split_cluster import Difference, choice_question, parts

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


def test_the_question_names_the_items_that_get_lost() -> None:
    difference = Difference([("here", None)], [(letter, None) for letter in "abcdefg"])
    lines = choice_question(parts(SPLIT, lambda _: difference)).lines
    assert "It lacks “a”, “b”, “c”, “d”, “e” and 2 more." in lines
    assert "lacks" not in str(choice_question(parts(SPLIT, lambda _: None)))
