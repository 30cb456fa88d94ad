"""What commands and refusals cost a State with a context: `python -m benchmarks.refusals`."""

from contextlib import suppress
from time import process_time

from msgspec import Struct

from wraft.core import Context, Refused, command
from wraft.testing import Replica

COMMANDS = 20_000
REFUSALS = 50


class Item(Struct, frozen=True):
    """A row of a list."""

    text: str
    done: bool = False


class Items(Struct):
    """A shared list."""

    items: dict[int, Item] = {}

    @command
    def tick(self, context: Context, number: int) -> None:  # noqa: ARG002 - every command takes it
        """Mark an item as done."""
        if number not in self.items:
            raise Refused("This item is gone.")
        self.items[number] = Item(self.items[number].text, done=True)


def refusal_ms(replica: Replica[Items], commands_before: int) -> float:
    """Return the processor time of a refusal after so many other commands."""
    seconds = 0.0
    for _ in range(REFUSALS):
        for _ in range(commands_before):
            replica.propose(Items.tick(0))
        started = process_time()
        with suppress(Refused):
            replica.propose(Items.tick(-1))
        seconds += process_time() - started
    return seconds / REFUSALS * 1e3


def main() -> None:
    """Print a line for each size. A command includes its encoding, and its share of the copies."""
    for size in (10, 5000, 50_000):
        items = {n: Item(f"something to buy, number {n}") for n in range(size)}
        replica = Replica(Items(items), check_seconds=None)
        call, started = Items.tick(0), process_time()
        for _ in range(COMMANDS):
            replica.propose(call)
        each = (process_time() - started) / COMMANDS * 1e6
        alone, later = refusal_ms(replica, 0), refusal_ms(replica, 500)
        print(
            f"{size:>6} items: command {each:.1f} us, refusal {alone:.2f} ms, "
            f"after 500 commands {later:.2f} ms"
        )


if __name__ == "__main__":
    main()
