# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
import re
from typing import Literal
from msgspec import Struct
from wraft.core import NEW_ID
from wraft.core import Context
from wraft.core import Refused
from wraft.core import command
from wraft.core import query

class InvalidField(Refused):

    def __init__(self, message: str, field: Literal['title', 'amount']) -> None:
        super().__init__(message)
        self.field = field

class Expense(Struct):
    title: str
    cents: int
    payer: str

def parse_cents(amount: str) -> int:
    if (match := re.fullmatch('([0-9]{1,6})(?:[.,]([0-9]{1,2}))?', amount.strip())):
        euros, cents = match.groups('')
        return int(euros) * 100 + int(cents.ljust(2, '0'))
    raise InvalidField('Enter an amount such as 12.50.', 'amount')

class Group(Struct):
    people: list[str] = []
    expenses: dict[str, Expense] = {}

    @command
    def join(self, context: Context) -> None:
        if context.sender not in self.people:
            self.people.append(context.sender)

    @command
    def add(self, context: Context, title: str, amount: str, id: str=NEW_ID) -> None:
        if not title.strip():
            raise InvalidField('Say what you paid for.', 'title')
        self.expenses[id] = Expense(title.strip(), parse_cents(amount), context.sender)
        self.join(context)

    @command
    def delete(self, context: Context, id: str) -> None:
        if id in self.expenses and (not self.can_delete(id, context.sender)):
            raise Refused('Only the person who paid can delete an expense.')
        self.expenses.pop(id, None)

    @query
    def can_delete(self, id: str, person: str) -> bool:
        return id in self.expenses and self.expenses[id].payer == person

    @query
    def total(self) -> int:
        return sum((expense.cents for expense in self.expenses.values()))

    @query
    def balances(self) -> dict[str, int]:
        if not self.people:
            return {}
        share, leftover = divmod(self.total(), len(self.people))
        balances = dict.fromkeys(self.people, -share)
        for person in self.people[:leftover]:
            balances[person] -= 1
        for expense in self.expenses.values():
            balances[expense.payer] += expense.cents
        return balances
