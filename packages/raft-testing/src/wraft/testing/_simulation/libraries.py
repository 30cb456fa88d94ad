"""A ledger that calls a library, and the versions of that library. No release covers them."""

from typing import Any, ClassVar, Final, cast

from msgspec import Struct, field

from wraft.core import Context
from wraft.core._commands import Outcome
from wraft.core._release import Runtime
from wraft.core._state_machine import StateMachine
from wraft.core._state_machine.switching import Programs
from wraft.core.errors import Refused
from wraft.testing._simulation.ledgers import Append, Ledger

FIRST_KEY: Final = 1_000_000
"""Commands with this name or a higher one call the library, and do not append to `names`."""


class Library(Struct, frozen=True):
    """One version. Of every six keys, it refuses some, and computes a value for the others."""

    name: str
    runtime: Runtime
    refused: tuple[int, ...] = (0, 1)
    offset: int = 0

    def value_of(self, key: int) -> int:
        if key % 6 in self.refused:
            raise Refused(f"the library rejects key {key + self.offset}")
        return key + self.offset if key % 6 == 2 else key


ORIGINAL: Final = Library("original", Runtime(0, 0))
UNRELATED: Final = Library("unrelated", ORIGINAL.runtime)
HARMLESS: Final = Library("harmless", Runtime(1, 0))
UPGRADES: Final = (
    UNRELATED,
    HARMLESS,
    Library("stricter", Runtime(1, 0), refused=(0, 1, 2)),
    Library("laxer", Runtime(1, 0), refused=(0,)),
    Library("other values", Runtime(1, 0), offset=1),
    Library("stricter Python", Runtime(0, 1), refused=(0, 1, 2)),
    Library("laxer Python", Runtime(0, 1), refused=(0,)),
)


class LibraryLedger(Ledger):
    """Also stores the library's value for each key, and returns it."""

    values: dict[int, int] = field(default_factory=dict)

    def apply(self, command: Append, context: Context) -> int:
        if command.name < FIRST_KEY:
            return super().apply(command, context)
        value = self.values[command.name] = LibraryMachine.installed.value_of(command.name)
        return value


class _Programs(Programs):
    runtime: Runtime = ORIGINAL.runtime


class LibraryMachine(StateMachine):
    """A state machine in a process that has this version of the library."""

    installed: ClassVar[Library] = ORIGINAL
    """The library of the machine that is applying a command."""

    def __init__(self, library: Library, state: Ledger, **options: Any) -> None:
        super().__init__(state, **options)
        self._library = library
        self.programs.__class__ = _Programs  # The real runtime is that of the simulator's process.
        cast("_Programs", self.programs).runtime = library.runtime

    def apply(
        self, data: bytes, time: float = 0.0, *, skipped: bool = False
    ) -> tuple[str, int, list[Outcome]]:
        LibraryMachine.installed = self._library
        return super().apply(data, time, skipped=skipped)
