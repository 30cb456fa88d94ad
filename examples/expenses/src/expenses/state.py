"""All rules of the app. The view calls these queries instead of repeating them."""

import re
from typing import Literal

from msgspec import Struct

from wraft.core import NEW_ID, Context, Refused, command, query


class InvalidField(Refused):
    """The form shows this message under `field`."""

    def __init__(self, message: str, field: Literal["title", "amount"]) -> None:
        super().__init__(message)
        self.field = field


class Expense(Struct):
    """Something that one person has paid for everybody."""

    title: str
    cents: int
    payer: str


def parse_cents(amount: str) -> int:
    """Convert an amount such as "12.50" or "12,5" to cents."""
    if match := re.fullmatch(r"([0-9]{1,6})(?:[.,]([0-9]{1,2}))?", amount.strip()):
        euros, cents = match.groups("")
        return int(euros) * 100 + int(cents.ljust(2, "0"))
    raise InvalidField("Enter an amount such as 12.50.", "amount")


class Group(Struct):
    """People who split all their expenses equally."""

    people: list[str] = []
    expenses: dict[str, Expense] = {}

    @command
    def join(self, context: Context) -> None:
        """Take a share of the costs."""
        if context.sender not in self.people:
            self.people.append(context.sender)

    @command
    def add(self, context: Context, title: str, amount: str, id: str = NEW_ID) -> None:
        """Record what the sender has paid."""
        if not title.strip():
            raise InvalidField("Say what you paid for.", "title")
        self.expenses[id] = Expense(title.strip(), parse_cents(amount), context.sender)
        self.join(context)

    @command
    def delete(self, context: Context, id: str) -> None:
        """Delete an expense, unless it is already gone."""
        if id in self.expenses and not self.can_delete(id, context.sender):
            raise Refused("Only the person who paid can delete an expense.")
        self.expenses.pop(id, None)

    @query
    def can_delete(self, id: str, person: str) -> bool:
        """Return whether this is the person's own expense."""
        return id in self.expenses and self.expenses[id].payer == person

    @query
    def total(self) -> int:
        """Return the sum of all expenses, in cents."""
        return sum(expense.cents for expense in self.expenses.values())

    @query
    def balances(self) -> dict[str, int]:
        """Return the cents that each person gets back. The first to join pay any leftover cents."""
        if not self.people:
            return {}
        share, leftover = divmod(self.total(), len(self.people))
        balances = dict.fromkeys(self.people, -share)
        for person in self.people[:leftover]:
            balances[person] -= 1
        for expense in self.expenses.values():
            balances[expense.payer] += expense.cents
        return balances
