"""An ordinary State, as the guides teach it: nested values, refusals and no options."""

import time
from typing import ClassVar, Final

from msgspec import Struct

from wraft.core import Call, Context, Refused, command

SMALL_TABLE: Final = {number: {"cents": number} for number in range(20)}
LARGE_TABLE: Final = {number: {"cents": number} for number in range(20_000)}


class Line(Struct):
    """One product in an order."""

    product: str
    quantity: int
    cents: int


class Order(Struct):
    """With three lines, it takes about 130 bytes."""

    number: int
    lines: list[Line]


class Receipt(Struct):
    """The result of placing an order."""

    number: int
    cents: int


class Shop(Struct):
    """Orders by number."""

    orders: dict[int, Order] = {}

    @command
    def place(self, _context: Context, number: int, lines: list[Line]) -> Receipt:
        """Add or replace an order."""
        if not lines:
            raise Refused("The order is empty.")
        self.orders[number] = Order(number, lines)
        return Receipt(number, sum(line.quantity * line.cents for line in lines))

    @command
    def fill(self, _context: Context, count: int) -> None:
        """Add this many orders."""
        for number in range(len(self.orders), len(self.orders) + count):
            self.orders[number] = Order(number, three_lines(number))

    @command
    def price_in_small_table(self, _context: Context, product: int) -> int:
        """Read from a table of the module."""
        return SMALL_TABLE[product]["cents"]

    @command
    def price_in_large_table(self, _context: Context, product: int) -> int:
        """Read from a table that is a thousand times as large."""
        return LARGE_TABLE[product]["cents"]

    @command
    def block(self, _context: Context, seconds: float) -> None:
        """Stand in for a slow command, without competing with other members for a core."""
        time.sleep(seconds)


class ShopWithoutRollback(Shop):
    """The baseline for the cost of refusals."""

    rollback: ClassVar[bool] = False


def three_lines(number: int) -> list[Line]:
    """Return the lines of an order."""
    return [Line(f"p{number % 997 + line}", 1 + line, 499) for line in range(3)]


def order(number: int, *, refuse_every: int = 0) -> Call[Shop, Receipt]:
    """Return a command that places one of 1000 orders."""
    is_refused = refuse_every and number % refuse_every == 0
    return Shop.place(number % 1000, [] if is_refused else three_lines(number))
