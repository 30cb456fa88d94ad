"""Three releases of one ledger, and two edits that their author has not released.

Each release counts money in a smaller unit. An amount is therefore wrong if a state, a command or
a timer is converted twice, or not at all.
"""

from functools import cache
from typing import Any, ClassVar, Final

from msgspec import field

from wraft.core import Context, NodeId
from wraft.core._release.catalog import releases_of
from wraft.core._types import Release
from wraft.testing._invariants.base import InvariantViolated
from wraft.testing._simulation.ledgers import Append, TimedLedger


def is_deep(name: int) -> bool:
    """Whether the command with this name needs more stack than older programs have."""
    return name > 0 and name % 15 == 14


class Pay(Append, frozen=True):
    """With an amount of 0, it means the same in all releases, and need not wait for a switch."""

    amount: int


class FirstProgram(TimedLedger):
    """A ledger that also records each command's amount, and the release that applied it."""

    app_name: ClassVar[str] = "payments"
    rollback: ClassVar[bool] = True
    number: ClassVar[int] = 1
    applies_deep_commands: ClassVar[bool] = False

    amounts: list[int] = field(default_factory=list)
    applied_by: list[int] = field(default_factory=list)

    def command(self, name: int) -> Pay:
        return Pay(name, 10**self.number if name % 4 == 1 else 0)

    def apply(self, command: Pay, context: Context) -> int:  # type: ignore[override]  # its own command
        self.amounts.append(command.amount if self.is_valid(command) else 0)
        self.applied_by.append(self.number)
        if is_deep(command.name) and not self.applies_deep_commands:
            raise RecursionError("with the state changed in part")
        return super().apply(command, context)

    def is_valid(self, _command: Pay, /) -> bool:
        return True


class SecondProgram(FirstProgram):
    """The next release."""

    number: ClassVar[int] = 2

    @classmethod
    def migrate(cls, stored: dict[str, Any], version: int) -> dict[str, Any]:
        factor = 10 ** (cls.number - version)
        return stored | {"amounts": [amount * factor for amount in stored["amounts"]]}

    @classmethod
    def migrate_command(cls, command: dict[str, Any], version: int) -> dict[str, Any]:
        return command | {"amount": command["amount"] * 10 ** (cls.number - version)}


class ThirdProgram(SecondProgram):
    """The newest release. It also amends the earlier ones, so that they apply deep commands."""

    number: ClassVar[int] = 3
    applies_deep_commands: ClassVar[bool] = True


class _AmendedFirst(FirstProgram):
    applies_deep_commands: ClassVar[bool] = True


class _AmendedSecond(SecondProgram):
    applies_deep_commands: ClassVar[bool] = True


class EarlyEdit(FirstProgram):
    """A validation, added before anything was released. It would discard acknowledged payments."""

    def is_valid(self, command: Pay, /) -> bool:
        return command.amount == 0


class LateEdit(ThirdProgram):
    """The same validation, added after the second release."""

    def is_valid(self, command: Pay, /) -> bool:
        return command.amount == 0


PROGRAMS: Final = (FirstProgram, SecondProgram, ThirdProgram)
"""From the oldest to the newest."""
EDITS: Final = (EarlyEdit, LateEdit)


def check_payments(member: NodeId, ledger: FirstProgram) -> None:
    """Check a member's ledger for the effects of unreleased code.

    :raises InvariantViolated: edited code has applied a command, or an amount is wrong
    """
    if ledger.names and isinstance(ledger, EDITS):
        raise InvariantViolated("releases", f"{member} applies commands with unreleased code")
    for name, amount in zip(ledger.names, ledger.amounts, strict=False):
        if amount != (paid := ledger.command(name).amount):
            raise InvariantViolated("releases", f"{member} has {amount} for {name}, not {paid}")


@cache
def save_releases() -> None:
    """Give the programs what `wraft release` would save, without files. The first has nothing."""
    first, second, third = map(_release_of, PROGRAMS)
    _save(SecondProgram, {first: FirstProgram, second: SecondProgram})
    _save(LateEdit, {first: FirstProgram, second: SecondProgram})
    _save(ThirdProgram, {first: _AmendedFirst, second: _AmendedSecond, third: ThirdProgram})


def _release_of(program: type[FirstProgram]) -> Release:
    unreleased = releases_of(program).own
    assert unreleased is not None
    return Release(program.number, unreleased.hash)


def _save(program: type[FirstProgram], saved: dict[Release, type[FirstProgram]]) -> None:
    releases = releases_of(program)
    own = _release_of(program)
    releases.own = own
    releases.number = own.number
    releases.all = tuple(saved)
    releases.usable = releases.all if own in saved else (own,)
    releases.load = lambda release: saved[release]()  # type: ignore[method-assign]  # no files
