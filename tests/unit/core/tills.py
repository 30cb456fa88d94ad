"""Two releases of a State. The second counts cents instead of euros."""

from typing import Any, ClassVar

from msgspec import Struct

from wraft.core import Context, command, query
from wraft.core._release.catalog import releases_of
from wraft.core._types import Release


def as_releases(first: type, second: type) -> None:
    """Make one class the next release of another, without saving any code."""
    releases: Any = releases_of(second)
    releases.number, releases.own = 2, Release(2, releases.own.hash)
    releases.all = releases.usable = (releases_of(first).own, releases.own)
    releases.load, releases.is_amended_after = lambda _: first(), lambda _: False


class Till(Struct):
    total: int = 0

    @command
    def pay(self, context: Context, amount: int) -> None:
        self.total += amount

    @command
    def double(self, context: Context) -> None:
        self.total *= 2

    @command
    def promise(self, context: Context) -> None:
        context.call_at(100, Till.pay, 3)

    @command
    def rob(self, context: Context) -> None:
        self.total = 0

    @query
    def euros(self) -> int:
        return self.total


class NewTill(Struct):
    app_name: ClassVar[str] = "Till"
    total: int = 0

    @command
    def pay(self, context: Context, amount: int) -> None:
        self.total += amount

    @command
    def double(self, context: Context) -> None:
        self.total *= 2

    @command
    def tip(self, context: Context) -> None:
        self.total += 1

    @query
    def cents(self) -> int:
        return self.total

    @staticmethod
    def migrate(data: dict[str, int], version: int) -> dict[str, int]:
        return {"total": 100 * data["total"]}

    @staticmethod
    def migrate_command(command: dict[str, Any], version: int) -> dict[str, Any] | None:
        if command["type"] == "pay":
            command["amount"] *= 100
        if command["type"] == "promise":
            raise KeyError("a bug")
        return None if command["type"] == "rob" else command


as_releases(Till, NewTill)
