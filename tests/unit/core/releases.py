"""An expenses app whose code is generated, and builds of it that can run side by side."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module, invalidate_caches
from itertools import count
from pathlib import Path
from random import Random
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from wraft.core._files.sources import RELEASES, Sources
from wraft.core._release.authoring.folder import write_files
from wraft.core._release.catalog import releases_of
from wraft.core._release.fingerprint import extract

_STATE = """
from msgspec import Struct
from wraft.core import Context, Refused, command, query

from {package}.rules import tidy


class NoSuchExpense(Refused):
    pass


class Expense(Struct):
    text: str
    year: int
{added_fields}

class Expenses(Struct):
    list_{renames}: dict[int, Expense] = {{}}
    last: int = {first}

    @command
    def save(self, context: Context, text: str, year: int = {default_year}) -> int:
        self.last += {step}
        if year < {earliest}:
            raise Refused("Check the year.")
        self.list_{renames}[self.last] = Expense(tidy(text), year)
        return self.last

    @command
    def {delete}(self, context: Context, number: int) -> None:
        self.list_{renames}.pop(number, None)

    @command
    def lend(self, context: Context, number: int) -> None:
        context.call_at(context.now + 1000, Expenses.{delete}, number)

    @query
    def find(self, number: int) -> Expense:
        if number < 0:
            raise NoSuchExpense("Check the number.")
        return self.list_{renames}[number]

    @staticmethod
    def migrate(data, version):
        {fault}
        (name,) = data.keys() - {{"last"}}
        return {{"list_{renames}": data[name], "last": data["last"]}}
"""


class Code(Struct, frozen=True):
    """What an author can edit."""

    earliest: int = 0
    step: int = 1
    first: int = 0
    default_year: int = 2026
    case: str = "strip"
    delete: str = "delete"
    renames: int = 0
    fields: int = 0
    fault: str = ""

    def edited(self, rng: Random) -> "Code":
        """Return this code with a few random edits."""
        edits: list[tuple[str, Any]] = [
            ("earliest", rng.choice([0, 2000, 2026])),
            ("step", rng.randint(1, 3)),
            ("first", rng.randint(0, 50)),
            ("default_year", rng.choice([26, 2025])),
            ("case", rng.choice(["strip", "upper", "title"])),
            ("delete", rng.choice(["delete", "remove"])),
            ("renames", self.renames + 1),
            ("fields", self.fields + 1),
        ]
        return replace(self, **dict(rng.sample(edits, rng.randint(1, 3))))

    def write(self, package: Path) -> None:
        added = "".join(f"    note_{number}: str = ''\n" for number in range(self.fields))
        values = {name: getattr(self, name) for name in self.__struct_fields__}
        state = _STATE.format(package=package.name, added_fields=added, **values)
        (package / "state.py").write_text(state)
        (package / "rules.py").write_text(f"def tidy(text):\n    return text.{self.case}()\n")
        (package / "__init__.py").touch()


def data_of(state: Any) -> tuple[list[tuple[int, str, int]], int]:
    """Return what people have entered, in a form that no edit changes."""
    expenses = getattr(state, state.__struct_fields__[0])
    return [
        (number, expense.text, expense.year) for number, expense in expenses.items()
    ], state.last


class Builds:
    """Each build is a package of its own, so that one process can run them all."""

    _numbers = count()

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def build(self, *history: Code, running: Code | None = None, fork: Code | None = None) -> Any:
        """Return the State class of an app with these releases.

        :param running: the code of the class, if that is not the last release
        :param fork: another release 2, from a merged branch
        """
        package = self.folder / f"generated_expenses_{next(self._numbers)}"
        (package / RELEASES).mkdir(parents=True)
        releases = list(enumerate(history, 1))
        if fork:
            releases.append((2, fork))
        for number, code in releases:
            code.write(package)
            saved = extract(Sources(f"{package.name}.state", self.folder), "Expenses")
            assert saved
            manifest = f"APP = 'Expenses'; STATE = {saved.state!r}; AMENDS = {{}}"
            copy = package / RELEASES / f"r{number}_{saved.fingerprint()}"
            write_files(copy, {**saved.files, "__init__.py": manifest})
        (running or history[-1]).write(package)
        invalidate_caches()
        return import_module(f"{package.name}.state").Expenses


@contextmanager
def builds_in(folder: Path) -> Iterator[Builds]:
    """Make packages in this folder importable, and forget them afterwards."""
    sys.path.insert(0, str(folder))
    try:
        yield Builds(folder)
    finally:
        sys.path.remove(str(folder))
        for name in [name for name in sys.modules if name.startswith("generated_")]:
            del sys.modules[name]


def disguise(kind: type, original: type) -> None:
    """Give a class the fingerprint of another, as if only a dependency had changed."""
    releases, model = releases_of(kind), releases_of(original)
    releases.own, releases.usable = model.own, model.usable
