"""The replicated state. The page and the processes must have the same copy of this file."""

from msgspec import Struct

from wraft.core import command


class Counter(Struct):
    """A number that anyone can increase."""

    value: int = 0

    @command
    def add(self, amount: int) -> int:
        self.value += amount
        return self.value
