"""The answer to an operation, as far as its client can know it."""

from __future__ import annotations

from typing import Final, Literal

import msgspec

from wraft.core.errors import NoLeader, RaftError

QUEUED: Final = "it waits in the queue"
"""Why the outcome of a queued change is unknown."""


class Answer(msgspec.Struct, frozen=True):
    """An answer. "refused" means that the operation will never be applied."""

    outcome: Literal["done", "refused", "unknown"]
    value: str | None = None
    """If done: the value that was read. For a write it is the old one."""
    why: str = ""


def answer_of(result: str | RaftError | None) -> Answer:
    """Convert the result that a node passed to the callback of an operation."""
    if not isinstance(result, RaftError):
        return Answer("done", result)
    why = f"{type(result).__name__}: {result}"
    return Answer("refused" if isinstance(result, NoLeader) else "unknown", why=why)
