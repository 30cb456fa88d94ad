"""A guess runs only the commands whose outcome a page can predict."""

import pytest
from msgspec import Struct

from wraft.core import Context, command
from wraft.core._commands.methods import Guess, NotOptimistic, commands_of


class Dice(Struct):
    face: int = 0

    @command
    def roll(self, context: Context) -> None:
        self.face = context.random.randint(1, 6)

    @command(optimistic=False)
    def reveal(self, context: Context) -> None:
        self.face = 6

    @command
    def finish(self, context: Context) -> None:
        self.reveal(context)


def test_a_guess_has_no_random_numbers() -> None:
    with pytest.raises(LookupError, match="a guess has no random numbers"):
        Dice().roll(Guess())


@pytest.mark.parametrize("name", ["reveal", "finish"])
def test_a_command_that_is_not_optimistic_is_not_guessed_even_inside_another(name: str) -> None:
    dice = Dice()
    with pytest.raises(NotOptimistic):
        commands_of(Dice)[name].apply(dice, getattr(Dice, name)(), Guess())
    assert dice.face == 0
