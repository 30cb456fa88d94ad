"""What the clients of one generation of a cluster have seen, and the invariants for it.

A recovery from one survivor starts a new generation (``wraft.core.journal.recovery``). Members of
the old generation may go on without knowing it, and so may their clients. The invariants hold
within each generation.
"""

from collections.abc import Sequence

from wraft.core.types import NodeId
from wraft.testing.client_invariants.exactly_once import ExactlyOnce
from wraft.testing.client_invariants.linearizability import Linearizability
from wraft.testing.client_invariants.linearizable_reads import LinearizableReads
from wraft.testing.invariants.base import InvariantViolated


class ClientHistory:
    """Reports the events of one generation to the client invariants."""

    def __init__(self, exactly_once: ExactlyOnce | None = None) -> None:
        self.exactly_once = exactly_once or ExactlyOnce()
        order = self.exactly_once.order
        self.linearizability = Linearizability(len(order))
        for name in order:
            self.linearizability.contains(name)
        self.reads = LinearizableReads(order)
        self.reads.acknowledged(len(order))

    def after_recovery(self, names: Sequence[int], agreed: int) -> "ClientHistory":
        """Start the next generation; see ``ExactlyOnce.after_recovery``."""
        return ClientHistory(self.exactly_once.after_recovery(names, agreed))

    def applied(self, node_id: NodeId, name: int, position: int) -> None:
        """A member has applied a command."""
        self.exactly_once.applied(node_id, name, position)
        self.linearizability.applied(name)

    def acknowledged(self, name: int, position: int) -> None:
        """A client got the result of its command."""
        self.exactly_once.acknowledge(name, position)
        self.linearizability.returned(name, position)
        self.reads.acknowledged(position)

    def denied(self, name: int) -> None:
        """A client was told that its command is not applied."""
        self.exactly_once.deny(name)
        self.linearizability.refused(name)

    def end(self) -> None:
        """Check the complete history.

        :raises InvariantViolated: an acknowledged command is lost, or it is not linearizable
        """
        order = self.exactly_once.order
        for name, position in self.exactly_once.acknowledged.items():
            if order[position - 1] != name:
                raise InvariantViolated("exactly once", f"acknowledged {name} is lost")
        self.linearizability.check()
