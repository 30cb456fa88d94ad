"""Virtual time and the random events of a history, in an order that only the seed decides.

Random events are faults, and the requests of clients and operators.

Each event has a name with its kind and number (``crash.3``, ``lost.a.b.17``) and its own random
generator, which depends on the seed and that name only. An event can therefore be left out while
the others stay the same, as far as the changed history allows. ``wraft.testing.campaign`` uses
this to find the events that a failure needs.
"""

from collections.abc import Callable, Collection
from heapq import heappop, heappush
from math import inf
from random import Random
from typing import Any


class Schedule:
    """Events ordered by time. Events of the same time run in the order in which they were added.

    Only ``run_next`` advances ``now``. Events cannot be cancelled: an event that may be outdated
    must check that itself when it runs.
    """

    __slots__ = ("_count", "_events", "now")

    def __init__(self) -> None:
        self.now = 0.0
        self._count = 0
        self._events: list[tuple[float, int, Callable[..., None], tuple[Any, ...]]] = []

    def __len__(self) -> int:
        return len(self._events)

    @property
    def next_time(self) -> float:
        """The time of the next event; ``inf`` if there is none."""
        return self._events[0][0] if self._events else inf

    def at(self, time: float, action: Callable[..., None], *arguments: Any) -> None:
        """Call ``action`` at ``time``, or next if that time has passed."""
        self._count += 1
        heappush(self._events, (max(time, self.now), self._count, action, arguments))

    def after(self, delay: float, action: Callable[..., None], *arguments: Any) -> None:
        """Call ``action`` in ``delay`` seconds."""
        self._count += 1
        heappush(self._events, (self.now + delay, self._count, action, arguments))

    def run_next(self) -> None:
        """Advance ``now`` to the next event and run it.

        :raises IndexError: the schedule is empty
        """
        self.now, _, action, arguments = heappop(self._events)
        action(*arguments)


class RandomEvents:
    """The random events of one history.

    :param only: names of the events that may occur; None: all
    :param on_event: called with the name of each event that occurs
    """

    def __init__(
        self,
        seed: int,
        schedule: Schedule,
        *,
        only: Collection[str] | None = None,
        on_event: Callable[[str], None] = lambda _: None,
    ) -> None:
        self._seed = seed
        self.active = True
        """False after ``stop``."""
        self.occurred: dict[str, None] = {}
        """Names of the events that occurred, in order."""
        self._schedule = schedule
        self._only = None if only is None else frozenset(only)
        self._on_event = on_event

    def occurs(self, name: str) -> bool:
        """Whether this event may occur. If so, it counts as occurred."""
        if self._only is not None and name not in self._only:
            return False
        self.occurred[name] = None
        self._on_event(name)
        return True

    def rng(self, name: str) -> Random:
        """The random generator of an event. Other events do not influence it."""
        return Random(f"{self._seed} {name}")

    def repeat(self, kind: str, mean: float, action: Callable[[Random], None]) -> None:
        """Call ``action`` at random times until ``stop``, each time with its own generator.

        :param kind: the events are called ``kind.1``, ``kind.2`` and so on
        :param mean: mean number of seconds between two events; 0: there are none
        """
        if not mean:
            return
        times = self.rng(kind)

        def run(number: int) -> None:
            if self.active:
                name = f"{kind}.{number}"
                if self.occurs(name):
                    action(self.rng(name))
                self._schedule.after(random_delay(times, mean), run, number + 1)

        self._schedule.after(random_delay(times, mean), run, 1)

    def stop(self) -> None:
        """Let no more events occur."""
        self.active = False


def random_delay(rng: Random, mean: float) -> float:
    """Draw a number of seconds from an exponential distribution with this mean."""
    return rng.expovariate(1 / mean)
