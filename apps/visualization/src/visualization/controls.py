"""The state of the page, and what its buttons and keys do."""

from collections.abc import Callable
from random import Random

from visualization.address import Address
from visualization.lessons.catalogue import LESSONS
from visualization.player import Player
from visualization.simulation.actions import Action
from visualization.simulation.network import Flight
from visualization.simulation.world import MEMBERS, View, World, view


class Controls:
    """Controls a `Player`. `on_address` is called when the scene has a new address."""

    def __init__(
        self, address: Address, on_address: Callable[[Address], None], *, autoplay: bool
    ) -> None:
        self.selected = MEMBERS[0]
        self.speed = 50.0  # 0 to 100, on a logarithmic scale
        self.source = ""  # the function in the open dialog, as "module:name"
        self._on_address = on_address
        self._autoplay = autoplay
        self.open(address)

    @property
    def world(self) -> World:
        return self.player.world

    def open(self, address: Address) -> None:
        """Show the scene of an address. Only a history that has not begun plays automatically."""
        self.player = Player(address)
        self.flight: Flight | None = None  # the message in the open dialog
        self.playing = self._autoplay and address == Address(seed=address.seed)
        self._published = self._members()

    def choose(self, lesson: str) -> None:
        """Open a lesson, or a new history for ""."""
        self.open(Address(lesson) if lesson else Address("", Random().randrange(1, 10_000)))
        self._publish()

    def advance(self, seconds: float | None) -> bool:
        """Play for some real time, or to the next major event. Return whether anything happened."""
        count = self.player.history.count
        if seconds is None:
            self.player.step(major=True)
        else:
            list(self.player.run(self.world.now + seconds * 10 ** (self.speed / 50 - 2.6)))
        if self.player.history.count == count:
            return False
        self.playing = not self.player.waiting
        # Heartbeats get no new address, because browsers record each one in their history.
        if not self.playing or self._members() != self._published:
            self._publish()
        return True

    def toggle(self) -> None:
        """Play or pause."""
        self.playing = not self.playing
        if self.playing:
            self.player.resume()
        else:
            self._publish()

    def step(self) -> None:
        """Pause at the next event."""
        self.playing = False
        self.player.step()
        self._publish()

    def back(self) -> None:
        """Pause at the previous major event."""
        self.playing = False
        self.player.back()
        self._publish()

    def resume(self) -> None:
        """Continue the lesson, return to where it was interrupted, or open the next one."""
        address = self.player.address
        if self.player.finished:
            names = [*LESSONS, ""]
            self.choose(names[names.index(address.lesson) + 1])
        elif self.player.interrupted:
            self.open(Address(address.lesson, step=address.step))
            self._publish()
        else:
            self.toggle()

    def act(self, action: Action) -> None:
        """Do something to the cluster."""
        self.flight = None
        self.player.act(action)
        self._publish()

    def inspect(self, flight: Flight) -> None:
        """Pause, and show a message."""
        self.playing = False
        self.flight = flight
        self._publish()

    def _publish(self) -> None:
        self._published = self._members()
        self._on_address(self.player.address)

    def _members(self) -> list[View]:
        return [view(raft) for raft in self.world.running().values()]
