"""Playback of a lesson or a history, independent of the DOM."""

from collections import deque
from collections.abc import Iterator
from math import inf
from typing import Final

from visualization.address import Address, Position
from visualization.lessons.catalogue import LESSONS
from visualization.lessons.lesson import MAX_DURATION, Course, Step, record
from visualization.simulation.actions import TICK, Action, next_tick
from visualization.simulation.history import History
from visualization.simulation.world import CONFIG, MEMBERS, Event, World
from visualization.story.tell import tell
from visualization.story.words import Happening
from wraft.core import NodeId

Told = tuple[int, Happening]
"""An event's number and its description."""

MAX_REPLAY: Final = 50_000
"""The most events that opening an address replays, because the page is frozen meanwhile.
At the default speed, they take over three hours to watch."""
_STORY_LINES: Final = 30
_MAX_STEP: Final = 2 * CONFIG.election_timeout
"""Simulated seconds that `step` waits: the longest timeout. A healthy cluster has no major events,
and a stopped one has no events at all."""
_TOO_LONG: Final = Happening(
    f"This history is too long to open in full. You see it after {MAX_REPLAY:,} events.", ""
)


class Player:
    """Runs a history from the scene that an address names, and pauses at a lesson's steps.

    A lesson's texts describe only its own history. So an action of the reader interrupts the
    lesson, and the history continues without pauses.
    """

    def __init__(self, address: Address) -> None:
        self.course: Course | None = None
        self.interrupted: Step | None = None
        """The step at which the reader has interfered with the lesson."""
        self.waiting = False
        """Whether the lesson has paused at a step."""
        self.story: deque[Told] = deque(maxlen=_STORY_LINES)
        """The latest major events, and the minor ones that the reader has stepped to."""
        self._stops: list[int] = []
        """The numbers of the events that `back` returns to."""
        self._first = 0
        """How many events only set the scene for a lesson."""
        if address.lesson:
            self._open_lesson(address)
        else:
            self.history = History(address.seed, actions=address.actions)
            self._seek(address)

    @property
    def world(self) -> World:
        return self.history.world

    @property
    def lesson_step(self) -> Step | None:
        """The last step that the lesson has reached; None without a lesson."""
        if self.course is None:
            return None
        return self.interrupted or self.course.step_at(self.history.count)

    @property
    def finished(self) -> bool:
        """Whether the lesson has reached its last step."""
        return self.course is not None and self.lesson_step is self.course.steps[-1]

    @property
    def address(self) -> Address:
        """The address that opens the present scene."""
        actions = tuple(self.history.actions)
        position = Position(next_tick(self.world.now), self.history.count)
        step = self.lesson_step
        if self.course is None or step is None:
            has_begun = position.tick or actions
            return Address("", self.history.seed, actions, position=position if has_begun else None)
        return Address(
            self.course.lesson.name,
            actions=actions if self.interrupted else (),
            step=step.number,
            position=None if self.waiting else position,
        )

    def run(self, until: float) -> Iterator[Told]:
        """Let time pass, at most up to the next step of the lesson."""
        while not self.waiting and (event := self.history.advance(until)) is not None:
            yield from self._after(event)

    def step(self, *, major: bool = False) -> list[Told]:
        """Advance to the next event that has a description, or the next step of the lesson."""
        self.resume()
        until = self.world.now + _MAX_STEP
        while not self.waiting and (event := self.history.advance(until)) is not None:
            told = self._after(event, with_minor=not major)
            if any(happening.major or not major for _, happening in told):
                return told
        return []

    def resume(self) -> None:
        """Resume a paused lesson."""
        self.waiting = False

    def act(self, action: Action) -> None:
        """Apply a user's action to the cluster."""
        self.interrupted = self.lesson_step
        self.waiting = False
        time = self.history.schedule(action)
        while self.history.has_pending_actions:
            if (event := self.history.advance(time)) is not None:
                self._after(event)

    def back(self) -> int:
        """Rewind to the last major event or step of the lesson, and return its number."""
        self._stops = [count for count in self._stops if count < self.history.count]
        count = self._stops[-1] if self._stops else self._first
        self.history.rewind(count)
        self.waiting = self._is_at_step()
        while self.story and self.story[-1][0] > count:
            self.story.pop()
        return count

    def sides(self) -> str:
        """Return the minority side of a partition: the leader and one other member."""
        leader: NodeId = self.world.leader() or MEMBERS[0]
        following = MEMBERS[(MEMBERS.index(leader) + 1) % len(MEMBERS)]
        return "".join(sorted((leader, following)))

    def _open_lesson(self, address: Address) -> None:
        course = self.course = record(LESSONS[address.lesson])
        step = course.steps[min(address.step, len(course.steps)) - 1]
        actions = address.actions or course.actions
        self.history = History(course.lesson.seed, course.lesson.scenario, actions)
        if address.actions:
            self.interrupted = step
        self._replay(MAX_DURATION, course.steps[0].count)
        self._first = self.history.count
        self.story.clear()
        self._stops.clear()
        if address.actions or address.position:
            self._seek(address)
        else:
            self._replay(MAX_DURATION, step.count)
        self.waiting = self._is_at_step() and address.position is None

    def _seek(self, address: Address) -> None:
        """Advance to the position of an address, or else to its last action."""
        if address.position is not None:
            time = address.position.tick * TICK
            self._replay(time, address.position.count)
            self.history.wait(time)
        elif address.actions:
            self._replay(address.actions[-1].time, inf)

    def _replay(self, until: float, count: float) -> None:
        """Advance up to a time or a number of events, without pausing at steps."""
        while self.history.count < count and (event := self.history.advance(until)) is not None:
            self._after(event, with_minor=self.history.count == count)
            if self.history.count >= MAX_REPLAY:
                self.story.append((self.history.count, _TOO_LONG))
                return

    def _after(self, event: Event, *, with_minor: bool = False) -> list[Told]:
        count = self.history.count
        told = [(count, happening) for happening in tell(self.world, event)]
        self.story.extend(line for line in told if with_minor or line[1].major)
        self.waiting = self._is_at_step()
        if self.waiting or any(happening.major for _, happening in told):
            self._stops.append(count)
        return told

    def _is_at_step(self) -> bool:
        step = self.lesson_step
        return step is not None and not self.interrupted and step.count == self.history.count
