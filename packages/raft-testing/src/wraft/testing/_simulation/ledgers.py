"""The States of simulated members. They list every applied command, which exposes any error.

``Ledger`` is the basic one, ``TimedLedger`` adds lease-style timers, ``ContextLedger`` uses its
context, and ``PROGRAMS`` are for rolling updates.
"""

from typing import ClassVar, Final

from msgspec import Struct, msgpack

from wraft.core import Context, MsgpackDecoder
from wraft.core.errors import Refused
from wraft.testing._invariants.base import InvariantViolated


class Append(Struct, frozen=True):
    """Append ``name`` to the list. Names are unique, so that duplicates can be detected."""

    name: int


class Ledger(Struct):
    """The names in the order in which they were applied. The result is the position, from 1."""

    rollback: ClassVar[bool] = False
    names: list[int] = []

    def command(self, name: int) -> Append:
        """Return the command that appends this name."""
        return Append(name)

    def apply(self, command: Append, _context: Context, /) -> int:
        self.names.append(command.name)
        return len(self.names)


class StainedLedger(Ledger):
    """A ledger in which faults corrupt ``stain``. Every command updates it, to test repairs."""

    stain: int = 0

    def apply(self, command: Append, context: Context) -> int:
        self.stain = (self.stain * 31 + command.name) % 1_000_003
        return super().apply(command, context)


class OriginalLedger(Ledger):
    """A ledger that also stores a value for each command: its name."""

    sign: ClassVar[int] = 1
    values: list[int] = []

    def apply(self, command: Append, context: Context) -> int:
        self.values.append(self.sign * command.name)
        return super().apply(command, context)


class EditedLedger(OriginalLedger):
    """The same program after a careless edit, which also changes the effect of old commands."""

    sign: ClassVar[int] = -1


def duration_of(name: int) -> float:
    """Return the duration of this command's timer in seconds, or 0 if it has none."""
    return 0.0 if name % 3 else 0.2 + name % 5 * 0.3


class TimedLedger(Ledger):
    """Every third command starts a timer, which appends the negative name."""

    running: list[int] = []
    """Not a set, whose order (and therefore the snapshot) would depend on removed items."""

    def apply(self, command: Append, context: Context) -> int:
        name = command.name
        if name < 0:
            if -name in self.running:  # Otherwise it has fired twice, which ``names`` will show.
                self.running.remove(-name)
        elif duration_of(name):
            self.running.append(name)
            context.call_later(duration_of(name), Append, -name)
        return super().apply(command, context)


class TimerInvariant:
    """No timer expires early, measured from when the first member started it."""

    def __init__(self) -> None:
        self._first_applied: dict[int, float] = {}

    def applied(self, name: int, now: float) -> None:
        first = self._first_applied.setdefault(name, now)
        if name < 0 and first - self._first_applied[-name] < duration_of(-name):
            raise InvariantViolated("timers", f"the timer of {-name} has ended too early")


_REFUSED: Final = 0
"""The name of a command that modifies the state and its timers, and then refuses."""


class ContextLedger(Ledger):
    """Every third command sets a timer, which appends the negative name. Some cancel a timer.

    Violated guarantees of ``Context`` are recorded in ``broken`` instead of being raised, because
    an exception would only roll the command back.
    """

    rollback: ClassVar[bool] = True
    contexts: list[tuple[str, float, float]] = []
    """The sender, the time and a random number of each command."""
    running: dict[int, tuple[int, float]] = {}
    """The number and due time of each timer, keyed by the name of the command that set it."""
    broken: list[str] = []

    def apply(self, command: Append, context: Context) -> int:
        name = command.name
        if name == _REFUSED:
            self.names.append(name)
            while self.running:
                context.cancel(self.running.popitem()[1][0])
            context.call_at(context.now, Append, -1)
            raise Refused("on purpose")
        self._check(name, context)
        self.contexts.append((context.sender, context.now, context.random.random()))
        if name < 0:
            self.running.pop(-name, None)
        elif duration_of(name):
            when = context.now + duration_of(name)
            self.running[name] = context.call_at(when, Append, -name), when
        elif name % 4 == 1:
            context.call_at(context.now + 0.1, Append, _REFUSED)
        elif name % 7 == 1 and self.running:
            context.cancel(self.running.popitem()[1][0])
        return super().apply(command, context)

    def _check(self, name: int, context: Context) -> None:
        now = context.now
        due = sorted((when, number, -key) for key, (number, when) in self.running.items())
        expected = due[0][2] if due and due[0][0] <= now else None
        if self.contexts and now < self.contexts[-1][1]:
            self.broken.append(f"the time goes back at {name}")
        if expected != (name if name < 0 else None):
            self.broken.append(f"{name} is applied, but the timer that is due is {expected}")
        if (name < 0) != (context.sender == "") or context.sender.startswith("client:"):
            self.broken.append(f"{name} has the sender {context.sender!r}")


class First(Append, frozen=True, tag="first"):
    """All programs know this command."""

    state_version: ClassVar[int] = 1


class Second(Append, frozen=True, tag="second"):
    """The second program introduces this command."""

    state_version: ClassVar[int] = 2


class Third(Append, frozen=True, tag="third"):
    """The third program introduces this command."""

    state_version: ClassVar[int] = 3


_COMMANDS: Final = (First, Second, Third)

_decode_lists: Final = MsgpackDecoder(tuple[list[int], list[int]]).decode

_CORRECTED: Final = 3
"""The first version whose programs can apply deep commands (see ``is_deep``)."""


def is_deep(name: int) -> bool:
    """Whether the command with this name needs more stack than older programs have."""
    return name % 15 == 14


class VersionedLedger(Ledger):
    """A ledger that also records the state version in force at each command.

    Its behaviour thus depends on the version, so all members must switch at the same command.
    """

    versions: list[int] = []

    rollback: ClassVar[bool] = True
    state_version: ClassVar[int]

    def command(self, name: int) -> Append:
        """Return one of the commands that this program knows."""
        return First(name) if is_deep(name) else _COMMANDS[name % self.state_version](name)

    def snapshot(self) -> bytes:
        """Return the same bytes in every program, unlike the default, versioned snapshot."""
        return msgpack.encode((self.names, self.versions))

    def compared(self) -> object:
        return self.names, self.versions

    def restore(self, data: bytes) -> None:
        self.names, self.versions = _decode_lists(data)

    def append(self, command: First | Second | Third, context: Context) -> int:
        version = context.version
        if version < command.state_version:
            raise AssertionError(f"{command} is applied in version {version}")
        # A program cannot know what a later version changes.
        self.versions.append(min(version, self.state_version))
        if is_deep(command.name) and self.state_version < _CORRECTED:
            raise RecursionError("with the state changed in part")
        return super().apply(command, context)


class FirstProgram(VersionedLedger):
    """The oldest program."""

    state_version: ClassVar[int] = 1

    def apply(self, command: First, context: Context) -> int:  # type: ignore[override]  # fewer commands
        return self.append(command, context)


class SecondProgram(VersionedLedger):
    """The next program."""

    state_version: ClassVar[int] = 2

    def apply(self, command: First | Second, context: Context) -> int:  # type: ignore[override]  # fewer commands
        return self.append(command, context)


class ThirdProgram(VersionedLedger):
    """The newest program."""

    state_version: ClassVar[int] = 3

    def apply(self, command: First | Second | Third, context: Context) -> int:  # type: ignore[override]  # fewer commands
        return self.append(command, context)


PROGRAMS: Final = (FirstProgram, SecondProgram, ThirdProgram)
"""From the oldest to the newest."""
