"""Clients cannot tell the cluster from a single list that grows.

Source: Herlihy and Wing, "Linearizability" (1990); thesis, section 6.3.

The other invariants look into the members. This one knows only the calls of the clients and their
results, and is checked once, at the end of a history.

A command with an unknown outcome may be applied at any later time, or never. A search that takes
too long proves nothing and counts as no failure; see ``gave_up``.
"""

from wraft.core.types import NodeId
from wraft.testing.invariants.base import InvariantViolated
from wraft.testing.linearizability import CounterModel, Recorder, Result, Verdict, check

_LIMIT = 50_000
"""States to explore: about a hundred times what a correct history needs."""


class Linearizability:
    """See the description of this module. Clients report to it.

    A write adds one to the length of the list and returns the new length; a read returns the
    length.
    """

    name = "linearizability"

    def __init__(self, length: int = 0) -> None:
        """:param length: the length of the list when the history starts"""
        self.verdict: Verdict | None = None
        """The result of ``check``."""
        self._length = length
        self._recorder: Recorder[int, int] = Recorder()
        self._calls: dict[object, int] = {}
        self._known: set[object] = set()

    def called(self, call: object, node_id: NodeId, adds: int) -> None:
        """A client of this member starts an operation, identified by ``call``."""
        self._known.add(call)
        self._calls[call] = self._recorder.called(node_id, "list", adds)

    def returned(self, call: object, length: int) -> None:
        """The client got this length. Ignored if the operation was called elsewhere."""
        if call in self._calls:
            self._recorder.returned(self._calls.pop(call), length)

    def refused(self, call: object) -> None:
        """The client was told that the operation has no effect."""
        if call in self._calls:
            self._recorder.refused(self._calls.pop(call))

    def contains(self, call: object) -> None:
        """The list contains this command when the history starts."""
        self._known.add(call)

    def applied(self, call: object) -> None:
        """A command was applied. It may have been called in another generation."""
        if call not in self._known:
            self.called(call, "elsewhere", 1)

    @property
    def gave_up(self) -> bool:
        """Whether the search took too long."""
        return self.verdict is not None and self.verdict.result is Result.GAVE_UP

    @property
    def violated(self) -> bool:
        """Whether the check has failed."""
        return self.verdict is not None and self.verdict.result is Result.NOT_LINEARIZABLE

    def check(self) -> None:
        """Check the complete history.

        :raises InvariantViolated: it is not linearizable
        """
        self.verdict = check(CounterModel(self._length), self._recorder.operations, limit=_LIMIT)
        if self.violated:
            raise InvariantViolated(self.name, str(self.verdict))
