"""Only an operation that will never be applied is refused."""

from __future__ import annotations

import pytest

from tests.chaos.app.src.chaos.answers import Answer, answer_of
from wraft.core.errors import CommandFailed, NoLeader, OutcomeUnknown, Stopped, StorageFailed


@pytest.mark.parametrize("value", ["1", None])
def test_a_result_is_done(value: str | None) -> None:
    assert answer_of(value) == Answer("done", value)


@pytest.mark.parametrize(
    "error, outcome",
    [
        (NoLeader("x"), "refused"),
        (OutcomeUnknown("x"), "unknown"),
        (StorageFailed("x"), "unknown"),
        (Stopped("x"), "unknown"),
        (CommandFailed("x"), "unknown"),
    ],
)
def test_an_error_is_refused_only_if_nothing_was_applied(error: Exception, outcome: str) -> None:
    answer = answer_of(error)  # type: ignore[arg-type]
    assert (answer.outcome, answer.why) == (outcome, f"{type(error).__name__}: x")
