"""Proposals that share one entry of the log."""

from collections.abc import Container, Sequence
from typing import Final

from wraft.core.consensus.effects import Proposed
from wraft.core.state_machine.sessions import COMMAND_OVERHEAD

SMALL_BATCH: Final = 64
"""Up to this many proposals always share an entry. A message and a record cost as much as ten."""


class ProposalBatch:
    """The proposals ``requests``, encoded as ``data``. They are proposed and retried together."""

    __slots__ = ("attempts", "data", "requests", "retry_at", "state_version", "uncertain")

    def __init__(
        self, requests: range, data: bytes, retry_at: float, state_version: int = 0
    ) -> None:
        self.requests = requests
        self.data = data
        self.retry_at = retry_at
        self.state_version = state_version
        """See ``ForwardedProposal``."""
        self.attempts = 1
        """How many attempts can still reach the log."""
        self.uncertain = False
        """A snapshot replaced entries that this member did not apply. They may include this one."""

    def retry(self, retry_at: float) -> Proposed:
        """Propose it again; the next retry is at ``retry_at``."""
        self.attempts += 1
        self.retry_at = retry_at
        return self.proposed

    @property
    def proposed(self) -> Proposed:
        """The input that proposes it."""
        return Proposed(self.requests.start, self.data, self.state_version)

    def pending(self, requests: Container[int]) -> list[int]:
        """Return its proposals that are among ``requests``."""
        return [request for request in self.requests if request in requests]


def take_fitting(waiting: Sequence[bytes], pending: int, max_bytes: int) -> tuple[bytes, ...]:
    """Return the commands of the next batch: the first of ``waiting``, and at least one.

    A large batch contains only half of the ``pending`` proposals. One entry for all of them would
    also be answered at once, and leader and followers would wait for each other in turns. Two
    halves are processed at the same time.
    """
    commands = tuple(waiting[: max(SMALL_BATCH, pending // 2)])
    if sum(map(len, commands)) + len(commands) * COMMAND_OVERHEAD <= max_bytes:
        return commands
    size = 0
    for count, command in enumerate(commands):
        size += len(command) + COMMAND_OVERHEAD
        if size > max_bytes and count:
            return commands[:count]
    return commands
