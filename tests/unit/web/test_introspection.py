"""Which commands depend on who sends them."""

import pytest
from msgspec import Struct

from wraft.core import Context, command
from wraft.web._view.introspection import uses_sender


def is_among(people: list[str], context: Context) -> bool:
    return any(person == context.sender for person in people)


class Guests(Struct):
    people: list[str] = []

    def includes(self, context: Context) -> bool:
        return is_among(self.people, context)


class Event(Struct):
    guests: Guests

    @command
    def enter(self, context: Context) -> None:
        self.guests.people.append(context.sender)


class Party(Event):
    @command
    def knock(self, context: Context) -> bool:
        return self.guests.includes(context)

    @command
    def end(self, context: Context) -> None:
        self.guests.people.clear()


@pytest.mark.parametrize("name, expected", [("enter", True), ("knock", True), ("end", False)])
def test_the_sender_is_found_in_inherited_and_called_code(name: str, *, expected: bool) -> None:
    assert uses_sender(Party, name) is expected
