"""The shared data and its commands. This is plain Python, so you can test it with `pytest`."""

from msgspec import Struct

from wraft.core import NEW_ID, Context, Refused, command


class Item(Struct):
    """One line of the list."""

    text: str


class Items(Struct):
    """The replicated state. All windows run the same commands on it, in the same order.

    A command must therefore depend only on the state, its arguments and `context`, which provides
    the sender (`sender`, `is_owner`), the time and random numbers.
    """

    items: dict[str, Item] = {}

    @command
    def add(self, context: Context, text: str, id: str = NEW_ID) -> None:
        """Append an item. `NEW_ID` gives it a unique id, even while its sender is offline."""
        if not text.strip():
            raise Refused("Type something first.")
        self.items[id] = Item(text.strip())

    @command
    def remove(self, context: Context, id: str) -> None:
        """Remove an item, unless somebody else already has."""
        self.items.pop(id, None)
