"""The guarantees that clients rely on, checked against what they observed.

Clients and state machines report to a `ClientHistory`, which forwards to these invariants.
"""

from collections.abc import Sequence

from wraft.core import NodeId
from wraft.testing._invariants.base import Invariant, InvariantViolated
from wraft.testing.linearizability import Recorder, Result, Verdict, check
from wraft.testing.linearizability._models import CounterModel


class ExactlyOnce(Invariant):
    """An acknowledged command was applied once, with the result that its client got.

    Source: thesis, section 6.3, and the guarantees of `Node.propose`.

    Each command has a unique name, and its result is its position in the total order of commands
    (see `Ledger`). Names and positions must therefore correspond one to one, and each result must
    match its command's position.

    A command with an unknown outcome may be applied later, or never. A command that was denied
    ("not applied") must never be applied. A restarted member applies all commands again; they must
    get the same positions. All of this holds within a generation; see `next_generation`.

    """

    name = "exactly once"

    def __init__(self) -> None:
        self.order: list[int] = []
        """The names of all applied commands in their common order."""
        self.acknowledged: dict[int, int] = {}
        """The result that a client got, by the name of its command."""
        self._positions: dict[int, int] = {}
        self._denied: set[int] = set()

    def next_generation(self, names: Sequence[int], agreed: int) -> ExactlyOnce:
        """Return the state of the generation that starts with a survivor's journal.

        :param names: all commands in that journal, in order
        :param agreed: how many of them have the position that they had on all members.
            Acknowledgements of these stay valid; later ones may be lost with the other members
        :raises InvariantViolated: the survivor has other commands, or one that was denied
        """
        if list(names[:agreed]) != self.order[:agreed]:
            raise self.fail(f"the first {agreed} commands of the survivor are not the common ones")
        after = ExactlyOnce()
        after.order = list(names)
        after._positions = {name: position for position, name in enumerate(names, 1)}
        after._denied = set(self._denied)
        after.acknowledged = {
            name: position for name, position in self.acknowledged.items() if position <= agreed
        }
        denied = after._denied.intersection(names)
        if denied:
            raise self.fail(f"the survivor has {sorted(denied)}, which were denied")
        return after

    def applied(self, node_id: NodeId, name: int, position: int) -> None:
        """A member has applied a command."""
        if position <= len(self.order):
            if self.order[position - 1] != name:
                raise self.fail(
                    f"{node_id} has {name} at position {position}, another member has "
                    f"{self.order[position - 1]}"
                )
            return
        if name in self._positions:
            raise self.fail(
                f"{node_id} applies {name} at positions {self._positions[name]} and {position}"
            )
        if name in self._denied:
            raise self.fail(f"{name} is applied, and its client was told that it is not")
        if position != len(self.order) + 1:
            raise self.fail(
                f"{node_id} applies {name} at position {position} after {len(self.order)} commands"
            )
        self.order.append(name)
        self._positions[name] = position

    def acknowledge(self, name: int, position: int) -> None:
        """A client got the result of its command."""
        applied = self._positions.get(name)
        if applied != position:
            raise self.fail(f"the client of {name} got position {position}, applied at {applied}")
        self.acknowledged[name] = position

    def deny(self, name: int) -> None:
        """A client was told that its command is not applied."""
        if name in self._positions:
            raise self.fail(f"{name} is applied, and its client is told that it is not")
        self._denied.add(name)


class LinearizableReads(Invariant):
    """A read sees all commands that were acknowledged, or seen by another read, before its call.

    Source: thesis, section 6.4; `Node.read` promises it.

    All commands of a simulated history have a common order (`ExactlyOnce`), so a read sees a
    prefix of it, and the length of that prefix says which.

    What a read must see is fixed when it is called, not when it returns. Concurrent reads may see
    different prefixes, in any order. A read without a reply promises nothing.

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
        """Record the start of a read, and return the minimum number of commands it must see."""
        return self._visible

    def replied(self, node_id: NodeId, expected: int, names: Sequence[int]) -> None:
        """A read has seen these commands.

        :param expected: what `called` returned for it
        """
        seen = len(names)
        if seen < expected:
            raise self.fail(f"{node_id} shows {seen} commands to a read that must see {expected}")
        if names and names[-1] != self._order[seen - 1]:
            raise self.fail(
                f"{node_id} shows {names[-1]} at position {seen}, which has {self._order[seen - 1]}"
            )
        self._visible = max(self._visible, seen)


_LIMIT = 50_000
"""The search limit in states, about a hundred times what a correct history needs."""


class Linearizability(Invariant):
    """To its clients, the cluster is indistinguishable from a single append-only list.

    Source: Herlihy and Wing, "Linearizability" (1990); thesis, section 6.3.

    The other invariants inspect the members. This one sees only the calls of the clients and
    their results, and is checked once, at the end of a history.

    A command with an unknown outcome may be applied at any later time, or never. A search that
    takes too long is inconclusive and does not count as a failure; see `gave_up`.

    A write adds one to the length of the list and returns the new length; a read returns the
    length.
    """

    name = "linearizability"

    def __init__(self, length: int = 0) -> None:
        """Start an empty history.

        :param length: the length of the list when the history starts
        """
        self.verdict: Verdict | None = None
        self._length = length
        self._recorder: Recorder[int, int] = Recorder()
        self._calls: dict[object, int] = {}
        self._known: set[object] = set()

    def called(self, call: object, node_id: NodeId, adds: int) -> None:
        """A client of this member starts an operation, identified by `call`."""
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

    def check(self) -> None:
        """Check the complete history.

        :raises InvariantViolated: it is not linearizable
        """
        self.verdict = check(CounterModel(self._length), self._recorder.operations, limit=_LIMIT)
        if self.verdict.result is Result.NOT_LINEARIZABLE:
            raise self.fail(str(self.verdict))


class ClientHistory:
    """What the clients of one generation of a cluster have seen, and the invariants for it.

    A forced recovery starts a new generation (`wraft.core.recovery`). Members of
    the old generation, and their clients, may continue unaware of it. The invariants hold within
    each generation.
    """

    def __init__(self, exactly_once: ExactlyOnce | None = None) -> None:
        self.exactly_once = exactly_once or ExactlyOnce()
        order = self.exactly_once.order
        self.linearizability = Linearizability(len(order))
        for name in order:
            self.linearizability.contains(name)
        self.reads = LinearizableReads(order)
        self.reads.acknowledged(len(order))

    def next_generation(self, names: Sequence[int], agreed: int) -> ClientHistory:
        """Start the next generation; see `ExactlyOnce.next_generation`."""
        return ClientHistory(self.exactly_once.next_generation(names, agreed))

    def applied(self, node_id: NodeId, name: int, position: int) -> None:
        self.exactly_once.applied(node_id, name, position)
        self.linearizability.applied(name)

    def acknowledged(self, name: int, position: int) -> None:
        self.exactly_once.acknowledge(name, position)
        self.linearizability.returned(name, position)
        self.reads.acknowledged(position)

    def denied(self, name: int) -> None:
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
