"""Lessons, and their recording as a history with pauses."""

from collections.abc import Callable
from typing import Final, TypeAlias

from msgspec import Struct

from visualization.simulation.actions import Action, Timed
from visualization.simulation.history import History
from visualization.simulation.world import Scenario, World
from wraft.core import NodeId, Role

Condition: TypeAlias = Callable[[World], bool]

MAX_DURATION: Final = 5.0
"""Simulated seconds within which a lesson must end."""


class Moment(Struct, frozen=True):
    """A point of a lesson.

    :param when: the moment is reached after the first event that makes this true
    :param text: shown while the lesson pauses; "" for no pause. "{who}" stands for the number of
        the leader, or of the member closest to becoming it
    :param do: what happens when the reader continues; "{who}" can be a target
    :param source: the function to read here, as "module:name"
    :param task: what the reader can try here; it stays on the page while they do
    """

    when: Condition
    text: str = ""
    do: tuple[Action, ...] = ()
    source: str = ""
    task: str = ""


class Lesson(Struct, frozen=True):
    """A history with moments. It begins at its first moment with a text."""

    name: str
    title: str
    moments: tuple[Moment, ...]
    seed: int = 1
    scenario: Scenario = Scenario()


class Step(Struct, frozen=True):
    """A pause of a lesson.

    :param number: from 1
    :param count: how many events have happened
    :param text: that of the moment, with "{who}" filled in
    """

    number: int
    count: int
    text: str
    moment: Moment


class Course(Struct, frozen=True):
    """A recorded lesson: its actions, and where their history pauses."""

    lesson: Lesson
    actions: tuple[Timed, ...]
    steps: tuple[Step, ...]

    def step_at(self, count: int) -> Step:
        """Return the last step that is reached after `count` events, or else the first one."""
        return next((step for step in reversed(self.steps) if step.count <= count), self.steps[0])


def record(lesson: Lesson) -> Course:
    """Run a lesson to its end, so that playing it never has to wait for a condition.

    :raises ValueError: one of its moments does not come
    """
    history = History(lesson.seed, lesson.scenario)
    steps: list[Step] = []
    for moment in lesson.moments:
        while not moment.when(history.world):
            if history.advance(MAX_DURATION) is None:
                raise ValueError(f"the lesson {lesson.name} is stuck after step {len(steps)}")
        who = _find_first(history.world)
        if moment.text:
            steps.append(Step(len(steps) + 1, history.count, moment.text.format(who=who), moment))
        for action in moment.do:
            history.act(Action(action.kind, action.target.format(who=who)))
    return Course(lesson, tuple(history.actions), tuple(steps))


_ORDER: Final = (Role.LEADER, Role.CANDIDATE, Role.PRE_CANDIDATE, Role.FOLLOWER)


def _find_first(world: World) -> NodeId:
    """Return the leader of the newest term, or else the member closest to becoming it."""
    running = world.running()
    return min(
        running, key=lambda member: (_ORDER.index(running[member].role), -running[member].term)
    )
