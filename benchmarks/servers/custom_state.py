"""The State of the `wraft run` processes in `clients`."""

from msgspec import Struct

from wraft.core import Context, command, query


class Store(Struct):
    """Maps strings to strings, with rollback. Like `Coordination`, it counts revisions."""

    items: dict[str, str] = {}
    revision: int = 0

    @command
    def put(self, _context: Context, key: str, value: str) -> int:
        """Set `key` to `value`, and return the new revision."""
        self.items[key] = value
        self.revision += 1
        return self.revision

    @query
    def get(self, key: str) -> str | None:
        """Return the value of `key`."""
        return self.items.get(key)

    @query
    def revisions_since(self, revision: int) -> int:
        """Return a result that every write changes."""
        return self.revision - revision
