"""A state, and short forms of what tests ask it."""

from __future__ import annotations

from wraft.coordination import Coordination, Entry
from wraft.coordination._state.commands import Command, Grant
from wraft.core import Context


class State(Coordination):
    """A `Coordination` to which tests apply commands."""

    def do(self, *commands: Command) -> int:
        """Apply commands. Return the last result."""
        return [self.apply(command, Context()) for command in commands][-1]

    @property
    def items(self) -> dict[str, str | None]:
        return {key: entry.value for key, entry in self.store.entries.items()}

    @property
    def events(self) -> list[tuple[str, str | None]]:
        return [(entry.key, entry.value) for entry in self.store.history]

    def lease(self, ttl: float = 10.0) -> int:
        return self.apply(Grant(ttl), Context())


def entry(key: str, value: str | None, revision: int) -> Entry:
    return Entry(key, value, revision)
