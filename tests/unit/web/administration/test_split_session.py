"""The parts of a split session, and the choice between them."""

from __future__ import annotations

import pytest

from tests.unit.statuses import make_status
from wraft.core import errors
from wraft.core.driver.peer_headers import OtherCluster
from wraft.web.administration.split_session import choice_question, choose_part, parts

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
        (errors.ConfigurationRefused("not connected"), "open a device with the other version"),
        (errors.Stopped("it has stopped"), "Nothing was changed: it has stopped."),
    ],
)
async def test_a_choice_that_fails_is_reported(error: errors.RaftError, sentence: str) -> None:
    reports = []

    async def replace_cluster(cluster: str) -> int:
        assert cluster == "c2"
        raise error

    def report(text: str, succeeded: bool) -> None:
        reports.append((text, succeeded))

    await choose_part(replace_cluster, ["c2"], report)
    ((text, succeeded),) = reports
    assert sentence in text
    assert not succeeded
