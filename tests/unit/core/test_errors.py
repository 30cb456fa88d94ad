import re

import pytest

from wraft.core import errors
from wraft.core.errors import (
    InvalidConfig,
    InvalidState,
    RaftError,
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
