"""An acknowledged command was applied once, with the result that its client got.

A command that was denied is never applied. Source: thesis, section 6.3; ``Node.propose`` promises
it.

Each command has its own name, and its result is its position in the common order of all commands
(``Ledger``). So a name must have one position, a position one name, and a result must be the
position of its command.

A command with an unknown outcome may be applied later, or never. A command that was denied ("not
applied") must never be applied. A restarted member applies all commands again; they must get the
same positions. All of this holds within a generation; see ``after_recovery``.
"""

from collections.abc import Sequence

from wraft.core.types import NodeId
from wraft.testing.invariants.base import InvariantViolated


class ExactlyOnce:
    """See the description of this module. Members' state machines and clients report to it."""

    name = "exactly once"

    def __init__(self) -> None:
        self.order: list[int] = []
        """The names of all applied commands in their common order."""
        self.acknowledged: dict[int, int] = {}
        """The result that a client got, by the name of its command."""
        self._positions: dict[int, int] = {}
        self._denied: set[int] = set()

    def after_recovery(self, names: Sequence[int], agreed: int) -> "ExactlyOnce":
        """Return the state of the generation that starts with a survivor's journal.

        :param names: all commands in that journal, in order
        :param agreed: how many of them have the position that they had on all members.
            Acknowledgements of these stay valid; later ones may be lost with the other members
        :raises InvariantViolated: the survivor has other commands, or one that was denied
        """
        if list(names[:agreed]) != self.order[:agreed]:
            raise self._fail(f"the first {agreed} commands of the survivor are not the common ones")
        after = ExactlyOnce()
        after.order = list(names)
        after._positions = {name: position for position, name in enumerate(names, 1)}
        after._denied = set(self._denied)
        after.acknowledged = {
            name: position for name, position in self.acknowledged.items() if position <= agreed
        }
        denied = after._denied.intersection(names)
        if denied:
            raise self._fail(f"the survivor has {sorted(denied)}, which were denied")
        return after

    def applied(self, node_id: NodeId, name: int, position: int) -> None:
        """A member has applied a command."""
        if position <= len(self.order):
            if self.order[position - 1] != name:
                raise self._fail(
                    f"{node_id} has {name} at position {position}, another member has "
                    f"{self.order[position - 1]}"
                )
            return
        if name in self._positions:
            raise self._fail(
                f"{node_id} applies {name} at positions {self._positions[name]} and {position}"
            )
        if name in self._denied:
            raise self._fail(f"{name} is applied, and its client was told that it is not")
        if position != len(self.order) + 1:
            raise self._fail(
                f"{node_id} applies {name} at position {position} after {len(self.order)} commands"
            )
        self.order.append(name)
        self._positions[name] = position

    def acknowledge(self, name: int, position: int) -> None:
        """A client got the result of its command."""
        applied = self._positions.get(name)
        if applied != position:
            raise self._fail(f"the client of {name} got position {position}, applied at {applied}")
        self.acknowledged[name] = position

    def deny(self, name: int) -> None:
        """A client was told that its command is not applied."""
        if name in self._positions:
            raise self._fail(f"{name} is applied, and its client is told that it is not")
        self._denied.add(name)

    def _fail(self, sentence: str) -> InvariantViolated:
        return InvariantViolated(self.name, sentence)
