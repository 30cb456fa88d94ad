"""Errors and amounts as text."""

import pytest

from wraft.web.page.messages import error_text, size_text


def test_an_error_always_has_a_text_without_a_full_stop() -> None:
    assert error_text(ValueError("too large. ")) == "too large"
    assert error_text(KeyError()) == "KeyError"


@pytest.mark.parametrize(
    "units, expected",
    [
        (0, "0 B"),
        (1023, "1023 B"),
        (1024, "1.0 KB"),
        (5 << 20, "5.0 MB"),
        (7 << 30, "7.0 GB"),
        (3 << 50, "3072.0 TB"),
    ],
)
def test_a_size_has_the_unit_that_fits(units: int, expected: str) -> None:
    assert size_text(units) == expected
