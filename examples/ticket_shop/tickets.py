"""The State of the shop. The servers run it, and the web workers import it for its types."""

from msgspec import Struct

from wraft.core import Context, Refused, command, query


class Tickets(Struct):
    """Seats are numbered from 1, and each belongs to at most one order."""

    capacity: int = 500
    sold: dict[int, str] = {}  # the order of each seat

    @command
    def book(self, context: Context, order: str, seats: list[int]) -> None:
        """Book all of these seats or none. Repeating an order changes nothing."""
        for seat in seats:
            if not 1 <= seat <= self.capacity:
                raise Refused(f"There is no seat {seat}.")
            if self.sold.get(seat, order) != order:
                raise Refused(f"Seat {seat} is taken.")
        self.sold.update(dict.fromkeys(seats, order))

    @query
    def remaining(self) -> int:
        """Return the number of free seats."""
        return self.capacity - len(self.sold)

    @query
    def orders(self, first: int = 1) -> dict[int, str]:
        """Return the orders among 100 seats, so that the query stays fast in a large hall."""
        return {seat: self.sold[seat] for seat in range(first, first + 100) if seat in self.sold}
