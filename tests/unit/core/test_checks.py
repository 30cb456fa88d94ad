"""Arguments are checked where they are given; the error names the argument and what is allowed."""

from collections.abc import Callable
from math import nan
from typing import Any

import pytest

from wraft.core.checks import (
    check_flag,
    check_methods,
    check_names,
    check_node_id,
    check_number,
)
from wraft.core.errors import InvalidConfig


@pytest.mark.parametrize(
    "check,error",
    [
        (lambda: check_number("n", 0), "n is 0, but must be a number above 0"),
        (lambda: check_number("n", nan), "n is nan, but must be a number above 0"),
        (lambda: check_number("n", "1"), "n is '1', but must be a number above 0"),
        (lambda: check_number("n", True), "n is True, but must be a number above 0"),
        (lambda: check_number("n", -1, may_be_zero=True), "must be a number of 0 or more"),
        (lambda: check_number("n", 3.0, whole=True), "n is 3.0, but must be a whole number"),
        (lambda: check_flag("f", "no"), "f is 'no', but must be True or False"),
        (lambda: check_methods("m", None, ("load", "close")), "an object with load, close"),
        (lambda: check_methods("m", dict, ("get",)), "m is <class 'dict'>, but must be an object"),
        (lambda: check_names("ids", "anna"), "ids is 'anna', but must be a list of strings"),
        (lambda: check_names("ids", None), "ids is None, but must be a list of strings"),
        (lambda: check_names("ids", ["anna", 5]), "an item of ids is 5, but must be a string"),
    ],
)
def test_a_wrong_value_is_refused(check: Callable[[], None], error: str) -> None:
    with pytest.raises(InvalidConfig, match=error):
        check()


@pytest.mark.parametrize("value", [5, None, "", b"a", "\ud800"])
def test_a_node_id_is_text(value: Any) -> None:
    with pytest.raises(InvalidConfig, match="but must be a string that is not empty"):
        check_node_id(value)
