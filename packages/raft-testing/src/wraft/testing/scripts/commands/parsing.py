"""The types of commands, and the parts of their arguments."""

import re
from collections.abc import Iterable, Sequence
from typing import Protocol, TypeAlias

from wraft.core.types import NodeId
from wraft.core.wire.messages import Message
from wraft.testing.scripts import notation
from wraft.testing.scripts.context import ScriptContext

Arguments: TypeAlias = Sequence[str]
"""The words after the name of a command."""

Lines: TypeAlias = Iterable[str]
"""The result of a command."""


class Command(Protocol):
    """A function that carries out a command."""

    __name__: str

    def __call__(self, script: ScriptContext, arguments: Arguments, /) -> Lines:
        """Carry out the command.

        :raises ValueError: the arguments are invalid
        :raises LookupError: a member does not exist, or is stopped
        """
        ...


def require_no_arguments(arguments: Arguments) -> None:
    """Check that there are none.

    :raises ValueError: there are some
    """
    if arguments:
        raise ValueError(f"this command has no arguments: {' '.join(arguments)}")


def parse_link(text: str) -> tuple[NodeId, NodeId]:
    """Parse ``a->b``.

    :raises ValueError: it is something else
    """
    sender, arrow, receiver = text.partition("->")
    if not arrow:
        raise ValueError(f"{text!r} is not a link such as a->b")
    return sender, receiver


def parse_seconds(text: str) -> float:
    """Parse ``100ms`` or ``2s``.

    :raises ValueError: it is something else
    """
    found = re.fullmatch(r"([\d.]+)(ms|s)", text)
    if found is None:
        raise ValueError(f"{text!r} is not a time such as 100ms or 2s")
    return float(found[1]) / (1000 if found[2] == "ms" else 1)


def describe_message(sender: NodeId, receiver: NodeId, message: Message) -> str:
    """Write a message with its link."""
    return f"{sender}->{receiver} {notation.message(message)}"
