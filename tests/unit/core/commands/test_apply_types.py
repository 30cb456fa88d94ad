"""The types of commands and results come from the annotations of `apply`."""

from collections.abc import Iterator
from typing import Any

import pytest

from wraft.core import Context, Node
from wraft.core.errors import InvalidState


class Right:
    def apply(self, command: int, context: Context) -> str:
        return str(command)


class NoApply:
    pass


class NotCallable:
    apply = 5


class Async:
    async def apply(self, command: int, context: Context) -> int:
        return command


class Generator:
    def apply(self, command: int, context: Context) -> Iterator[int]:
        yield command


class NoCommandType:
    def apply(self, command, context: Context) -> int:  # type: ignore[no-untyped-def]
        return 0


class NoResultType:
    def apply(self, command: int, context: Context):  # type: ignore[no-untyped-def]
        return 0


class NoContext:
    def apply(self, command: int) -> int:
        return 0


class TwoCommands:
    def apply(self, command: int, other: int) -> int:
        return 0


class UnknownType:
    def apply(self, command: "Nowhere", context: Context) -> int:  # type: ignore[name-defined]  # noqa: F821  the point
        return 0


@pytest.mark.parametrize(
    "state,error",
    [
        (Right, "Right is a class: pass an instance of it"),
        (NoApply(), "NoApply has no commands"),
        (NotCallable(), "NotCallable has no commands"),
        (Async(), "must be a plain function, without async or yield"),
        (Generator(), "must be a plain function, without async or yield"),
        (NoCommandType(), "must take a command and a context"),
        (NoResultType(), "must take a command and a context"),
        (NoContext(), "must take a command and a context"),
        (TwoCommands(), "must take a command and a context"),
        (UnknownType(), "name 'Nowhere' is not defined.*top level of the module"),
    ],
    ids=lambda value: "" if isinstance(value, str) else type(value).__name__,
)
def test_a_state_without_annotations_is_refused(state: Any, error: str) -> None:
    with pytest.raises(InvalidState, match=error):
        Node(state)
