"""A key/value store, the State of most tests."""

from typing import ClassVar

from msgspec import Struct

from wraft.core import Context, command


class KeyValue(Struct):
    """Maps strings to strings. The result of each command is the previous value, or None."""

    rollback: ClassVar[bool] = False
    items: dict[str, str] = {}

    @command
    def put(self, _context: Context, key: str, value: str) -> str | None:
        """Set `key` to `value`."""
        before = self.items.get(key)
        self.items[key] = value
        return before

    @command
    def delete(self, _context: Context, key: str) -> str | None:
        """Remove `key` if it exists."""
        return self.items.pop(key, None)

    @command
    def compare_and_set(
        self, _context: Context, key: str, expected: str | None, value: str
    ) -> str | None:
        """Set `key` to `value` if it currently equals `expected`, where None means absent."""
        before = self.items.get(key)
        if before == expected:
            self.items[key] = value
        return before
