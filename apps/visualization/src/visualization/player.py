"""Playback of a lesson or a history, independent of the DOM."""

from collections.abc import Iterator
from math import inf

from visualization.address import Address
from visualization.lessons.catalogue import LESSONS
from visualization.lessons.lesson import Course
from visualization.simulation.actions import Action
from visualization.simulation.history import History
from visualization.simulation.world import MEMBERS, Event, World
from visualization.story.tell import tell
from visualization.story.words import Happening
from wraft.core import NodeId

Told = tuple[int, Happening]
"""An event's number and its description."""


class Player:
    """Runs a lesson, or a history without one."""

    def __init__(self, address: Address) -> None:
        self.course: Course | None = None
        if address.lesson:
            self.course = Course(LESSONS[address.lesson])
        self._history = History(address.seed, actions=address.actions)
        self._major: list[int] = []
        """The numbers of the major events."""

    @property
    def history(self) -> History:
        return self._history if self.course is None else self.course.history

    @property
    def world(self) -> World:
        return self.history.world

    @property
    def waiting(self) -> bool:
        """Whether the lesson has paused."""
        return self.course is not None and self.course.waiting

    @property
    def address(self) -> Address:
        """The address that reproduces this history."""
        if self.course is not None:
            return Address(self.course.lesson.name)
        return Address("", self.history.seed, tuple(self.history.actions))

    def run(self, until: float) -> Iterator[Told]:
        """Let time pass, at most up to the next pause of the lesson."""
        while not self.waiting:
            event = self.history.advance(until)
            if event is None:
                return
            yield from self._after(event)

    def step(self, *, major: bool = False) -> list[Told]:
        """Advance to the next event that has a description."""
        told = list(self.resume())
        while not any(event.major or not major for _, event in told):
            event = self.history.advance(inf)
            if event is None:
                break
            told += self._after(event)
            if self.waiting:
                break
        return told

    def resume(self) -> Iterator[Told]:
        """Resume a paused lesson."""
        if self.course is not None and self.course.waiting:
            for event in self.course.resume():
                yield from self._after(event)

    def act(self, action: Action) -> list[Told]:
        """Apply a user's action to the cluster."""
        return [told for event in self.history.act(action) for told in self._after(event)]

    def _after(self, event: Event) -> Iterator[Told]:
        count = self.history.count
        happenings = tell(self.world, event)
        if any(happening.major for happening in happenings):
            self._major.append(count)
        for happening in happenings:
            yield count, happening
        if self.course is not None:
            for following in self.course.check():
                yield from self._after(following)

    def back(self) -> int:
        """Rewind to the last major event, and return its number."""
        earlier = [count for count in self._major if count < self.history.count]
        count = earlier[-1] if earlier else 0
        self._major = earlier
        if self.course is None:
            self.history.rewind(count)
        else:
            self.course.rewind(count)
        return self.history.count

    def sides(self) -> str:
        """Return the minority side of a partition: the leader and one other member."""
        leader: NodeId = self.world.leader() or MEMBERS[0]
        following = MEMBERS[(MEMBERS.index(leader) + 1) % len(MEMBERS)]
        return "".join(sorted((leader, following)))
