"""What all windows agree on. It runs on any Python, so `pytest` can test it."""

from msgspec import Struct


class Add(Struct, frozen=True, tag="add"):
    """Add an item to the end of the list."""

    text: str


class Item(Struct):
    """One line of the list."""

    text: str


class Items(Struct):
    """The replicated state: the items by number. New fields need defaults."""

    items: dict[int, Item] = {}
    last: int = 0

    def apply(self, command: Add) -> None:
        """Change the state. All windows apply the same commands in the same order.

        So the result must depend on nothing else: no clock, no random numbers.
        """
        self.last += 1
        self.items[self.last] = Item(command.text)
