"""The state of the page, and what its buttons and keys do."""

from collections.abc import Callable, Iterable
from random import Random

from visualization.address import Address
from visualization.lessons.catalogue import LESSONS
from visualization.player import Player, Told
from visualization.simulation.actions import Action
from visualization.simulation.network import Flight
from visualization.simulation.world import MEMBERS, World

_LINES = 30


class Controls:
    """Controls a `Player`. `on_address` is called when the user changes the history."""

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
        """Start a lesson or a history from its beginning."""
        self.player = Player(address)
        self.story: list[Told] = []
        self.flight: Flight | None = None  # the message in the open dialog
        self.playing = self._autoplay and not address.lesson

    def choose(self, lesson: str) -> None:
        """Open a lesson, or a new history for ""."""
        self.open(Address(lesson) if lesson else Address("", Random().randrange(1, 10_000)))
        self._on_address(self.player.address)

    def advance(self, seconds: float | None) -> bool:
        """Play for some real time, or to the next major event. Return whether anything happened."""
        if seconds is None:
            told = self.player.step(major=True)
        else:
            told = list(self.player.run(self.world.now + seconds * 10 ** (self.speed / 50 - 2.6)))
        self._tell(event for event in told if event[1].major)
        self.playing = not self.player.waiting
        return bool(told) or self.player.waiting

    def toggle(self) -> None:
        """Play or pause."""
        self.playing = not self.playing
        if self.playing:
            self._tell(event for event in self.player.resume() if event[1].major)

    def step(self) -> None:
        """Pause at the next event."""
        self.playing = False
        self._tell(self.player.step())

    def back(self) -> None:
        """Pause at the previous major event."""
        self.playing = False
        count = self.player.back()
        self.story = [event for event in self.story if event[0] <= count]

    def resume(self) -> None:
        """Continue the lesson, or open the next one."""
        course = self.player.course
        if course is not None and course.finished and not self.playing:
            names = [*LESSONS, ""]
            self.choose(names[names.index(course.lesson.name) + 1])
        else:
            self.toggle()

    def act(self, action: Action) -> None:
        """Do something to the cluster."""
        self.flight = None
        self._tell(self.player.act(action))
        self._on_address(self.player.address)

    def inspect(self, flight: Flight) -> None:
        """Pause, and show a message."""
        self.playing = False
        self.flight = flight

    def _tell(self, told: Iterable[Told]) -> None:
        self.story = [*self.story, *told][-_LINES:]
