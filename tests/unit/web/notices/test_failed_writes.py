"""Why a change was not saved."""

import pytest

from wraft.core import errors
from wraft.web.notices.errors import failed_write


@pytest.mark.parametrize(
    "error, text",
    [
        (errors.Overloaded("inputs", 5), "not saved: too many changes are waiting."),
        (errors.OutcomeUnknown("expired"), "nobody knows whether it was saved."),
        (errors.TooLarge("the command has 9 bytes"), "it is too large: the command has 9 bytes"),
        (
            errors.CommandFailed("no such item."),
            "was refused, so nothing has changed: no such item.",
        ),
        (errors.Stopped("stopped"), "Reload"),
        (errors.RaftError("strange"), "unexpected error: strange."),
        (ValueError(), "unexpected error: ValueError."),
    ],
)
def test_every_error_has_a_sentence(error: Exception, text: str) -> None:
    sentence = failed_write(error)
    assert text in sentence
    assert sentence.endswith(".")
    assert ".." not in sentence
