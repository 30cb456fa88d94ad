"""Lessons, and the progress through one."""

from collections.abc import Callable, Iterator
from math import inf
from typing import Final, TypeAlias

from msgspec import Struct

from visualization.simulation.actions import Action
from visualization.simulation.history import History
from visualization.simulation.world import Event, Scenario, World
from wraft.core import NodeId, Role

Condition: TypeAlias = Callable[[World], bool]

LONGEST_START: Final = 5.0
"""Seconds within which a lesson must reach its first text."""


class Moment(Struct, frozen=True):
    """A point of a lesson.

    :param when: the moment is reached after the first event that makes this true
    :param text: shown while the lesson pauses; "" for no pause. "{who}" stands for the number of
        the leader, or of the member closest to becoming it
    :param do: what happens when the reader continues; "{who}" can be a target
    :param source: the function to read here, as "module:name"
    """

    when: Condition
    text: str = ""
    do: tuple[Action, ...] = ()
    source: str = ""


class Lesson(Struct, frozen=True):
    """A history with moments. It begins at its first moment with a text."""

    name: str
    title: str
    moments: tuple[Moment, ...]
    seed: int = 1
    scenario: Scenario = Scenario()


class Course:
    """A lesson in progress. Call `check` after each event."""

    def __init__(self, lesson: Lesson) -> None:
        self.lesson = lesson
        self.history = History(lesson.seed, lesson.scenario)
        self.waiting = False
        """Whether the lesson is waiting for the reader to continue."""
        self._reached: list[tuple[int, NodeId]] = []
        """For each moment: after how many events it was reached, and who "{who}" is."""
        self.check()
        while not self.waiting and self.history.world.now < LONGEST_START:
            self.history.advance(inf)
            self.check()

    @property
    def moment(self) -> Moment:
        """The last moment with a text that was reached."""
        return next(moment for moment, _ in reversed(list(self._past)) if moment.text)

    @property
    def text(self) -> str:
        """The text of this moment. It does not change as time passes."""
        who = next(who for moment, (_, who) in reversed(list(self._past)) if moment.text)
        return self.moment.text.format(who=who)

    @property
    def place(self) -> tuple[int, int]:
        """The number of this moment among those with a text, from 1, and how many there are."""
        texts = [moment for moment in self.lesson.moments if moment.text]
        return texts.index(self.moment) + 1, len(texts)

    @property
    def finished(self) -> bool:
        return len(self._reached) == len(self.lesson.moments)

    @property
    def _past(self) -> Iterator[tuple[Moment, tuple[int, NodeId]]]:
        return zip(self.lesson.moments, self._reached, strict=False)

    def check(self) -> list[Event]:
        """See whether the next moment has come. Returns the events that follow from it."""
        if self.waiting or self.finished:
            return []
        moment = self.lesson.moments[len(self._reached)]
        if not moment.when(self.history.world):
            return []
        self._reached.append((self.history.count, _find_first(self.history.world)))
        self.waiting = bool(moment.text)
        return [] if self.waiting else self._do(moment)

    def resume(self) -> list[Event]:
        """Resume after a pause, and return the events that follow immediately."""
        self.waiting = False
        return self._do(self.moment)

    def _do(self, moment: Moment) -> list[Event]:
        events = []
        for action in moment.do:
            target = action.target.format(who=self._reached[-1][1])
            events += self.history.act(Action(action.kind, target))
        return events

    def rewind(self, count: int) -> None:
        """Return to the state after the first `count` events, but not before the first text."""
        first = next(i for i, moment in enumerate(self.lesson.moments) if moment.text)
        count = max(count, self._reached[first][0])
        self.history.rewind(count)
        self._reached = [moment for moment in self._reached if moment[0] <= count]
        last = self.lesson.moments[len(self._reached) - 1]
        self.waiting = bool(last.text) and self._reached[-1][0] == count


_ORDER: Final = (Role.LEADER, Role.CANDIDATE, Role.PRE_CANDIDATE, Role.FOLLOWER)


def _find_first(world: World) -> NodeId:
    """Return the leader of the newest term, or else the member closest to becoming it."""
    running = world.running()
    return min(
        running, key=lambda member: (_ORDER.index(running[member].role), -running[member].term)
    )
