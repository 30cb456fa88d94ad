# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from msgspec import Struct
from wraft.core import Context
from wraft.core import Refused
from wraft.core import command
from wraft.core import query

class Tickets(Struct):
    capacity: int = 500
    sold: dict[int, str] = {}

    @command
    def book(self, context: Context, order: str, seats: list[int]) -> None:
        for seat in seats:
            if not 1 <= seat <= self.capacity:
                raise Refused(f'There is no seat {seat}.')
            if self.sold.get(seat, order) != order:
                raise Refused(f'Seat {seat} is taken.')
        self.sold.update(dict.fromkeys(seats, order))

    @query
    def remaining(self) -> int:
        return self.capacity - len(self.sold)

    @query
    def orders(self, first: int=1) -> dict[int, str]:
        return {seat: self.sold[seat] for seat in range(first, first + 100) if seat in self.sold}
