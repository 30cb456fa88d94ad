import re

import pytest

from wraft.core import errors
from wraft.core.errors import (
    ClusterVersionTooLow,
    InvalidConfig,
    InvalidState,
    NoLeader,
    Overloaded,
    RaftError,
    Superseded,
    TooLarge,
)


def documented_parents() -> dict[str, str]:
    """Return the parent of each error, from the tree in the module's docstring."""
    parents: dict[str, str] = {}
    above = [""]
    for line in (errors.__doc__ or "").splitlines():
        found = re.match(r"((?:\||`|-| )*)([A-Z]\w+)(?: |$)", line)
        if found is None or (not found[1] and found[2] != "RaftError"):
            continue
        depth = len(found[1]) // 4
        above[depth + 1 :] = [found[2]]
        parents[found[2]] = above[depth]
    return parents


def test_the_documented_tree_is_that_of_the_classes() -> None:
    classes = {
        name: item
        for name, item in vars(errors).items()
        if isinstance(item, type) and issubclass(item, Exception)
    }
    assert documented_parents() == {
        name: "" if item is RaftError else next(base.__name__ for base in item.__bases__)
        for name, item in classes.items()
    }


@pytest.mark.parametrize(
    "error,builtin",
    [
        (InvalidConfig, ValueError),
        (TooLarge, ValueError),
        (InvalidState, TypeError),
    ],
)
def test_wrong_arguments_raise_builtin_errors_too(
    error: type[Exception], builtin: type[Exception]
) -> None:
    assert issubclass(error, builtin)


def test_messages_name_values_and_limits() -> None:
    assert "too many proposals are pending, the limit is 16" in str(Overloaded("proposals", 16))
    assert "new id" in str(Superseded())


def test_without_a_leader_the_last_known_one_is_a_hint() -> None:
    assert str(NoLeader("no leader")) == "no leader"
    error = NoLeader("no leader", "b")
    assert (error.leader, str(error)) == ("b", "no leader; the last known leader is b")


def test_a_command_that_is_too_new_says_what_to_update() -> None:
    error = ClusterVersionTooLow(2, 1, {"a": 2, "b": 1})
    assert error.members == {"b": 1}
    assert "uses version 1: update b (version 1)" in str(error)
    assert "try again, or upgrade the state" in str(ClusterVersionTooLow(2, 1, {"a": 2}))
    assert "the leader cannot read this command" in str(ClusterVersionTooLow(0, 0, {"a": 0}))
