"""The programs of simulated members, for rolling updates: each knows one more type of command."""

from typing import ClassVar, Final

from wraft.testing.simulation.members.ledger import Append, Ledger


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

_CORRECTED: Final = 3
"""From this version on, programs can apply all commands."""


def is_deep(name: int) -> bool:
    """Whether the command with this name needs more stack than older programs have."""
    return name % 15 == 14


class VersionedLedger(Ledger):
    """Also lists the version of the state in force at each command.

    So it behaves differently in each version, and all members must change at the same command.
    """

    versions: list[int] = []  # noqa: RUF012 - msgspec copies it

    state_version: ClassVar[int]

    def command(self, name: int) -> Append:
        """Return one of the commands that this program knows."""
        return First(name) if is_deep(name) else _COMMANDS[name % self.state_version](name)

    def append(self, command: First | Second | Third, version: int) -> int:
        """Apply a command."""
        if version < command.state_version:
            raise AssertionError(f"{command} is applied in version {version}")
        # A program cannot know what a later version changes.
        self.versions.append(min(version, self.state_version))
        if is_deep(command.name) and self.state_version < _CORRECTED:
            raise RecursionError("with the state changed in part")
        return super().apply(command)


class FirstProgram(VersionedLedger):
    """The oldest program."""

    state_version: ClassVar[int] = 1

    def apply(self, command: First, version: int = 0) -> int:  # type: ignore[override]  # fewer commands
        return self.append(command, version)


class SecondProgram(VersionedLedger):
    """The next program."""

    state_version: ClassVar[int] = 2

    def apply(self, command: First | Second, version: int = 0) -> int:  # type: ignore[override]  # fewer commands
        return self.append(command, version)


class ThirdProgram(VersionedLedger):
    """The newest program."""

    state_version: ClassVar[int] = 3

    def apply(self, command: First | Second | Third, version: int = 0) -> int:  # type: ignore[override]  # fewer commands
        return self.append(command, version)


PROGRAMS: Final = (FirstProgram, SecondProgram, ThirdProgram)
"""From the oldest to the newest."""
