"""A node whose State adds numbers, and fails for some of them."""

from msgspec import Struct

from tests.unit.core.cluster import node_with
from wraft.core import Context, Node


class Sum(Struct):
    """Refuses numbers above 9, and returns a text for 5, against its annotation."""

    total: int = 0

    def apply(self, command: int, context: Context) -> int:
        if command > 9:
            raise ValueError(f"{command} is too much")
        if command == 5:
            return "five"  # type: ignore[return-value]
        self.total += command
        return self.total


def summing() -> Node[Sum]:
    return node_with(Sum(), bootstrap=True)
