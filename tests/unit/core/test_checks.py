"""Arguments are checked where they are given; the error names the argument and what is allowed."""

from collections.abc import Callable
from math import nan
from typing import Any

import pytest

from wraft.core import Config
from wraft.core._checks import check_flag, check_methods, check_names, check_node_id, check_number
from wraft.core.errors import InvalidConfig
from wraft.core.interfaces import Journal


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
        (lambda: check_names("ids", ["anna", 5]), "an item of ids is 5, but must be a non-empty"),
    ],
)
def test_a_wrong_value_is_refused(check: Callable[[], None], error: str) -> None:
    with pytest.raises(InvalidConfig, match=error):
        check()


@pytest.mark.parametrize("value", [5, None, "", b"a", "\ud800"])
def test_a_node_id_is_text(value: Any) -> None:
    with pytest.raises(InvalidConfig, match="but must be a non-empty string"):
        check_node_id(value)


@pytest.mark.parametrize(
    "settings",
    [
        {"target_size": 1, "max_members": 1},
        {"thrifty_delay": 0},
        {"heartbeat_interval": 0.5, "election_timeout": 1.0},
        {"max_append_entries": 1, "max_inflight_messages": 1},
    ],
)
def test_allowed_settings(settings: dict[str, Any]) -> None:
    Config(**settings)


@pytest.mark.parametrize(
    "settings,error",
    [
        ({"target_size": 3.0}, "target_size is 3.0, but must be a whole number above 0"),
        ({"propose_timeout": 0}, "propose_timeout is 0, but must be a number above 0"),
        ({"trailing_entries": -1}, "trailing_entries is -1, but must be a whole number of 0 or"),
        ({"heartbeat_interval": 0.6}, "election_timeout is 1.0, but must be at least twice"),
        ({"target_size": 4}, "target_size is 4, but must be odd"),
        ({"max_append_entries": 8193}, "max_append_entries is 8193, but must be at most 8192"),
        ({"target_size": 5, "max_members": 4}, "max_members is 4, but must be at least target_"),
    ],
)
def test_refused_settings(settings: dict[str, Any], error: str) -> None:
    with pytest.raises(InvalidConfig, match=error):
        Config(**settings)


@pytest.mark.parametrize(
    "values,error",
    [
        ({"records": None}, "records is None, but must be a list of bytes"),
        ({"records": b"1"}, "records is b'1', but must be a list of bytes"),
        ({"records": [b"1", "2"]}, "records is .*, but must be a list of bytes"),
        ({"checkpoint": "1"}, "checkpoint is '1', but must be bytes or None"),
        ({"last_synced": 1}, "last_synced is 1, but must be bytes or None"),
        ({"may_tear": None}, "may_tear is None, but must be True or False"),
        ({"unclean_shutdown": "no"}, "unclean_shutdown is 'no', but must be True or False"),
    ],
)
def test_a_journal_refuses_wrong_types(values: dict[str, Any], error: str) -> None:
    arguments: dict[str, Any] = {"records": [], **values}
    with pytest.raises(InvalidConfig, match=error):
        Journal(**arguments)
