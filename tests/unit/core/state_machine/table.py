"""A card game, as a State with `@command`."""

from __future__ import annotations

from msgspec import Struct

from wraft.core import Context, Refused, command


class Table(Struct):
    players: dict[str, Player] = {}
    ends: float | None = None

    @command
    def sit(self, context: Context) -> Player:
        return self.players.setdefault(context.sender, Player())

    @command
    def deal(self, context: Context, seconds: float = 30.0) -> float:
        if self.ends:
            raise Refused("A round is running.")
        deck = context.random.sample(range(1, 53), 52)
        for player in self.players.values():
            player.hand, player.card = [deck.pop() for _ in range(3)], None
        self.ends = context.now + seconds
        context.call_at(self.ends, Table.score)
        return self.ends

    @command
    def play(self, context: Context, card: int) -> None:
        player = self.players[context.sender]
        player.card = card  # Before the check, on purpose.
        if not self.ends or card not in player.hand:
            raise Refused("You cannot play this card now.")

    @command(timer_only=True)
    def score(self, context: Context) -> None:
        max(self.players.values(), key=lambda player: player.card or 0).points += 1
        self.ends = None


class Player(Struct):
    hand: list[int] = []
    card: int | None = None
    points: int = 0
