"""A State for programs that run in processes of their own."""

from msgspec import Struct

from wraft.core import Context, command, query


class Counter(Struct):
    count: int = 0

    @command
    def add(self, _context: Context) -> int:
        self.count += 1
        return self.count

    @query
    def value(self) -> int:
        return self.count
