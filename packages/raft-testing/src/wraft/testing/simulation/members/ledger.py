"""The state of simulated members: a list of all commands, in which every error shows."""

from msgspec import Struct


class Append(Struct, frozen=True):
    """Append ``name`` to the list. Each command has its own name, so that duplicates show."""

    name: int


class Ledger(Struct):
    """The names in the order in which they were applied. The result is the position, from 1."""

    names: list[int] = []

    def command(self, name: int) -> Append:
        """Return the command that appends this name."""
        return Append(name)

    def apply(self, command: Append) -> int:
        self.names.append(command.name)
        return len(self.names)
