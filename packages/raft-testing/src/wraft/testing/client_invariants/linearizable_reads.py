"""A read sees all commands that were acknowledged, or seen by another read, before it was called.

Source: thesis, section 6.4; ``Node.read`` promises it.

All commands of a simulated history have a common order (``exactly_once``), so a read sees a prefix
of it, and the length of that prefix says which.

The time of the call counts, not that of the reply. Concurrent reads may see different prefixes, in
any order. A read without a reply promises nothing.
"""

from collections.abc import Sequence

from wraft.core.types import NodeId
from wraft.testing.invariants.base import InvariantViolated


class LinearizableReads:
    """See the description of this module. Clients report to it.

    :param order: all applied commands in their common order; the caller keeps it up to date
    """

    name = "linearizable reads"

    def __init__(self, order: Sequence[int]) -> None:
        self._order = order
        self._visible = 0

    def acknowledged(self, position: int) -> None:
        """A client got this position as the result of its command."""
        self._visible = max(self._visible, position)

    def called(self) -> int:
        """A client starts to read. Returns how many commands the reply must show at least."""
        return self._visible

    def replied(self, node_id: NodeId, expected: int, names: Sequence[int]) -> None:
        """A read has seen these commands.

        :param expected: what ``called`` returned for it
        """
        seen = len(names)
        if seen < expected:
            raise self._fail(f"{node_id} shows {seen} commands to a read that must see {expected}")
        if names and names[-1] != self._order[seen - 1]:
            raise self._fail(
                f"{node_id} shows {names[-1]} at position {seen}, which has {self._order[seen - 1]}"
            )
        self._visible = max(self._visible, seen)

    def _fail(self, sentence: str) -> InvariantViolated:
        return InvariantViolated(self.name, sentence)
