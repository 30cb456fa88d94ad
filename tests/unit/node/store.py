"""A small State for testing clients."""

from msgspec import Struct

from wraft.core import Context, command, query


class Store(Struct):
    values: dict[str, str] = {}

    @command
    def put(self, context: Context, key: str, value: str) -> None:
        self.values[key] = value

    @command
    def add(self, context: Context, key: str, amount: int = 1) -> int:
        total = int(self.values.get(key, "0")) + amount
        self.values[key] = str(total)
        return total

    @query
    def get(self, key: str) -> str | None:
        return self.values.get(key)

    @query
    def entries(self) -> dict[str, str]:
        return self.values
