"""A ledger with timers. Each one adds a command of its own when it has ended."""

from collections.abc import Hashable, Mapping

from wraft.testing.invariants.base import InvariantViolated
from wraft.testing.simulation.members.ledger import Append, Ledger


def duration_of(name: int) -> float:
    """Return how many seconds the timer of this command lasts; 0: it has none."""
    return 0.0 if name % 3 else 0.2 + name % 5 * 0.3


class TimedLedger(Ledger):
    """Every third command starts a timer, which appends the negative name."""

    running: list[int] = []  # noqa: RUF012 - msgspec copies it
    """No set: the order of its items, and so the snapshot, would depend on removed ones."""

    def apply(self, command: Append) -> int:
        name = command.name
        if name < 0:
            if -name not in self.running:  # Two leaders have proposed it.
                return self.names.index(name) + 1
            self.running.remove(-name)
        elif duration_of(name):
            self.running.append(name)
        return super().apply(command)

    def timers(self) -> Mapping[Hashable, float]:
        """See ``TimedState``."""
        return {name: duration_of(name) for name in self.running}

    def on_timer(self, key: Hashable) -> Append:
        """See ``TimedState``."""
        assert isinstance(key, int)
        return Append(-key)


class TimerInvariant:
    """No timer ends before its time, counted from the first member that started it."""

    def __init__(self) -> None:
        self._first_applied: dict[int, float] = {}

    def applied(self, name: int, now: float) -> None:
        """A member has applied the command with this name."""
        first = self._first_applied.setdefault(name, now)
        if name < 0 and first - self._first_applied[-name] < duration_of(-name):
            raise InvariantViolated("timers", f"the timer of {-name} has ended too early")
